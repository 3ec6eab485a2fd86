using Sampan.Base;
using Sampan.Io;

namespace Sampan.Composition;

/// <summary>
/// Runs one call on a thread of its own, because it can take seconds. A waiting thread of the pool would delay
/// requests on few cores, and a worker of the store would count as stalled.
/// </summary>
internal sealed class BlockingCall(string name, Func<bool> call) : IWorker, IWorkerOwner, IWorkerAlarm
{
    private static readonly WorkerThreadOptions _limits =
        new() { SlowCallLimit = TimeSpan.FromMinutes(10), StallLimit = TimeSpan.FromHours(1) };

    private readonly TaskCompletionSource<bool> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <inheritdoc/>
    public string Name => name;

    /// <summary>Runs a call on a thread with this name, and returns its result.</summary>
    public static async Task<bool> RunAsync(string name, Func<bool> call, TimeProvider time)
    {
        var worker = new BlockingCall(name, call);
        var runner = new WorkerThreadRunner(time, _limits, worker);
        runner.Add(worker, worker.Name);
        runner.Start(worker);
        try
        {
            return await worker._ended.Task.ConfigureAwait(false);
        }
        finally
        {
            runner.Stop();
        }
    }

    /// <inheritdoc/>
    public Instant RunOnce()
    {
        _ended.SetResult(call());
        return Instant.Never;
    }

    /// <inheritdoc cref="IWorkerOwner.WorkerFailed"/>
    public void WorkerFailed(string worker, Exception cause) => _ended.TrySetException(cause);

    /// <inheritdoc/>
    public void WorkersEnded()
    {
        // The caller has the result already.
    }

    /// <inheritdoc/>
    public void WorkerSlow(string worker)
    {
        // No other worker waits for this one.
    }

    /// <inheritdoc/>
    public void WorkerStalled(string worker)
    {
        // The store reports a disk that stalls.
    }
}
