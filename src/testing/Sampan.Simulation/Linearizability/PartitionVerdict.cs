namespace Sampan.Linearizability;

/// <summary>The result of a check for one partition.</summary>
internal sealed class PartitionVerdict
{
    internal PartitionVerdict(string? key) => Key = key;

    /// <summary>The partition's key; null if the model has no partitions.</summary>
    public string? Key { get; }

    /// <summary>The outcome for this partition alone.</summary>
    public CheckOutcome Outcome { get; internal set; }

    /// <summary>Why the partition is undecided; null if it is decided.</summary>
    public string? UnknownReason { get; internal set; }

    /// <summary>
    /// An order that explains the answers. If the partition is linearizable, it contains the whole partition. If not,
    /// it contains the longest beginning of the history that is linearizable: all operations that returned before
    /// <see cref="Unplaced"/>, and those that they need. Empty for <see cref="CheckOutcome.Unknown"/>.
    /// </summary>
    public IReadOnlyList<OperationId> Order { get; internal set; } = [];

    /// <summary>
    /// If the partition is not linearizable: the operation whose return no order explains, although all earlier returns
    /// can be explained. The contradiction becomes visible here, but another operation may have caused it.
    /// </summary>
    public OperationId? Unplaced { get; internal set; }

    /// <summary>
    /// If the partition is not linearizable: descriptions of the states in which <see cref="Unplaced"/> was tried; at
    /// most sixteen.
    /// </summary>
    public IReadOnlyList<string> States { get; internal set; } = [];

    /// <summary>Model steps over all rounds.</summary>
    public long Steps { get; internal set; }

    /// <summary>The largest memory use of the search, in bytes.</summary>
    public long CacheBytesPeak { get; internal set; }
}
