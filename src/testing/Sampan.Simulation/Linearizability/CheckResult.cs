namespace Sampan.Linearizability;

/// <summary>The result of a check, in total and for each partition.</summary>
internal sealed class CheckResult
{
    internal CheckResult(CheckOutcome outcome, IReadOnlyList<PartitionVerdict> partitions)
    {
        Outcome = outcome;
        Partitions = partitions;
    }

    /// <summary>
    /// <see cref="CheckOutcome.NotLinearizable"/> if any partition is not linearizable; otherwise
    /// <see cref="CheckOutcome.Unknown"/> if any partition is undecided.
    /// </summary>
    public CheckOutcome Outcome { get; }

    /// <summary>
    /// The partitions in the order of their first operations. The check stops at the first one that is not
    /// linearizable, so others may be <see cref="CheckOutcome.Unknown"/>.
    /// </summary>
    public IReadOnlyList<PartitionVerdict> Partitions { get; }

    /// <summary>The partition that is not linearizable, if any.</summary>
    public PartitionVerdict? Failure =>
        Partitions.FirstOrDefault(partition => partition.Outcome == CheckOutcome.NotLinearizable);

    /// <summary>Model steps over all partitions and rounds.</summary>
    public long Steps => Partitions.Sum(partition => partition.Steps);

    /// <summary>The largest memory use of any search, in bytes.</summary>
    public long CacheBytesPeak => Partitions.Count == 0 ? 0 : Partitions.Max(partition => partition.CacheBytesPeak);
}
