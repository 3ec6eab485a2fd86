using Sampan.Base;

namespace Sampan.Connections;

/// <summary>
/// The time between attempts: it doubles from 50 ms to 2 s. A part that differs between processes keeps many of them
/// from trying at the same moment.
/// </summary>
internal sealed class RetryDelay(TimeProvider time)
{
    // Spreads neighboring numbers over all 64 bits.
    private const ulong Spread = 0x9E37_79B9_7F4A_7C15;

    private static readonly TimeSpan _first = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan _maximum = TimeSpan.FromSeconds(2);

    private TimeSpan _previous;

    /// <summary>Returns the average delay after a number of earlier delays.</summary>
    public static TimeSpan AverageOf(int attempt) => Backoff.Delay(_first, _maximum, attempt);

    /// <summary>Waits before the next attempt.</summary>
    public Task WaitAsync(CancellationToken cancellation)
    {
        // No two processes have the same monotonic time. In the simulator, a seed repeats it.
        var draw = unchecked((ulong)time.GetTimestamp() * Spread) >> 33;
        _previous = Backoff.Next(_previous, _first, _maximum);
        return Task.Delay(Backoff.Jitter(_previous, draw), time, cancellation);
    }

    /// <summary>Begins again with the shortest time, after an attempt that succeeded.</summary>
    public void Reset() => _previous = TimeSpan.Zero;
}
