using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Persistence;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Dtm;

/// <summary>Executes the requests of DTM's clients. Any thread.</summary>
internal sealed class DtmRequests
{
    private const string Success = "SUCCESS";

    private readonly AllowedAddresses _allowed;
    private readonly SagaStarter _starter;
    private readonly TimeProvider _time;

    private DtmRequests(AllowedAddresses allowed, SagaHost host)
    {
        _allowed = allowed;
        _time = host.Context.Time;
        _starter = new SagaStarter(host);
        Host = host;
    }

    /// <summary>Executes the transactions in this process.</summary>
    public SagaHost Host { get; }

    /// <summary>Creates it from the services of a program.</summary>
    public static DtmRequests Create(AllowedAddresses allowed, IServiceProvider provider)
    {
        SagaHost? host = null;
        var calls = new DtmCalls(
            provider.GetRequiredService<IHttpClientFactory>(), () => host?.Context.Clock.Now ?? default);
        host = SampanSagaExtensions.CreateHost("dtm", calls, Timeout.InfiniteTimeSpan, SagaStore.DefaultKeep, provider);
        return new DtmRequests(allowed, host);
    }

    /// <summary>Answers requests that are not supported.</summary>
    public static Task RefuseAsync(HttpContext http) => AnswerAsync(
        http, 501, $"{http.Request.Path} is not supported; the modes saga and msg are");

    /// <summary>Returns a new ID.</summary>
    public Task NewIdAsync(HttpContext http) => http.Response.WriteAsJsonAsync(
        new DtmAnswer(Success, Guid.CreateVersion7(_time.GetUtcNow()).ToString()),
        DtmJson.Named.DtmAnswer,
        cancellationToken: http.RequestAborted);

    /// <summary>Stores a message that its sender may submit.</summary>
    public Task PrepareAsync(HttpContext http) => ExecuteAsync(http, async transaction =>
    {
        if (!transaction.IsMessage)
        {
            return (501, "only messages can be prepared; submit a saga with all its steps");
        }

        await StartAsync(transaction, isAwaited: false, http.RequestAborted).ConfigureAwait(false);
        return (200, string.Empty);
    });

    /// <summary>Executes a transaction.</summary>
    public Task SubmitAsync(HttpContext http) => ExecuteAsync(http, async transaction =>
    {
        var (due, problem) = DtmOptions.FindDue(transaction, _time.GetUtcNow());
        if (problem is not null)
        {
            return (501, problem);
        }

        var isAwaited = transaction.WaitResult && !transaction.IsMessage;
        var result = await StartAsync(transaction, isAwaited, http.RequestAborted).ConfigureAwait(false);
        if (transaction.IsMessage && !result.HasEnded)
        {
            var submitted = new DtmDecision
            {
                IsSubmitted = true,
                Due = due,
                BranchHeaders = transaction.Stored.BranchHeaders,
            };
            if (await DecideAsync(result.Id, submitted, http.RequestAborted).ConfigureAwait(false)
                is { IsSubmitted: false })
            {
                return (409, "its sender has aborted it");
            }

            // A second start would send the message again if this process was frozen until the result expired.
            if (transaction.WaitResult
                && await FindAsync(result.Id, http.RequestAborted).ConfigureAwait(false) is { } saga)
            {
                result = await _starter.WaitAsync(saga, SagaStarter.IsSettled, http.RequestAborted)
                    .ConfigureAwait(false)
                    ?? result;
            }
        }

        return result.State is SagaState.Undoing or SagaState.Undone
            ? (409, result.Reason ?? "its steps are undone")
            : transaction.WaitResult && !result.HasEnded ? (425, $"it still runs: {result.Reason}")
            : (200, string.Empty);
    });

    /// <summary>Forgets a message that was prepared.</summary>
    public Task AbortAsync(HttpContext http) => ExecuteAsync(http, async transaction =>
    {
        var id = transaction.Gid ?? string.Empty;
        var record = (await FindAsync(id, http.RequestAborted).ConfigureAwait(false))?.Record;
        if (record is not { HasEnded: false, Step.Name: DtmCalls.Prepared })
        {
            return (409, record is { HasEnded: false } ? "it was submitted" : "it has ended, or is unknown");
        }

        var decision = await DecideAsync(id, new DtmDecision(), http.RequestAborted, isPreparedOnly: true)
            .ConfigureAwait(false);
        return decision is { IsSubmitted: false } ? (200, string.Empty) : (409, "it was submitted");
    });

