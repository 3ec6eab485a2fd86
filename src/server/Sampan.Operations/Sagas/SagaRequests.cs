using System.Text.Json;
using Sampan.Persistence;
using Sampan.Plan;
using Sampan.Records;

namespace Sampan.Operations.Sagas;

/// <summary>Stores what an operator requests in the record of a saga. An instance then carries it out.</summary>
internal sealed class SagaRequests(SagaReader reader)
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(50);

    private ClusterAccess Cluster => reader.Cluster;

    /// <summary>Reads the result of a step that was done by hand. Returns false if the text is not JSON.</summary>
    public static bool TryParseResult(string text, out JsonElement? result)
    {
        result = null;
        try
        {
            var value = JsonElement.Parse(text, new JsonDocumentOptions { MaxDepth = SagaJson.ResultDepthMax });
            if (value.ValueKind != JsonValueKind.Null)
            {
                result = JsonSerializer.SerializeToElement(value, SagaJson.Readable.JsonElement);
            }

            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Returns why a saga does not allow this kind of request, as a sentence; null if it does.</summary>
    public static string? FindObstacle(StoredSaga saga, SagaRequest kind)
    {
        if (saga.Ended is not null)
        {
            return $"{saga.Path} {(saga.State is "succeeded" ? "has" : "is")} already {saga.State}.";
        }

        if (saga.Open is not { } open)
        {
            return $"{saga.Path} has a record that this version cannot read.";
        }

        return kind.Action == SagaAction.Undo ? FindObstacleToUndo(saga, open, kind.NoEffect) : null;
    }

    /// <summary>
    /// Writes a request, or returns why nothing was written. It cannot be canceled, because the operator must learn
    /// whether the request was written.
    /// </summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public static async Task<string?> WriteAsync(StoredSaga saga, SagaRequest request) =>
        FindObstacle(saga, request) ?? FindWrongResult(saga, request) ?? FindOtherRequest(saga, request)
        ?? await saga.Records.ChangeAsync<string?>(
            saga.Found,
            record => record is not null && IsUnchanged(saga, record)
                ? (ChangeRules.Request(record, request), null)
                : (null, $"{saga.Path} has just changed, so nothing was requested. "
                    + $"`sampan sagas {saga.Path}` shows it."),
            CancellationToken.None);

    /// <summary>Sends the signal of a step, or refuses the step. Returns an exit code and a sentence.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<(int Code, string Line)> SignalAsync(StoredSaga saga, string step, string? refusal)
    {
        if (saga.Record is not { } seen)
        {
            return (1, $"{saga.Path} has a record that this version cannot read.");
        }

        var signal = new SagaSignal
        {
            Uuid = seen.Uuid,
            Refusal = refusal is null ? null : PlainText.Line(refusal),
            By = PlainText.Name(Cluster.Author),
            At = Cluster.Time.GetUtcNow(),
        };
        var name = PlainText.Name(step);
        if (ChangeRules.FindMistake(seen, step, signal) is not null)
        {
            return (1, $"The signal for {name} of {saga.Path} needs a value. When the saga waits for it, use "
                + "`sampan sagas resolve` with --result.");
        }

        var outcome = await saga.Records.ChangeAsync(
            saga.Found, record => ChangeRules.Signal(record, step, signal, ChangeRules.AtOnce), CancellationToken.None);
        var waits = seen.Steps.Where(one => one.TakesSignal).Select(one => one.Name);
        var (kind, opposite) = refusal is null ? ("signal", "refused") : ("refusal", "accepted");
        return outcome switch
        {
            SignalOutcome.Accepted => (0, $"The {kind} for {name} of {saga.Path} is stored."),
            SignalOutcome.Conflict => (1, $"An earlier signal has {opposite} {name} of {saga.Path}."),
            SignalOutcome.TooLate => (1, $"{saga.Path} no longer waits for {name}."),
            _ => (1, $"{saga.Path} has no waiting step {name}. Its waiting steps: "
                + $"{PlainText.Line(string.Join(", ", waits.DefaultIfEmpty("none")))}."),
        };
    }

    /// <summary>
    /// Returns the saga when an instance has carried out a request; null if the time is over or the user ends the wait.
    /// </summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<StoredSaga?> WaitUntilDoneAsync(
        StoredSaga saga, SagaRequest request, TimeSpan limit, CancellationToken cancellation)
    {
        var begun = Cluster.Time.GetTimestamp();
        while (!cancellation.IsCancellationRequested && Cluster.Time.GetElapsedTime(begun) < limit)
        {
            var found = await reader.FindAsync(saga.Name, saga.Id, CancellationToken.None);
            if (found is [var now] && now.Record?.Request?.At != request.At)
            {
                return now;
            }

            await Task.Delay(_pollInterval, Cluster.Time, CancellationToken.None);
        }

        return null;
    }

    private static bool IsUnchanged(StoredSaga seen, SagaRecord record) => string.Equals(
        seen.Revision, (seen with { Found = seen.Found with { Record = record } }).Revision, StringComparison.Ordinal);

    // Operators can change their own minds, and a retry decides nothing.
    private static string? FindOtherRequest(StoredSaga saga, SagaRequest request) =>
        saga.Record?.Request is { Action: not SagaAction.Retry } other
        && !string.Equals(other.By, request.By, StringComparison.Ordinal)
            ? $"{saga.Path} has a request that no instance has carried out yet: {other.Command}, by "
                + $"{PlainText.Name(other.By)}. Only that user can replace it."
            : null;

    private static string? FindObstacleToUndo(StoredSaga saga, SagaRecord open, bool hasNoEffect)
    {
        var step = open.Step;
        if (step.Finally || step.Confirm)
        {
            var state = step.Finally ? "has only its step at the end left" : "is confirming its reservations";
            return $"{saga.Path} {state}. To skip {open.Call}, use `sampan sagas resolve`.";
        }

        if (hasNoEffect && !saga.CanRefuse)
        {
            return $"{saga.Path} cannot refuse {open.Call}: "
                + (open.State == SagaState.Undoing ? "it is an undo." : "an earlier step without an undo has run.")
                + " To continue without this call, use `sampan sagas resolve`.";
        }

        if (!hasNoEffect && !saga.CanUndo)
        {
            return $"{saga.Path} cannot be undone: a step without an undo may have run. It continues with {open.Call}."
                + (saga.CanRefuse ? $" If {open.Call} has no effect, use `sampan sagas refuse`." : string.Empty);
        }

        return null;
    }

    private static string? FindWrongResult(StoredSaga saga, SagaRequest request)
    {
        if (request.Action != SagaAction.Resolve || saga.Open is not { } open)
        {
            return null;
        }

        return (saga.NeedsResult, request.Result) switch
        {
            (true, null) => $"{saga.Path} needs the result of {open.Call}. Add it with --result.",
            (false, not null) => $"{saga.Path} is at {open.Call}, which has no result. Omit --result.",
            (true, { } value) when SagaJson.FindExcess(open, value) is { } excess => $"{saga.Path}: {excess}.",
            _ => null,
        };
    }
}
