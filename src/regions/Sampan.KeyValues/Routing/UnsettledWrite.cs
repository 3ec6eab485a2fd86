using Sampan.MultiRaft.Abstractions;

namespace Sampan.Routing;

/// <summary>A write for which its caller no longer waits, and that may still take effect. Any thread.</summary>
/// <param name="settle">Completes when the write has taken effect or never will. It can be called again.</param>
internal sealed class UnsettledWrite(Func<UnsettledWrite, Task> settle)
{
    // Guards the latest attempt.
    private readonly Lock _gate = new();
    private Task? _attempt;

    /// <summary>Whether the write can no longer take effect.</summary>
    public bool IsSettled
    {
        get
        {
            lock (_gate)
            {
                return _attempt is { IsCompletedSuccessfully: true };
            }
        }
    }

    /// <summary>
    /// Settles several writes at the same time. If that fails, it throws a <see cref="RaftException"/> for the request
    /// that has waited.
    /// </summary>
    public static async Task SettleAllAsync(List<UnsettledWrite> writes, CancellationToken cancellation)
    {
        try
        {
            foreach (var attempt in writes.ConvertAll(static write => write.SettleAsync()))
            {
                // With a task of its own, each caller continues on this thread, as the simulator needs.
                await Task.WhenAny([attempt]).WaitAsync(cancellation).ConfigureAwait(false);
                await attempt.ConfigureAwait(false);
            }
        }
        catch (RaftException failure)
        {
            throw new RaftException(
                failure.Code,
                RequestOutcome.NotApplied,
                "The write was not sent, because an earlier write of this client could still overwrite it: "
                + failure.Message,
                failure);
        }
    }

    /// <summary>Returns the current attempt, or begins another one if the previous one has failed.</summary>
    public Task SettleAsync()
    {
        TaskCompletionSource attempt;
        lock (_gate)
        {
            if (_attempt is { IsFaulted: false, IsCanceled: false } current)
            {
                return current;
            }

            attempt = new TaskCompletionSource();
            _attempt = attempt.Task;
        }

        // Not under the lock, because this sends a request.
        _ = RunAsync(attempt);
        return attempt.Task;
    }

    private async Task RunAsync(TaskCompletionSource attempt)
    {
        var settling = settle(this);
        await settling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        attempt.SetFromTask(settling);
    }
}
