using Sampan.MultiRaft.Abstractions;

namespace Sampan.Composition;

/// <summary>Ends the wait of jobs and requests when something that they read has changed. Any thread.</summary>
/// <param name="clock">The clock of a store that can be simulated.</param>
internal sealed class ChangeSignal(TimeProvider? clock = null)
{
    // Guards the task, which exists only after a caller has asked for it.
    private readonly Lock _gate = new();
    private TaskCompletionSource? _next;

    /// <summary>Completes with the next change. The caller takes it before it reads what can change.</summary>
    public Task Next
    {
        get
        {
            lock (_gate)
            {
                return (_next ??= clock.CreateSignal()).Task;
            }
        }
    }

    /// <summary>Waits for a task of <see cref="Next"/>, at most for this time. Throws only if it is canceled.</summary>
    public static async Task WaitAsync(Task next, TimeSpan limit, TimeProvider time, CancellationToken cancellation)
    {
        await next.WaitAsync(limit, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Reports a change. The waiting callers continue on other threads.</summary>
    public void Raise()
    {
        lock (_gate)
        {
            if (_next is not null)
            {
                clock.Complete(_next);
                _next = null;
            }
        }
    }
}
