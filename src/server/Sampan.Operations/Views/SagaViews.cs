using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using Sampan.Operations.Sagas;
using Sampan.Protocol.Etcd;
using Sampan.Records;

namespace Sampan.Operations.Views;

/// <summary>Lists, shows and repairs sagas.</summary>
internal static class SagaViews
{
    private const int NamesMax = 100, FinishedMax = 20_000;

    private static readonly SagaRequest[] _repairs =
    [
        new() { Action = SagaAction.Retry },
        new() { Action = SagaAction.Undo },
        new() { Action = SagaAction.Undo, NoEffect = true },
        new() { Action = SagaAction.Resolve },
    ];

    /// <summary>The views.</summary>
    public static View[] All =>
    [
        new("sagas/count", CountAsync),
        new("sagas/list", ListAsync),
        new("sagas/show", ShowAsync),
        View.Change("sagas/repair", RepairAsync, "action", "name", "id"),
        View.Change("sagas/signal", SignalAsync, "name", "id", "step"),
    ];

    // With the revision of an earlier answer, it also counts the sagas that have finished since.
    private static async Task<JsonObject> CountAsync(ViewRequest request)
    {
        var since = request.FindNumber("since", max: long.MaxValue - 1);
        var counting = new RangeRequest { CountOnly = true };
        var later = new RangeRequest { KeysOnly = true, MinCreateRevision = since + 1 ?? 0, Limit = FinishedMax };
        var rows = new List<JsonNode>();
        foreach (var name in await ReadNamesAsync(request))
        {
            var keys = new SagaKeys(request.Connection.Root, name);
            var open = await request.Connection.SelectAsync(keys.Open, counting, request.Cancellation);
            later.Revision = later.Revision == 0 ? open.Revision : later.Revision;
            var ended = await request.Connection.SelectAsync(
                keys.Ended, since is null ? counting : later, request.Cancellation);
            rows.Add(new JsonObject
            {
                ["name"] = name,
                ["open"] = open.Count,
                ["finished"] = ended.Count,
                ["finishedSince"] = ended.Keys.Count,
            });
        }

        // After a restore, revisions are too large for the numbers of JavaScript.
        return new() { ["rows"] = ViewFields.ListOf(rows), ["revision"] = $"{later.Revision}" };
    }

    private static async Task<JsonObject> ListAsync(ViewRequest request)
    {
        var state = request.Find("state");
        if (state is not null && !SagaSearch.States.Contains(state, StringComparer.Ordinal))
        {
            throw new ViewException(
                $"The state is '{PlainText.Name(state)}'; it must be one of {string.Join(", ", SagaSearch.States)}.");
        }

        var search = new SagaSearch(request.Cluster, await ReadNamesAsync(request))
        {
            State = state,
            Tenant = request.FindTyped("tenant"),
            Id = request.FindTyped("id"),
        };
        var (found, next) = await search.FindAsync(
            request.FindNumber("before") ?? 0, ViewFields.RowsMax, request.Cancellation);
        return new() { ["rows"] = ViewFields.ListOf(found.Select(Describe)), ["next"] = next > 0 ? $"{next}" : null };
    }

    private static async Task<JsonObject> ShowAsync(ViewRequest request)
    {
        var saga = await FindAsync(request);
        var shown = Describe(saga);
        var record = saga.Open ?? await FindLastRecordAsync(request, saga);
        var repairs = _repairs.Where(kind => SagaRequests.FindObstacle(saga, kind) is null);
        shown["seen"] = SeenOf(saga);
        shown["uuid"] = saga.Open?.Uuid ?? saga.Ended?.Uuid;
        shown["started"] = record?.At;
        shown["owner"] = saga.Owner is null ? null : PlainText.Name(saga.Owner);
        shown["input"] = record is null ? null : SagaTimeline.TextOf(record.Input);
        shown["timeline"] = ViewFields.ListOf(SagaTimeline.Of(saga));
        shown["request"] = Describe(saga.Request);
        shown["operator"] = Describe(saga.Operator);
        shown["actions"] = ViewFields.ListOf(repairs.Select(kind => kind.Command));
        shown["needsResult"] = saga.NeedsResult;
        shown["waitsFor"] = saga.Open?.WaitingFor;
        return shown;
    }

