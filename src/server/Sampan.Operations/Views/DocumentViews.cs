using System.Text.Json.Nodes;
using Sampan.Documents;
using Sampan.Operations.Documents;
using Sampan.Secrets;

namespace Sampan.Operations.Views;

/// <summary>Shows configuration documents, their releases, and the instances that use them.</summary>
internal static class DocumentViews
{
    private const int ChangesMax = 500;

    // The title of a release is stored together with up to 1 MiB of values.
    private const int ReleasesMax = 10;

    /// <summary>The views.</summary>
    public static View[] All =>
    [
        new("config/list", ListAsync),
        new("config/show", ShowAsync),
        new("config/values", ListValuesAsync),
        new("config/releases", ListReleasesAsync),
        new("config/instances", ListInstancesAsync),
        new("config/release", ShowReleaseAsync),
        new("config/rollback-plan", PlanRollbackAsync),
        .. DocumentEdits.All,
    ];

    /// <summary>Returns the name in the field <c>document</c>.</summary>
    public static string NameOf(ViewRequest request)
    {
        var name = request.Require("document").Trim();
        return ConfigurationKeys.IsName(name)
            ? name
            : throw new ViewException($"The document is '{PlainText.Name(name)}'; it must have only a to z, 0 to 9 and "
                + "hyphens, and at most 63 characters.");
    }

    /// <summary>Returns the reader of that document.</summary>
    public static DocumentReader ReaderOf(ViewRequest request) => new(request.Connection, NameOf(request));

    /// <summary>Describes the first differences, without secrets.</summary>
    public static JsonObject Describe(List<ValueChange> changes) => new()
    {
        ["total"] = changes.Count,
        ["rows"] = ViewFields.ListOf(changes.Take(ChangesMax).Select(Describe)),
    };

    /// <summary>Describes labels as they are typed.</summary>
    public static string Describe(IEnumerable<KeyValuePair<string, string>> labels) =>
        string.Join(", ", labels.Select(label => $"{label.Key}={label.Value}"));

    private static JsonObject Describe(ValueChange change) =>
        new() { ["name"] = change.Name, ["before"] = Describe(change.Before), ["after"] = Describe(change.After) };

    private static JsonObject? Describe(DocumentValue setting) => !setting.IsSet ? null : new()
    {
        ["text"] = DocumentReplacement.Hide(setting.Text),
        ["isSecret"] = SecretValue.IsSecret(setting.Text),
    };

    private static bool MayChange(ViewRequest request) =>
        request.MayWrite($"{new ConfigurationKeys(request.Connection.Root).Documents()}{NameOf(request)}/");

    private static async Task<JsonObject> ListAsync(ViewRequest request)
    {
        var shown = request.PageOf(
            await DocumentSummary.ReadAsync(request.Connection, request.Cancellation),
            document => document.Name,
            document =>
            {
                var row = Describe(document.State);
                row["name"] = document.Name;
                row["instances"] = document.Instances;
                row["rejections"] = document.Rejections;
                return row;
            });
        shown["mayCreate"] = request.MayWrite(new ConfigurationKeys(request.Connection.Root).Documents());
        return shown;
    }

    private static async Task<JsonObject> ShowAsync(ViewRequest request)
    {
        var name = NameOf(request);
        var reader = ReaderOf(request);
        var (state, revision) = await reader.ReadStateAsync(request.Cancellation);
        var main = await reader.ReadReleaseAsync(state.Release, request.Cancellation);
        var instances = await reader.ReadInstancesAsync(request.Cancellation);
        var newest = state.Rollout?.Release ?? state.Release;
        var refusing = instances.Where(one => one.Rejects(name, newest)).ToList();
        var shown = Describe(state);
        shown["revision"] = $"{revision}";
        shown["canRollBack"] = state.Rollout is not null || main is { Base: > 0, IsBaseRejected: false };
        shown["mayChange"] = MayChange(request);
        shown["values"] = DescribeValues(request, main);
        shown["instances"] = instances.Count;
        shown["users"] = instances.Count(one => one.Uses(name, newest));
        shown["rejections"] = refusing.Count;
        shown["reason"] = refusing is [var first, ..] ? PlainText.Line(first.Record.Rejected[name].Reason) : null;
        return shown;
    }

