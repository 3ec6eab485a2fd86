using Sampan.Quotas;

namespace Sampan.Limits.Counts;

/// <summary>A rule as the counts apply it.</summary>
/// <param name="Permits">The permits of a window.</param>
/// <param name="Lifetime">How long a permit counts at least.</param>
/// <param name="Partitions">The number of partitions in the etcd keys at which the overflow begins.</param>
internal sealed record CountRule(int Permits, TimeSpan Lifetime, int Partitions)
{
    /// <summary>
    /// How long a write usually takes at most. A permit counts from before its write, so it lasts this much longer than
    /// its window.
    /// </summary>
    public static readonly TimeSpan WriteTime = TimeSpan.FromSeconds(1);

    /// <summary>How long a request waits for the cluster. It covers an election, and a member that hangs.</summary>
    public static readonly TimeSpan RequestTime = TimeSpan.FromSeconds(10);

    private const int StepMinMilliseconds = 100;
    private const long ReserveMinMilliseconds = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>How much longer than needed a marker lasts, in milliseconds, so that it is rarely written.</summary>
    public long Reserve => Math.Max(ReserveMinMilliseconds, (long)Lifetime.TotalMilliseconds / 8);

    /// <summary>Converts a valid rule. The time of a write would halve the rate of a window of one second.</summary>
    public static CountRule Of(QuotaOptions rule) => new(
        rule.Permits ?? rule.PerSecond ?? 0,
        rule.Window + WriteTime ?? TimeSpan.FromSeconds(1),
        rule.Partitions ?? QuotaOptions.PartitionsDefault);

    /// <summary>Returns the times of permits that are written now, with more time than usual for the write.</summary>
    public PermitTerm TermOf(long now, long extraMilliseconds)
    {
        var end = EndOf(now + extraMilliseconds);
        return new PermitTerm(now, end - (long)Math.Ceiling((Lifetime - WriteTime).TotalMilliseconds), end);
    }

    /// <summary>Returns the end of a permit that is written now.</summary>
    public long EndOf(long now)
    {
        var lifetime = (long)Math.Ceiling(Lifetime.TotalMilliseconds);
        var step = Math.Max(StepMinMilliseconds, lifetime / PermitRecord.Steps);
        return (now + lifetime + step - 1) / step * step;
    }
}
