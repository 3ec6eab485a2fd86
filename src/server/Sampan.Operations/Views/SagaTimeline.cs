using System.Text.Json;
using System.Text.Json.Nodes;
using Sampan.Operations.Sagas;
using Sampan.Records;

namespace Sampan.Operations.Views;

/// <summary>Describes the calls of a saga: those that are over, the current one, and those that would follow.</summary>
internal static class SagaTimeline
{
    /// <summary>Returns the entries in their order.</summary>
    public static IEnumerable<JsonNode> Of(StoredSaga saga)
    {
        var results = saga.Record?.Results;
        var signals = saga.Record?.Signals;
        var calls = saga.Record?.Calls;
        var entries = (calls ?? []).Select(Describe).ToList();
        if (saga.Open is { } open)
        {
            entries.AddRange(calls is null ? DescribeEarlier(open) : []);
            entries.AddRange(DescribeRest(saga, open));
        }
        else if (calls is null)
        {
            entries.AddRange((results?.Keys.ToArray() ?? []).Select(step => Entry(step, "done", "done")));
        }

        foreach (var entry in entries)
        {
            var name = $"{entry["name"]}";
            entry["result"] = results is not null && results.TryGetValue(name, out var result) ? TextOf(result) : null;
            entry["by"] ??= signals?.GetValueOrDefault(name)?.By;
        }

        return entries;
    }

    /// <summary>Returns JSON as text, because JavaScript would round large numbers. Null if there is none.</summary>
    public static string? TextOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.Undefined ? null : value.GetRawText();

    private static JsonObject Entry(string name, string kind, string text) =>
        new() { ["name"] = PlainText.Name(name), ["kind"] = kind, ["text"] = text };

    private static JsonObject Describe(PastCall call)
    {
        var entry = Entry(call.Name, "done", "done");
        if (call.Failed)
        {
            entry = Entry(call.Name, "failed", "failed");
        }
        else if (call.Name.EndsWith(".undo", StringComparison.Ordinal))
        {
            entry = Entry(call.Name, "undone", "done");
        }

        entry["ms"] = call.Ms;
        entry["failures"] = call.Retries;
        entry["error"] = call.Error;
        entry["by"] = call.By;
        return entry;
    }

    // Without past calls, the position tells which steps have run.
    private static IEnumerable<JsonObject> DescribeEarlier(SagaRecord open)
    {
        var count = open.State == SagaState.Undoing ? open.Position + 1 : open.Position;
        var text = open.Undone ? "no effect" : "done";
        return open.Steps.Take(count).Select(step => Entry(step.Name, "done", text));
    }

    private static IEnumerable<JsonObject> DescribeRest(StoredSaga saga, SagaRecord open)
    {
        var current = Entry(
            open.Call, saga.Alarm is null ? "current" : "failing", StoredSaga.StateOf(open, open.Position));
        current["failures"] = open.Failures;
        current["error"] = saga.Error is null ? null : PlainText.Line(saga.Error);
        var later = open.State == SagaState.Running
            ? open.Steps.Skip(open.Position + 1).Select(step => step.Name)
            : open.Steps.Take(open.Position).Reverse().Where(step => step.Undo).Select(step => $"{step.Name}.undo");
        return [current, .. later.Select(name => Entry(name, "later", "not called"))];
    }
}