    private static async Task<JsonObject> ListValuesAsync(ViewRequest request)
    {
        var number = (int)request.RequireNumber("release", max: int.MaxValue);
        return DescribeValues(request, await ReaderOf(request).ReadReleaseAsync(number, request.Cancellation));
    }

    private static JsonObject DescribeValues(ViewRequest request, Release release) => request.PageOf(
        release.Values,
        value => $"{value.Key} {DocumentReplacement.Hide(value.Value)}",
        value => new JsonObject
        {
            ["name"] = value.Key,
            ["value"] = Describe(new DocumentValue(IsSet: true, value.Value)),
        });

    private static async Task<JsonObject> ListReleasesAsync(ViewRequest request)
    {
        var releases = ReaderOf(request).Releases;
        var keys = await releases.ListAsync(sinceRevision: 0, hasValues: false, request.Cancellation);
        var (page, total) = request.SelectPage(keys.Keys.OrderDescending(), number => $"{number}", ReleasesMax);
        var rows = new List<JsonNode>();
        foreach (var number in page)
        {
            if (await releases.FindTitleAsync(number, request.Cancellation) is { } title)
            {
                rows.Add(new JsonObject
                {
                    ["number"] = number,
                    ["author"] = PlainText.Name(title.Author),
                    ["time"] = title.Time,
                    ["note"] = PlainText.Line(title.Note),
                });
            }
        }

        return request.PageOf(rows, total, ReleasesMax);
    }

    private static async Task<JsonObject> ListInstancesAsync(ViewRequest request)
    {
        var name = NameOf(request);
        var instances = await ReaderOf(request).ReadInstancesAsync(request.Cancellation);
        return request.PageOf(
            instances.OrderByDescending(one => one.Record.Rejected.ContainsKey(name)),
            one => $"{one.Service} {one.Instance}",
            one => new JsonObject
            {
                ["service"] = one.Service,
                ["name"] = one.Instance,
                ["labels"] = PlainText.Line(Describe(one.Labels)),
                ["release"] = one.Record.Releases[name],
                ["rejected"] = one.Record.Rejected.GetValueOrDefault(name)?.Release,
                ["reason"] = PlainText.Line(one.Record.Rejected.GetValueOrDefault(name)?.Reason),
            });
    }

    // Compares a release with the one that it was made from, or with that of the field `from`.
    private static async Task<JsonObject> ShowReleaseAsync(ViewRequest request)
    {
        var reader = ReaderOf(request);
        var number = (int)(request.FindNumber("release", max: int.MaxValue) ?? 0);
        var release = await reader.ReadReleaseAsync(number, request.Cancellation);
        var from = (int)(request.FindNumber("from", max: int.MaxValue) ?? release.Base);
        var earlier = await reader.ReadReleaseAsync(from, request.Cancellation);
        var (state, _) = await reader.ReadStateAsync(request.Cancellation);
        return new()
        {
            ["mayReturn"] = MayChange(request) && state.Rollout is null && number != state.Release,
            ["from"] = from,
            ["changes"] = request.PageOf(
                ValueChange.Between(earlier.Values, release.Values), change => change.Name, Describe),
        };
    }

    private static async Task<JsonObject> PlanRollbackAsync(ViewRequest request)
    {
        var reader = ReaderOf(request);
        var (state, revision) = await reader.ReadStateAsync(request.Cancellation);
        var plan = await RollbackPlan.ReadAsync(reader, state, request.Cancellation);
        return new()
        {
            ["revision"] = $"{revision}",
            ["target"] = plan.Target,
            ["changes"] = Describe(plan.Changes),
            ["risk"] = plan.Risk is null ? null : PlainText.Line(plan.Risk),
        };
    }

    private static JsonObject Describe(DocumentState state) => new()
    {
        ["release"] = state.Release,
        ["author"] = PlainText.Name(state.Author),
        ["time"] = state.Last == 0 ? null : state.Time,
        ["rollout"] = state.Rollout is not { } rollout ? null : new JsonObject
        {
            ["release"] = rollout.Release,
            ["text"] = PlainText.Line($"{rollout}"),
            ["percent"] = rollout.Percent,
            ["labels"] = Describe(rollout.Labels),
        },
    };
}
