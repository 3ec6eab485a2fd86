using System.Text.Json.Nodes;
using Sampan.Documents;
using Sampan.Operations.Documents;
using Sampan.Secrets;

namespace Sampan.Operations.Views;

/// <summary>
/// Changes configuration documents. Each change requires the revision that its user has seen. An edit replaces all
/// values, and is never merged with the change of a colleague: the positions of items could have shifted.
/// </summary>
internal static class DocumentEdits
{
    private const int PercentMax = 100;

    /// <summary>The views.</summary>
    public static View[] All =>
    [
        new("config/text", ReadTextAsync),
        new("config/preview", PreviewAsync),
        new("config/selection", ListSelectionAsync),
        View.Change("config/publish", PublishAsync, "document", "percent", "labels"),
        View.Change("config/rollout", ChangeRolloutAsync, "document", "percent", "labels"),
        View.Change("config/promote", PromoteAsync, "document"),
        View.Change("config/rollback", RollBackAsync, "document"),
    ];

    // Returns the text of the main release, or of the release in the field `from`.
    private static async Task<JsonObject> ReadTextAsync(ViewRequest request)
    {
        var reader = DocumentViews.ReaderOf(request);
        var (state, revision) = await reader.ReadStateAsync(request.Cancellation);
        var shown = await reader.ReadReleaseAsync(FindSource(request) ?? state.Release, request.Cancellation);
        return new() { ["base"] = state.Release, ["revision"] = $"{revision}", ["text"] = TextOf(shown) };
    }

    private static async Task<JsonObject> PreviewAsync(ViewRequest request)
    {
        var replacement = await ReadReplacementAsync(request);
        var reader = DocumentViews.ReaderOf(request);
        var (state, revision) = await reader.ReadStateAsync(request.Cancellation);
        var main = await reader.ReadReleaseAsync(state.Release, request.Cancellation);
        if (revision != request.RequireNumber("revision"))
        {
            return new() { ["conflict"] = await DescribeConflictAsync(request, state, revision, main) };
        }

        var readers = await reader.ReadReadersAsync(request.Cancellation);
        var draft = new DocumentDraft(DocumentViews.NameOf(request), main, readers);
        if (replacement.FindMoved(draft) is [_, ..] moved)
        {
            return new() { ["moved"] = Describe(DocumentViews.NameOf(request), moved, readers) };
        }

        replacement.ApplyTo(draft);
        draft.Validate();
        var changes = ValueChange.Between(main.Values, draft.Values);
        return new()
        {
            ["changes"] = DocumentViews.Describe(changes),
            ["risk"] = FindSource(request) is { } source ? RollbackPlan.FindRevival(changes, source) : null,
        };
    }

    // Returns all that the browser needs to encrypt the secrets, so that no member receives them.
    private static JsonObject Describe(string document, List<MovedSecret> moved, IEnumerable<SecretReader> readers) =>
        new()
        {
            ["secrets"] = ViewFields.ListOf(moved.Select(secret => new JsonObject
            {
                ["name"] = secret.Name,
                ["from"] = secret.From,
                ["item"] = secret.Item,
                ["place"] = SecretValue.PlaceOf(document, secret.Name),
            })),
            ["readers"] = ViewFields.ListOf(readers.Select(reader => new JsonObject
            {
                ["name"] = reader.Name,
                ["fingerprint"] = reader.Fingerprint,
                ["publicKey"] = reader.PublicKey,
            })),
            ["valueBytesMax"] = SecretLimits.ValueBytesMax,
        };

    private static async Task<JsonObject> DescribeConflictAsync(
        ViewRequest request, DocumentState state, long revision, Release main)
    {
        var number = (int)request.RequireNumber("base", max: int.MaxValue);
        var begun = await DocumentViews.ReaderOf(request).Releases.FindAsync(number, request.Cancellation);
        return new()
        {
            ["author"] = PlainText.Name(state.Author),
            ["changes"] = DocumentViews.Describe(ValueChange.Between((begun ?? new Release()).Values, main.Values)),
            ["base"] = state.Release,
            ["revision"] = $"{revision}",
            ["text"] = TextOf(main),
        };
    }

