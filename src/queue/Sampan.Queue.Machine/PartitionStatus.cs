namespace Sampan.Queue.Machine;

/// <summary>The applied state of a partition. Before its first batch, offsets and size are 0.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="StartOffset">The offset of the first message.</param>
/// <param name="EndOffset">The offset after the last message.</param>
/// <param name="SizeBytes">The size of its files.</param>
/// <param name="MaxTimestamp">The highest timestamp in its files, as the producers have set it; -1 for none.</param>
internal readonly record struct PartitionStatus(
    PartitionId Partition, long StartOffset, long EndOffset, long SizeBytes, long MaxTimestamp)
{
    /// <summary>The target of a jump that no message has followed yet. Queries do not return it.</summary>
    public long? JumpOffset { get; init; }

    /// <summary>The offset that the next message gets.</summary>
    public long NextOffset => JumpOffset ?? EndOffset;

    /// <summary>
    /// The offsets without messages, in ascending order; null for none. The messages of a compacted file count as if
    /// they had its last offsets, so a count from within that file can be too high.
    /// </summary>
    public IReadOnlyList<(long StartOffset, long EndOffset)>? Gaps { get; init; }

    /// <summary>Counts the stored messages from an offset on: the lag of a consumer that continues there.</summary>
    public long CountFrom(long offset)
    {
        var from = Math.Clamp(offset, StartOffset, EndOffset);
        return EndOffset - from
            - (Gaps?.Sum(gap => gap.EndOffset - Math.Clamp(from, gap.StartOffset, gap.EndOffset)) ?? 0);
    }

    /// <summary>Counts the stored messages from an offset up to another one, which is excluded.</summary>
    public long CountBetween(long startOffset, long endOffset) =>
        Math.Max(0, CountFrom(startOffset) - CountFrom(endOffset));
}
