using System.Text.Json.Nodes;
using Sampan.Documents;
using Sampan.Operations.Documents;
using Sampan.Secrets;

namespace Sampan.Operations.Views;

/// <summary>Shows configuration documents, their releases, and the instances that use them.</summary>
internal static class DocumentViews
{
    private const int ChangesMax = 500;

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

    /// <summary>Describes differences, without secrets.</summary>
    public static JsonObject Describe(List<ValueChange> changes) => new()
    {
        ["total"] = changes.Count,
        ["rows"] = ViewFields.ListOf(changes.Take(ChangesMax).Select(change => new JsonObject
        {
            ["name"] = PlainText.Name(change.Name),
            ["before"] = Show(change.Before),
            ["after"] = Show(change.After),
        })),
    };

    private static string? Show(string? value) => value is null ? null : PlainText.Lines(ValueChange.Hide(value));

    private static async Task<JsonObject> ListAsync(ViewRequest request) => request.PageOf(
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

    private static async Task<JsonObject> ShowAsync(ViewRequest request)
    {
        var (name, reader) = (NameOf(request), ReaderOf(request));
        var (state, revision) = await reader.ReadStateAsync(request.Cancellation);
        var main = await reader.ReadReleaseAsync(state.Release, request.Cancellation);
        var instances = await reader.ReadInstancesAsync(request.Cancellation);
        var newest = state.Rollout?.Release ?? state.Release;
        var refusing = instances.Where(one => one.Rejects(name, newest)).ToList();
        var shown = Describe(state);
        shown["seen"] = $"{revision}";
        shown["canRollBack"] = state.Rollout is not null || main.Base > 0;
        shown["instances"] = instances.Count;
        shown["users"] = instances.Count(one => one.Uses(name, newest));
        shown["rejections"] = refusing.Count;
        shown["reason"] = refusing is [var first, ..] ? PlainText.Line(first.Record.Rejected[name].Reason) : null;
        return shown;
    }

    private static async Task<JsonObject> ListValuesAsync(ViewRequest request)
    {
        var reader = ReaderOf(request);
        var (state, _) = await reader.ReadStateAsync(request.Cancellation);
        return DescribeValues(request, await reader.ReadReleaseAsync(state.Release, request.Cancellation));
    }

    private static JsonObject DescribeValues(ViewRequest request, Release release) => request.PageOf(
        release.Values,
        value => $"{value.Key} {ValueChange.Hide(value.Value)}",
        value => new JsonObject
        {
            ["name"] = PlainText.Name(value.Key),
            ["value"] = Show(value.Value),
            ["isSecret"] = SecretValue.IsSecret(value.Value),
        });

    private static async Task<JsonObject> ListReleasesAsync(ViewRequest request) => request.PageOf(
        await ReaderOf(request).ReadHistoryAsync(request.Cancellation),
        one => $"{one.Number} {one.Release.Author} {one.Release.Note}",
        one => new JsonObject
        {
            ["number"] = one.Number,
            ["base"] = one.Release.Base,
            ["author"] = PlainText.Name(one.Release.Author),
            ["time"] = one.Release.Time,
            ["note"] = PlainText.Line(one.Release.Note),
        });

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
        return new()
        {
            ["from"] = from,
            ["changes"] = Describe(ValueChange.Between(earlier.Values, release.Values)),
            ["values"] = DescribeValues(request, release),
        };
    }

    private static async Task<JsonObject> PlanRollbackAsync(ViewRequest request)
    {
        var reader = ReaderOf(request);
        var (state, revision) = await reader.ReadStateAsync(request.Cancellation);
        var plan = await RollbackPlan.ReadAsync(reader, state, request.Cancellation);
        return new()
        {
            ["seen"] = $"{revision}",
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
            ["labels"] = string.Join(", ", rollout.Labels.Select(label => $"{label.Key}={label.Value}")),
        },
    };
}