    // Lists the running instances, and whether the rollout in the fields would select them.
    private static async Task<JsonObject> ListSelectionAsync(ViewRequest request)
    {
        var selection = await ReadSelectionAsync(request, FindRollout(request) ?? new Rollout());
        var shown = request.PageOf(
            selection.OrderByDescending(one => one.IsSelected),
            one => one.Instance.Instance,
            one => new JsonObject
            {
                ["service"] = one.Instance.Service,
                ["name"] = one.Instance.Instance,
                ["labels"] = PlainText.Line(DocumentViews.Describe(one.Instance.Labels)),
                ["isSelected"] = one.IsSelected,
            });
        shown["selected"] = selection.Count(one => one.IsSelected == true);
        return shown;
    }

    private static async Task<string> PublishAsync(ViewRequest request)
    {
        var name = DocumentViews.NameOf(request);
        var replacement = await ReadReplacementAsync(request);
        var rollout = await FindCheckedRolloutAsync(request);
        var note = request.FindTyped("note") is { } text ? PlainText.Line(text) : null;
        var (release, draft) = await PublisherOf(request)
            .ChangeAsync(replacement.ApplyTo, rollout, note, request.Cancellation);
        return release is null
            ? $"{name} already has these values."
            : $"Release {release} of {name} is for {rollout?.ToString() ?? "all instances"}.{Warn(draft.Exposed)}";
    }

    private static async Task<string> ChangeRolloutAsync(ViewRequest request)
    {
        var rollout = await FindCheckedRolloutAsync(request)
            ?? throw new ViewException("Enter a percentage or a label.");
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
        return $"Release {release} of {DocumentViews.NameOf(request)} is for all instances.{Warn(exposed)}";
    }

    private static string Warn(IEnumerable<string> exposed) =>
        string.Concat(exposed.Select(name => $" A removed reader can decrypt {name}, so change this secret."));

    private static DocumentPublisher PublisherOf(ViewRequest request) =>
        new(request.Connection, DocumentViews.NameOf(request), request.Cluster.Author, request.Cluster.Time)
        {
            SeenRevision = request.RequireNumber("revision"),
        };

    // A rollout for a version that is not deployed yet selects no instance, and so does a typing error.
    private static async Task<Rollout?> FindCheckedRolloutAsync(ViewRequest request)
    {
        var rollout = FindRollout(request);
        if (rollout is null || request.Find("allowNone") is not null)
        {
            return rollout;
        }

        return (await ReadSelectionAsync(request, rollout)).TrueForAll(one => one.IsSelected == false)
            ? throw new ViewException(
                $"The rollout to {rollout} selects no running instance. Change it, or allow that.")
            : rollout;
    }

    private static async Task<List<(InstanceReleases Instance, bool? IsSelected)>> ReadSelectionAsync(
        ViewRequest request, Rollout rollout)
    {
        var reader = DocumentViews.ReaderOf(request);
        var (state, _) = await reader.ReadStateAsync(request.Cancellation);
        var planned = rollout with { Release = state.Rollout?.Release ?? state.Last + 1 };
        var instances = await reader.ReadInstancesAsync(request.Cancellation);
        return [.. instances.Select(instance => (instance, instance.IsSelectedBy(planned)))];
    }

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

    private static int? FindSource(ViewRequest request) => (int?)request.FindNumber("from", min: 1, max: int.MaxValue);

    private static string TextOf(Release release) => DocumentShape.Write(
        SettingNames.Sort(
            release.Values.Select(value => KeyValuePair.Create(value.Key, DocumentReplacement.Hide(value.Value)))),
        release.Shape);

    private static async Task<DocumentReplacement> ReadReplacementAsync(ViewRequest request)
    {
        var name = DocumentViews.NameOf(request);
        var text = DocumentText.Parse(request.Require("text"), "The document");
        var source = await DocumentViews.ReaderOf(request)
            .ReadReleaseAsync(FindSource(request) ?? 0, request.Cancellation);
        return new(name, text)
        {
            EarlierSecrets = SecretValue.AllOf(name, source.Values),
            FindReentered = setting => request.Find($"secret:{setting}"),
        };
    }
}
