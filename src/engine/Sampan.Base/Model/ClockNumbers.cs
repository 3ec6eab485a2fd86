namespace Sampan.Model;

/// <summary>
/// The rule for numbers that must never repeat, after a restore or a recovery: they continue at the time. The data
/// cannot tell how far a lost cluster has counted, but no cluster counts faster than the clock.
/// </summary>
/// <remarks>
/// Nothing is added to a correct time. Otherwise, a number would be ahead of the clock at the next restore.
/// </remarks>
internal static class ClockNumbers
{
    /// <summary>A term from this one on was derived from a clock: it is a time in the year 2001.</summary>
    public const ulong TermMin = 1_000_000_000_000;

    /// <summary>The same for a revision. Writes alone never reach it.</summary>
    public const long RevisionMin = 1_000_000_000_000_000;

    /// <summary>More terms than a lost group can have had without the knowledge of a surviving replica.</summary>
    public const ulong SkippedTerms = 1 << 16;

    // Only for a clock that is behind the data: more than a cluster counts between a backup and its loss.
    private const long SkippedNumbers = 1_000_000_000;

    /// <summary>Returns a revision or an offset: the Unix time in microseconds, below 2^53 until 2255.</summary>
    public static long Above(long known, long timeTicks)
    {
        var microseconds = (timeTicks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMicrosecond;
        return microseconds > known ? microseconds : known + SkippedNumbers;
    }

    /// <summary>
    /// Returns a term: the Unix time in milliseconds. With microseconds, the IDs of new replicas would soon overflow,
    /// because they rise by a multiple of the term.
    /// </summary>
    public static ulong TermAbove(ulong known, long timeTicks)
    {
        var milliseconds = (ulong)Math.Max(0, (timeTicks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMillisecond);
        return milliseconds > known ? milliseconds : checked(known + SkippedTerms);
    }
}
