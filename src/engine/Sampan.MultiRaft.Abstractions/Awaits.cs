using System.Runtime.CompilerServices;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// Replaces the awaits of .NET that continue on the thread pool. In a simulation, they continue as events of its clock,
/// so the seed decides their order. Any thread.
/// </summary>
internal static class Awaits
{
    /// <summary>Lets the current thread return to its caller.</summary>
    public static ConfiguredTaskAwaitable YieldAsync(this TimeProvider time)
    {
        if (!IsSimulated(time))
        {
            return Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }

        var signal = time.CreateSignal();
        time.Complete(signal);
        return signal.Task.ConfigureAwait(false);
    }

    /// <summary>Waits for a time. The caller never continues inside a call that cancels the wait.</summary>
    public static Task DelayAsync(this TimeProvider time, TimeSpan delay, CancellationToken cancellation) =>
        IsSimulated(time) ? SimulateDelayAsync(time, delay, cancellation) : Task.Delay(delay, time, cancellation);

    /// <summary>Cancels a source, and completes when its callbacks have run.</summary>
    public static Task CancelAsync(this TimeProvider time, CancellationTokenSource source)
    {
        if (!IsSimulated(time))
        {
            return source.CancelAsync();
        }

        source.Cancel();
        return Task.CompletedTask;
    }

    /// <summary>Creates a signal for <see cref="Complete"/>.</summary>
    public static TaskCompletionSource CreateSignal(this TimeProvider? time) =>
        new(IsSimulated(time) ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes a signal. The code that awaits it never runs inside this call.</summary>
    public static void Complete(this TimeProvider? time, TaskCompletionSource signal)
    {
        if (time is not null && IsSimulated(time))
        {
            _ = time.CreateTimer(_ => signal.SetResult(), state: null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
        else
        {
            signal.SetResult();
        }
    }

    private static bool IsSimulated(TimeProvider? time) => time is IEventClock { IsSingleThreaded: true };

    private static async Task SimulateDelayAsync(TimeProvider time, TimeSpan delay, CancellationToken cancellation)
    {
        await Task.Delay(delay, time, CancellationToken.None).WaitAsync(cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (cancellation.IsCancellationRequested)
        {
            await time.YieldAsync();
            cancellation.ThrowIfCancellationRequested();
        }
    }
}