    private static async Task<string> RepairAsync(ViewRequest request)
    {
        var action = request.Require("action");
        var kind = Array.Find(_repairs, one => string.Equals(one.Command, action, StringComparison.Ordinal))
            ?? throw new ViewException(
                $"The action is '{PlainText.Name(action)}'; it must be retry, undo, refuse or resolve.");
        var reason = request.FindTyped("reason");
        if (reason is null && (kind.NoEffect || kind.Action == SagaAction.Resolve))
        {
            throw new ViewException("The reason is empty; say why.");
        }

        JsonElement? result = null;
        if (request.FindTyped("result") is { } text && !SagaRequests.TryParseResult(text, out result))
        {
            throw new ViewException($"The result is '{PlainText.Name(text)}'; it must be JSON, such as {{\"a\":7}}.");
        }

        var saga = await FindSeenAsync(request);
        var repair = kind with
        {
            By = request.Cluster.Author,
            Reason = reason is null ? null : PlainText.Line(reason),
            At = request.Cluster.Time.GetUtcNow(),
            Call = saga.Open?.Call,
            Result = result,
        };
        if (await new SagaRequests(request.Cluster).WriteAsync(saga, repair) is { Problem: { } problem })
        {
            throw new ViewException(problem);
        }

        return saga.Owner is null
            ? "The request is stored. No instance executes the saga now, so the next one carries it out."
            : $"The request is stored, and {saga.Owner} carries it out.";
    }

    private static async Task<string> SignalAsync(ViewRequest request)
    {
        var saga = await FindSeenAsync(request);
        var (code, line) = await new SagaRequests(request.Cluster)
            .SignalAsync(saga, request.Require("step"), request.FindTyped("refusal"));
        return code == 0 ? line : throw new ViewException(line);
    }

    private static async Task<IReadOnlyList<string>> ReadNamesAsync(ViewRequest request)
    {
        if (request.FindTyped("name") is { } name)
        {
            return [Checked(name)];
        }

        var names = await new SagaReader(request.Connection).ReadNamesAsync(request.Cancellation);
        return names.Count <= NamesMax
            ? names
            : throw new ViewException($"There are {names.Count} names of sagas. Enter one of them.");
    }

    private static string Checked(string name) => SagaKeys.IsName(name)
        ? name
        : throw new ViewException($"The name is '{PlainText.Name(name)}'; {SagaKeys.NameRule}.");

    private static async Task<StoredSaga> FindAsync(ViewRequest request)
    {
        var (name, id) = (Checked(request.Require("name")), request.Require("id"));
        return await new SagaReader(request.Connection).FindAsync(name, id, request.Cancellation) is [var saga]
            ? saga
            : throw new ViewException(
                $"There is no saga {name} {PlainText.Name(id)}. The result of a saga is kept for a limited time.");
    }

    // A decision is about one call of one saga, and an ID can be used again.
    private static string SeenOf(StoredSaga saga) => $"{saga.Open?.Uuid}/{saga.Open?.Call}";

    private static async Task<StoredSaga> FindSeenAsync(ViewRequest request)
    {
        var saga = await FindAsync(request);
        return string.Equals(request.Require("seen"), SeenOf(saga), StringComparison.Ordinal)
            ? saga
            : throw new ViewException($"{saga.Path} has continued meanwhile, so nothing was requested.");
    }

    // A result has only a hash of the input. The history of the keys has the whole record, until it is compacted.
    private static async Task<SagaRecord?> FindLastRecordAsync(ViewRequest request, StoredSaga saga)
    {
        var key = EtcdRange.Key(new SagaKeys(request.Connection.Root, saga.Name).Open + saga.Id);
        try
        {
            var read = await request.Connection.SendAsync(
                new RangeRequest { Key = key.Begin, Revision = saga.Revision - 1 }, request.Cancellation);
            var record = read.Kvs is [var last] ? SagaJson.ParseOpen(new EtcdKeyValue(last)) : null;
            return string.Equals(record?.Uuid, saga.Ended?.Uuid, StringComparison.Ordinal) ? record : null;
        }
        catch (EtcdException failure) when (failure.Code == StatusCode.OutOfRange)
        {
            return null;
        }
    }

    private static JsonObject Describe(StoredSaga saga) => new()
    {
        ["name"] = saga.Name,
        ["id"] = saga.Id,
        ["tenant"] = saga.Tenant is null ? null : PlainText.Name(saga.Tenant),
        ["state"] = saga.IsIn("failing") ? "failing" : saga.State,
        ["isOpen"] = saga.Open is not null,
        ["step"] = saga.Open is null ? null : PlainText.Name(saga.Open.Call),
        ["problem"] = saga.Problem is null ? null : PlainText.Line(saga.Problem),
        ["at"] = saga.At,
    };

    private static JsonObject? Describe(SagaRequest? request) => request is null ? null : new()
    {
        ["action"] = request.Command,
        ["call"] = PlainText.Name(request.Call),
        ["by"] = PlainText.Name(request.By),
        ["at"] = request.At,
        ["reason"] = PlainText.Line(request.Reason),
        ["isRefused"] = request.Refused,
    };
}
