using Sampan.Linearizability.Search;

namespace Sampan.Linearizability;

/// <summary>Limits of a check. Linearizability checking is NP-complete, so every check needs limits.</summary>
internal sealed record CheckOptions
{
    /// <summary>
    /// Total number of model steps over all partitions and rounds. A processor does some millions per second.
    /// </summary>
    public long StepsMax { get; init; } = 1_000_000_000;

    /// <summary>
    /// Bytes that the search of one partition may use for its cache of configurations and its states (as estimated by
    /// the model). Partitions are searched one after the other, so this limits the whole check, except for arrays that
    /// grow with the number of operations. At most 8 GiB, because the cache uses 32-bit addresses.
    /// </summary>
    public long CacheBytesMax { get; init; } = 1L << 30;

    /// <summary>
    /// Steps that each partition gets in the first round, or eight per operation if that is more. An undecided
    /// partition gets twice as many in the next round. So a partition that is easy to refute is found before a
    /// difficult one uses all steps.
    /// </summary>
    public long RoundSteps { get; init; } = 1 << 14;

    /// <summary>
    /// Called about every thousand steps. If it returns true, the check ends, and undecided partitions are
    /// <see cref="CheckOutcome.Unknown"/>. The checker has no clock, so a caller implements a time limit with this.
    /// Called on the caller's thread.
    /// </summary>
    public Func<bool>? GiveUp { get; init; }

    /// <summary>Throws <see cref="ArgumentOutOfRangeException"/> if a limit is not positive or too large.</summary>
    public void Validate()
    {
        Bound.RequirePositive(StepsMax, nameof(StepsMax));
        Bound.RequirePositive(CacheBytesMax, nameof(CacheBytesMax));
        Bound.RequireAtMost(ConfigurationCache.SizeBytesMax, CacheBytesMax, nameof(CacheBytesMax));
        Bound.RequirePositive(RoundSteps, nameof(RoundSteps));
    }
}
