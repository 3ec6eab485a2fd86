using System.Text.Json;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Operations.Sagas;

/// <summary>Hands what an operator requests to the instance that executes the saga.</summary>
internal sealed class SagaRequests(ClusterAccess cluster)
{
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
    /// Writes a request, and returns its revision, or why nothing was written. It cannot be canceled, because the
    /// operator must learn whether the request was written.
    /// </summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<(long Revision, string? Problem)> WriteAsync(StoredSaga saga, SagaRequest request)
    {
        if ((FindObstacle(saga, request) ?? FindWrongResult(saga, request)) is { } problem)
        {
            return (0, problem);
        }

        var keys = new SagaKeys(cluster.Connection.Root, saga.Name);
        var key = $"{keys.Requests}{saga.Id}";
        var value = JsonSerializer.Serialize(request, SagaJson.Readable.SagaRequest);
        var written = await cluster.Connection.WriteAsync(
            new EtcdTransaction()
                .Put(key, value, saga.RequestRevision)
                .Require($"{keys.Open}{saga.Id}", saga.Revision),
            CancellationToken.None);
        return written.IsApplied
            ? (written.Found.Find(key)?.ModRevision ?? written.Revision, null)
            : (0, $"{saga.Path} has just changed, so nothing was requested. `sampan sagas {saga.Path}` shows it.");
    }

    /// <summary>Sends the signal of a step, or refuses the step. Returns an exit code and a sentence.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<(int Code, string Line)> SignalAsync(StoredSaga saga, string step, string? refusal)
    {
        if ((saga.Open?.Uuid ?? saga.Ended?.Uuid) is not { } uuid)
        {
            return (1, $"{saga.Path} has a record that this version cannot read.");
        }

        var signal = new SagaSignal
        {
            Uuid = uuid,
            Refusal = refusal is null ? null : PlainText.Line(refusal),
            By = PlainText.Name(cluster.Author),
            At = cluster.Time.GetUtcNow(),
        };
        var keys = new SagaKeys(cluster.Connection.Root, saga.Name);
        var outcome = await new SignalSender(new ConnectedCluster(cluster.Connection), keys)
            .SendAsync(saga.Id, step, signal, CancellationToken.None);
        var waits = (saga.Open?.Steps ?? []).Where(one => one.Wait is not null).Select(one => one.Name);
        var name = PlainText.Name(step);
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
    /// Waits until the owner has done what was requested. Returns false if the time is over or the user ends the wait.
    /// </summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<bool> UntilDoneAsync(
        StoredSaga saga, long revision, TimeSpan limit, CancellationToken cancellation)
    {
        var key = $"{new SagaKeys(cluster.Connection.Root, saga.Name).Requests}{saga.Id}";
        using var late = new CancellationTokenSource(limit, cluster.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        await using var cache = new KeyRangeCache(cluster.Connection, EtcdRange.Key(key));
        try
        {
            while ((await cache.ReadNextAsync(either.Token)).Keys.Find(key)?.ModRevision
                == revision)
            {
                // The owner has not followed the request yet.
            }

            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private static string? FindObstacleToUndo(StoredSaga saga, SagaRecord open, bool hasNoEffect)
    {
        var step = open.Steps[open.Position];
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
