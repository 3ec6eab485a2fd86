namespace Sampan.Queue.Machine;

/// <summary>The applied state of a partition. Before its first batch, offsets and size are 0.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="StartOffset">The offset of the first message.</param>
/// <param name="EndOffset">The offset that the next message gets.</param>
/// <param name="SizeBytes">The size of its files.</param>
/// <param name="MaxTimestamp">The highest timestamp in its files, as the producers have set it; -1 for none.</param>
internal readonly record struct PartitionStatus(
    PartitionId Partition, long StartOffset, long EndOffset, long SizeBytes, long MaxTimestamp)
{
    /// <summary>The offsets without messages that rescues have left, in ascending order; null for none.</summary>
    public IReadOnlyList<(long StartOffset, long EndOffset)>? Gaps { get; init; }

    /// <summary>Counts the stored messages from an offset on: the lag of a consumer that continues there.</summary>
    public long CountFrom(long offset)
    {
        var from = Math.Clamp(offset, StartOffset, EndOffset);
        return EndOffset - from
            - (Gaps?.Sum(gap => gap.EndOffset - Math.Clamp(from, gap.StartOffset, gap.EndOffset)) ?? 0);
    }
}
