namespace Sampan.Composition;

/// <summary>Ends the wait of jobs and requests when something that they read has changed. Any thread.</summary>
internal sealed class ChangeSignal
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
                return (_next ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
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
            _next?.SetResult();
            _next = null;
        }
    }
}