    /// <summary>Returns the state of a transaction.</summary>
    public async Task QueryAsync(HttpContext http)
    {
        var id = http.Request.Query["gid"].ToString();
        if (!SagaKeys.IsId(id))
        {
            await AnswerAsync(http, 400, $"gid is \"{id}\"; {SagaKeys.IdRule}").ConfigureAwait(false);
            return;
        }

        var record = (await FindAsync(id, http.RequestAborted).ConfigureAwait(false))?.Record;
        var result = record is null ? null : Host.Context.ResultOf(id, record);
        var open = record is { HasEnded: false } ? record : null;
        var isSubmitted = open?.Step.Name is not DtmCalls.Prepared || DtmDecisions.Find(open) is { IsSubmitted: true };
        await http.Response.WriteAsJsonAsync(
            DtmStatus.Of(result, open, isSubmitted),
            DtmJson.Named.DtmQueryAnswer,
            cancellationToken: http.RequestAborted).ConfigureAwait(false);
    }

    private static Task AnswerAsync(HttpContext http, int status, string message)
    {
        http.Response.StatusCode = status;

        // If the cluster did not answer, the transaction can be stored. FAILURE would tell the client that it is not.
        var result = status switch { 200 => Success, 425 => "ONGOING", 503 => null, _ => "FAILURE" };
        return http.Response.WriteAsJsonAsync(
            new DtmAnswer(result, Message: message.Length > 0 ? message : null),
            DtmJson.Named.DtmAnswer,
            cancellationToken: http.RequestAborted);
    }

    private async Task ExecuteAsync(HttpContext http, Func<DtmTransaction, Task<(int Status, string Message)>> execute)
    {
        int status;
        string message;
        try
        {
            var transaction = await JsonSerializer.DeserializeAsync(
                http.Request.Body, DtmJson.Named.DtmTransaction, http.RequestAborted).ConfigureAwait(false);
            (status, message) = DtmOptions.Check(transaction, _allowed) is { } problem
                ? problem
                : await execute(transaction ?? new DtmTransaction()).ConfigureAwait(false);
        }
        catch (JsonException exception)
        {
            (status, message) = (400, $"the request is not a transaction: {exception.Message}");
        }
        catch (ArgumentException exception)
        {
            (status, message) = (409, exception.Message);
        }
        catch (EtcdException exception)
        {
            (status, message) = (503, exception.Message);
        }

        await AnswerAsync(http, status, message).ConfigureAwait(false);
    }

    private async Task<SagaEntry?> FindAsync(string id, CancellationToken stop)
    {
        await Host.RequireReadyAsync(stop).ConfigureAwait(false);
        return (await Host.Context.Store.ReadAsync(id, stop).ConfigureAwait(false)).Entry;
    }

    // Returns the decision that holds; null if the message has continued without one.
    private async Task<DtmDecision?> DecideAsync(
        string id, DtmDecision decision, CancellationToken stop, bool isPreparedOnly = false)
    {
        var store = Host.Context.Store;
        return await store.ChangeAsync(await store.ReadAsync(id, stop).ConfigureAwait(false), Decide, stop)
            .ConfigureAwait(false);

        (SagaRecord?, DtmDecision?) Decide(SagaRecord? record) => isPreparedOnly && record?.Position > 0
            ? (null, null)
            : DtmDecisions.Decide(record, decision, Host.Context.Clock.Now);
    }

    private async Task<SagaResult> StartAsync(DtmTransaction transaction, bool isAwaited, CancellationToken stop)
    {
        // Without an undo, the steps of a message must succeed.
        var steps = (transaction.Steps ?? []).Select((_, index) => new SagaStepRecord
        {
            Name = DtmCalls.NameOf(index),
            Undo = !transaction.IsMessage,
        });
        IReadOnlyList<SagaStepRecord> all = transaction.IsMessage
            ? [new SagaStepRecord { Name = DtmCalls.Prepared, Check = true }, .. steps]
            : [.. steps];
        var input = JsonSerializer.SerializeToElement(transaction.Stored, DtmJson.Named.DtmTransaction);
        var record = SagaStarter.Describe(all, input, tenant: null, _time);
        if (isAwaited)
        {
            return await _starter.RunAsync(record, transaction.Gid, stop).ConfigureAwait(false);
        }

        var saga = await _starter.StartAsync(record, transaction.Gid, isOfOutbox: false, stop).ConfigureAwait(false);
        return Host.Context.ResultOf(saga.Id, saga.Record);
    }
}
