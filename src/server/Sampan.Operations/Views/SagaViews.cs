using System.Text.Json;
using System.Text.Json.Nodes;
using Sampan.Claims;
using Sampan.Operations.Sagas;
using Sampan.Persistence;
using Sampan.Records;

namespace Sampan.Operations.Views;

/// <summary>Lists, shows and repairs sagas.</summary>
internal static class SagaViews
{
    private const int NamesMax = 100;

    private static readonly TimeSpan _recently = TimeSpan.FromHours(1);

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

    private static async Task<JsonObject> CountAsync(ViewRequest request)
    {
        var since = request.Cluster.Time.GetUtcNow() - _recently;
        var rows = new List<JsonNode>();
        foreach (var name in await ReadNamesAsync(request))
        {
            var records = await request.Sagas.OpenAsync(name, request.Cancellation);
            var open = await records.CountOpenAsync(request.Cancellation);
            var finished = await records.CountFinishedAsync(since, request.Cancellation);
            rows.Add(new JsonObject { ["name"] = name, ["open"] = open, ["finished"] = finished });
        }

        return new() { ["rows"] = ViewFields.ListOf(rows) };
    }

    private static async Task<JsonObject> ListAsync(ViewRequest request)
    {
        var state = request.Find("state");
        if (state is not null && !SagaSearch.States.Contains(state, StringComparer.Ordinal))
        {
            throw new ViewException(
                $"The state is '{PlainText.Name(state)}'; it must be one of {string.Join(", ", SagaSearch.States)}.");
        }

        var search = new SagaSearch(request.Sagas, await ReadNamesAsync(request))
        {
            State = state,
            Tenant = request.FindTyped("tenant"),
            Id = request.FindTyped("id"),
        };
        var (found, next) = await search.FindAsync(request.Find("before"), ViewFields.RowsMax, request.Cancellation);
        return new() { ["rows"] = ViewFields.ListOf(found.Select(Describe)), ["next"] = next };
    }

    private static async Task<JsonObject> ShowAsync(ViewRequest request)
    {
        var saga = await FindAsync(request);
        var shown = Describe(saga);
        var record = saga.Whole;
        var repairs = _repairs.Where(kind => SagaRequests.FindObstacle(saga, kind) is null);
        shown["revision"] = saga.Revision;
        shown["mayChange"] = request.MayWrite(PermissionFor(saga));
        shown["uuid"] = saga.Record?.Uuid;
        shown["started"] = record?.At;
        shown["owner"] = saga.Owner is null ? null : PlainText.Name(saga.Owner);
        shown["input"] = record is null ? null : SagaTimeline.TextOf(record.Input);
        shown["timeline"] = ViewFields.ListOf(SagaTimeline.Of(saga));
        shown["request"] = Describe(saga.Record?.Request);
        shown["operator"] = Describe(saga.Record?.Operator);
        shown["signals"] = ViewFields.ListOf(DescribeSignals(saga.Open));
        shown["actions"] = ViewFields.ListOf(repairs.Select(kind => kind.Command));
        shown["needsResult"] = saga.NeedsResult;
        shown["waitsFor"] = saga.Open is { Step.TakesSignal: true, Signal: null } open ? open.WaitingFor : null;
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

        var saga = await FindAsync(request);
        var id = request.ActionId;
        if (((SagaRequest?[])[saga.Record?.Request, saga.Record?.Operator])
            .Any(earlier => string.Equals(earlier?.Id, id, StringComparison.Ordinal)))
        {
            return "The request was stored before.";
        }

        RequireUnchanged(request, saga);
        var repair = kind with
        {
            By = request.Cluster.Author,
            Reason = reason is null ? null : PlainText.Line(reason),
            At = request.Cluster.Time.GetUtcNow(),
            Call = saga.Open?.Call,
            Result = result,
            Id = id,
        };
        if (await SagaRequests.WriteAsync(saga, repair) is { } problem)
        {
            throw new ViewException(ControlNames.Replace(problem));
        }

        return await saga.Records.HasInstanceAsync(request.Cancellation)
            ? "The request is stored, and an instance carries it out."
            : "The request is stored. No instance of the application is running, so the next one carries it out.";
    }

    private static async Task<string> SignalAsync(ViewRequest request)
    {
        var saga = await FindAsync(request);
        var step = request.Require("step");

        // The first signal for a step decides, so a repeated one changes nothing.
        if (saga.Record?.Signals?.ContainsKey(step) != true)
        {
            RequireUnchanged(request, saga);
        }

        var (code, line) = await new SagaRequests(request.Sagas).SignalAsync(saga, step, request.FindTyped("refusal"));
        return code == 0 ? line : throw new ViewException(ControlNames.Replace(line));
    }

    private static async Task<IReadOnlyList<string>> ReadNamesAsync(ViewRequest request)
    {
        if (request.FindTyped("name") is { } name)
        {
            return [Checked(name)];
        }

        var names = await request.Sagas.ReadNamesAsync(request.Cancellation);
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
        return SagaKeys.IsId(id) && await request.Sagas.FindAsync(name, id, request.Cancellation) is [var saga]
            ? saga
            : throw new ViewException(
                $"There is no saga {name} {PlainText.Name(id)}. The result of a saga is kept for a limited time.");
    }

    private static void RequireUnchanged(ViewRequest request, StoredSaga saga)
    {
        if (!string.Equals(request.Require("revision"), saga.Revision, StringComparison.Ordinal))
        {
            throw ViewException.Conflict($"{saga.Path} has changed meanwhile, so nothing was requested.");
        }
    }

    private static string PermissionFor(StoredSaga saga)
    {
        var prefix = $"{SagaKeys.SagasOf(saga.Records.Keys.Root)}{saga.Name}/";
        return saga.Records is SagaStore ? DeclaredName.KeyValues + prefix : prefix;
    }

    // The signals that the saga has not used yet.
    private static IEnumerable<JsonNode> DescribeSignals(SagaRecord? open)
    {
        foreach (var step in open?.Steps.Skip(open.Position) ?? [])
        {
            if (open is { ShownState: SagaState.Running } && open.Signals?.GetValueOrDefault(step.Name) is { } signal)
            {
                yield return new JsonObject
                {
                    ["step"] = PlainText.Name(step.Name),
                    ["by"] = signal.By is null ? null : PlainText.Name(signal.By),
                    ["refusal"] = signal.Refusal is null ? null : PlainText.Line(signal.Refusal),
                };
            }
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
