namespace Sampan.Base;

/// <summary>
/// Computes the delays between retries, which grow exponentially up to a maximum. The results depend only on the
/// arguments. They never change, because they are part of replicated states and of simulations with a seed.
/// </summary>
internal static class Backoff
{
    /// <summary>Returns <c>first * factor^attempt</c>, but at most <paramref name="maximum"/>.</summary>
    /// <param name="first">The first delay.</param>
    /// <param name="maximum">The longest delay.</param>
    /// <param name="attempt">The number of earlier delays. A negative number counts as 0.</param>
    /// <param name="factor">The ratio of a delay to the delay before it.</param>
    public static TimeSpan Delay(TimeSpan first, TimeSpan maximum, int attempt, int factor = 2)
    {
        Invariant.Holds(factor >= 2);
        var ticks = Math.Min(first.Ticks, maximum.Ticks);

        // The loop ends after at most 63 rounds, and the division prevents an overflow.
        for (var i = 0; i < attempt && ticks > 0 && ticks < maximum.Ticks; i++)
        {
            ticks = ticks > maximum.Ticks / factor ? maximum.Ticks : ticks * factor;
        }

        return new TimeSpan(ticks);
    }

    /// <summary>
    /// Returns the delay that follows <paramref name="previous"/>, for callers that do not count their attempts. The
    /// delay that follows zero is <paramref name="first"/>.
    /// </summary>
    public static TimeSpan Next(TimeSpan previous, TimeSpan first, TimeSpan maximum, int factor = 2) =>
        previous == TimeSpan.Zero ? Delay(first, maximum, attempt: 0) : Delay(previous, maximum, attempt: 1, factor);

    /// <summary>
    /// Varies a delay between 50% and 150%, in whole milliseconds, so that many callers do not retry at the same
    /// moment. A delay of less than 2 ms is not varied.
    /// </summary>
    /// <param name="delay">The average result.</param>
    /// <param name="random">A random number, such as one from a <see cref="Prng"/>.</param>
    public static TimeSpan Jitter(TimeSpan delay, ulong random)
    {
        var milliseconds = delay.Ticks / TimeSpan.TicksPerMillisecond;
        return milliseconds < 2
            ? delay
            : TimeSpan.FromMilliseconds((milliseconds / 2) + (long)(random % (ulong)milliseconds));
    }
}
