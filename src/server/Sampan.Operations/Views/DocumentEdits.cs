using System.Text.Json.Nodes;
using Sampan.Documents;
using Sampan.Operations.Documents;
using Sampan.Secrets;

namespace Sampan.Operations.Views;

/// <summary>
/// Changes configuration documents. An edit is the difference between its text and the release that it began from, so
/// it keeps the values that a colleague has changed since. Each change requires the state that its user has seen.
/// </summary>
internal static class DocumentEdits
{
    private const int PercentMax = 100;

    /// <summary>The views.</summary>
    public static View[] All =>
    [
        new("config/text", ReadTextAsync),
        new("config/preview", PreviewAsync),
        View.Change("config/publish", PublishAsync, "document", "percent", "labels"),
        View.Change("config/rollout", ChangeRolloutAsync, "document", "percent", "labels"),
        View.Change("config/promote", PromoteAsync, "document"),
        View.Change("config/rollback", RollBackAsync, "document"),
    ];

    private static async Task<JsonObject> ReadTextAsync(ViewRequest request)
    {
        var reader = DocumentViews.ReaderOf(request);
        var (state, _) = await reader.ReadStateAsync(request.Cancellation);
        var main = await reader.ReadReleaseAsync(state.Release, request.Cancellation);
        return new() { ["base"] = state.Release, ["text"] = DocumentShape.Write(ShownValuesOf(main), main.Shape) };
    }

    private static async Task<JsonObject> PreviewAsync(ViewRequest request)
    {
        var reader = DocumentViews.ReaderOf(request);
        var (state, revision) = await reader.ReadStateAsync(request.Cancellation);
        var main = await reader.ReadReleaseAsync(state.Release, request.Cancellation);
        var edit = await ReadEditAsync(request);
        var readers = await reader.ReadReadersAsync(request.Cancellation);
        var draft = new DocumentDraft(DocumentViews.NameOf(request), main, readers);
        edit.ApplyTo(draft);
        draft.Validate();
        var others = ValueChange.Between(edit.Base.Values, main.Values);
        return new()
        {
            ["seen"] = $"{revision}",
            ["release"] = state.Release,
            ["author"] = PlainText.Name(state.Author),
            ["changes"] = DocumentViews.Describe(ValueChange.Between(main.Values, draft.Values)),
            ["others"] = DocumentViews.Describe(others),
        };
    }

    private static async Task<string> PublishAsync(ViewRequest request)
    {
        var name = DocumentViews.NameOf(request);
        var edit = await ReadEditAsync(request);
        var rollout = FindRollout(request);
        var note = request.FindTyped("note") is { } text ? PlainText.Line(text) : null;
        var (release, _) = await PublisherOf(request).ChangeAsync(edit.ApplyTo, rollout, note, request.Cancellation);
        return release is null
            ? $"{name} already has these values."
            : $"Release {release} of {name} is for {rollout?.ToString() ?? "all instances"}.";
    }

    private static async Task<string> ChangeRolloutAsync(ViewRequest request)
    {
        var rollout = FindRollout(request) ?? throw new ViewException("Enter a percentage or a label.");
        var changed = await PublisherOf(request).ChangeRolloutAsync(_ => rollout, request.Cancellation);
        return $"Release {changed.Release} of {DocumentViews.NameOf(request)} is for {rollout}.";
    }

    private static async Task<string> PromoteAsync(ViewRequest request)
    {
        var isForced = request.Find("force") is not null;
        var release = await PublisherOf(request).PromoteAsync(isForced, request.Cancellation);
        return $"Release {release} of {DocumentViews.NameOf(request)} is for all instances.";
    }

    private static async Task<string> RollBackAsync(ViewRequest request)
    {
        var (release, exposed) = await PublisherOf(request).RollBackAsync(key: null, request.Cancellation);
        return $"Release {release} of {DocumentViews.NameOf(request)} is for all instances."
            + string.Concat(exposed.Select(name => $" A removed reader can decrypt {name}, so change this secret."));
    }

    private static DocumentPublisher PublisherOf(ViewRequest request) =>
        new(request.Connection, DocumentViews.NameOf(request), request.Cluster.Author, request.Cluster.Time)
        {
            SeenRevision = request.FindNumber("seen") ?? throw new ViewException("The field seen is empty."),
        };

    private static Rollout? FindRollout(ViewRequest request)
    {
        var percent = (int?)request.FindNumber("percent", 1, PercentMax);
        var rollout = new Rollout { Percent = percent ?? PercentMax };
        const StringSplitOptions Clean = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
        foreach (var label in request.Find("labels")?.Split(',', Clean) ?? [])
        {
            if (label.Split('=', 2, StringSplitOptions.TrimEntries) is not [not "" and var name, var value])
            {
                throw new ViewException($"A label is '{PlainText.Name(label)}'; write it like version=1.5.0.");
            }

            rollout.Labels[name] = value;
        }

        return percent is null && rollout.Labels.Count == 0 ? null : rollout;
    }

    private static SortedDictionary<string, string?> ShownValuesOf(Release release) => SettingNames.Sort(
        release.Values.Select(value => KeyValuePair.Create(value.Key, ValueChange.Hide(value.Value ?? string.Empty))));

    private static async Task<Edit> ReadEditAsync(ViewRequest request)
    {
        var number = request.FindNumber("base", max: int.MaxValue) ?? throw new ViewException("The base is missing.");
        var text = DocumentText.Parse(request.Require("text"), "The document");
        var begun = await DocumentViews.ReaderOf(request).ReadReleaseAsync((int)number, request.Cancellation);

        // As in an import, a secret stays if the text lacks it.
        var changes = ValueChange.Between(ShownValuesOf(begun), text.Values)
            .Where(change => change.After is not null || !SecretValue.IsSecret(begun.Values[change.Name])).ToList();
        if (changes.Find(change => change.After is SecretValue.Hidden) is { } moved)
        {
            throw new ViewException(
                $"{PlainText.Name(moved.Name)} is {SecretValue.Hidden}, but there is no secret with this name. A "
                + "secret cannot be renamed or created here; use `sampan config set --secret`.");
        }

        return new Edit(begun, changes, text.Shape);
    }

    private sealed record Edit(Release Base, List<ValueChange> Changes, string Shape)
    {
        public void ApplyTo(DocumentDraft draft)
        {
            Changes.ForEach(change => change.ApplyTo(draft.Values));
            draft.Shape = Shape;
        }
    }
}
