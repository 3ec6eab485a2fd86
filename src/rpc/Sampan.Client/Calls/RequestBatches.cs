using Grpc.Core;
using Sampan.MultiRaft.Abstractions;
using Sampan.Wire;

namespace Sampan.Calls;

/// <summary>
/// Sends requests that callers make at the same time by one call, because a call costs several times the CPU time of a
/// put. No request waits for a timer or for another call before it is sent. Any thread.
/// </summary>
internal sealed class RequestBatches(StoreEndpoint endpoint, Func<TimeSpan> getTimeout, Lock gate, TimeProvider time)
{
    private const int ItemsMax = 128;

    // A larger request has a call of its own.
    private const int BytesMax = 64 * 1024;

    // Guards the batch that takes more requests. All endpoints of a client share it.
    private readonly Lock _gate = gate;
    private Batch? _open;

    /// <summary>
    /// Returns the answer of the store, which may be a failure. Throws a <see cref="RaftException"/> if there is none.
    /// </summary>
    public Task<BatchAnswer> SendAsync(BatchItem item)
    {
        var answer = new TaskCompletionSource<BatchAnswer>();
        var bytes = item.Request.Length;
        Batch? begun = null;
        lock (_gate)
        {
            if (_open is null || _open.Answers.Count == ItemsMax || _open.SizeBytes + bytes > BytesMax)
            {
                _open = begun = new Batch();
            }

            _open.Request.Items.Add(item);
            _open.Answers.Add(answer);
            _open.SizeBytes += bytes;
        }

        if (begun is not null)
        {
            _ = SendAsync(begun);
        }

        return answer.Task;
    }

    private async Task SendAsync(Batch batch)
    {
        // The first step leaves the caller's context. The second waits behind the work that the thread pool has now,
        // such as callers that have just got their answers, and add their next requests.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await Task.Yield();
        lock (_gate)
        {
            _open = _open == batch ? null : _open;
        }

        // An interceptor of the program may throw any exception.
        var call = CallAsync(batch);
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var waiting in batch.Answers.OfType<TaskCompletionSource<BatchAnswer>>())
        {
            _ = EndAsync(waiting, answer: null, call.Exception?.InnerException);
        }
    }

    // The caller's code runs here, and may block. Unlike the continuations of tasks, this uses the global queue of the
    // thread pool, so the next batch waits behind it.
    private async Task EndAsync(TaskCompletionSource<BatchAnswer>? waiting, BatchAnswer? answer, Exception? failure)
    {
        await Task.Yield();
        if (answer is null)
        {
            waiting?.SetException(failure ?? Lost("ended the call without an answer", cause: null));
        }
        else
        {
            waiting?.SetResult(answer);
        }
    }

    private async Task CallAsync(Batch batch)
    {
        var timeout = getTimeout();
        using var limit = new CancellationTokenSource(timeout, time);
        using var call = endpoint.Client.Batch(batch.Request, endpoint.OptionsFor(timeout, limit.Token));
        try
        {
            while (await call.ResponseStream.MoveNext(CancellationToken.None).ConfigureAwait(false))
            {
                foreach (var answer in call.ResponseStream.Current.Answers)
                {
                    _ = EndAsync(batch.Answers[answer.Item], answer, failure: null);
                    batch.Answers[answer.Item] = null;
                }
            }
        }
        catch (RpcException exception)
        {
            throw limit.IsCancellationRequested
                ? Lost($"did not answer within {timeout}", exception)
                : CallFailures.Of(exception, endpoint.Address);
        }
    }

    private RaftException Lost(string reason, Exception? cause) =>
        new(RaftErrorCode.ConnectionLost, RequestOutcome.Unknown, $"{endpoint.Address} {reason}", cause);

    private sealed class Batch
    {
        public BatchRequest Request { get; } = new();

        // Null for each item that was answered.
        public List<TaskCompletionSource<BatchAnswer>?> Answers { get; } = [];

        public int SizeBytes { get; set; }
    }
}
