using Sampan.Model;

namespace Sampan.Storage.Log;

/// <summary>The options of a store's log.</summary>
internal sealed record LogOptions
{
    /// <summary>
    /// The number of preallocated segments that are kept ready while the disk has space, so that an append never
    /// allocates disk space (F4).
    /// </summary>
    public const int PreallocatedMin = 2;

    /// <summary>
    /// Size of a new segment, in bytes: a multiple of 4 KiB. Segments of another size can be read, but are not
    /// recycled.
    /// </summary>
    public required int SegmentBytes { get; init; }

    /// <summary>The maximum payload of an entry.</summary>
    public required int EntryBytesMax { get; init; }

    /// <summary>
    /// The incarnation of the data directory. Every header contains it, so that neither a segment of another directory
    /// nor bytes that a client sent can be mistaken for a header of this log.
    /// </summary>
    public required Incarnation Owner { get; init; }

    /// <summary>
    /// Whether the store has run before. Then its log must exist, and an empty directory is damage, not a new log.
    /// </summary>
    public bool MustExist { get; init; }

    /// <summary>
    /// Whether segments are preallocated before the log is open. A new store does not need them yet, so it starts
    /// sooner: its worker preallocates them meanwhile. A recovery only adds a few records.
    /// </summary>
    public bool PreallocatesFirst { get; init; } = true;

    /// <summary>The maximum size of the records of a batch: a quarter of a segment, without the header.</summary>
    public int BatchBytesMax => (SegmentBytes / 4) - LogFormat.HeaderBytes;

    /// <summary>
    /// The maximum size of the groups' records in a state block, which repeats them in every segment (I-28): half of a
    /// segment. Each group counts with the maximum size that it can reach, <see cref="GroupBytesMax"/>.
    /// </summary>
    public long StateBytesMax => (SegmentBytes / 2) - LogFormat.HeaderBytes;

    /// <summary>
    /// The maximum size of one group's records in a state block: the group's record, its bootstrap marker, its
    /// activation, and two snapshot markers with configurations of <see cref="Configuration.MembersMax"/> members.
    /// </summary>
    public static long GroupBytesMax => LogFormat.ReplicaBytesMax
        + LogFormat.Padded(LogFormat.RecordHeaderBytes + 8 + ConfigurationCodec.BytesMax);

    /// <summary>
    /// The space in a segment without its header, the largest batch and a sync marker. The part above
    /// <see cref="StateBytesMax"/> is for the store's own records: those about 1024 other stores, in segments of 256
    /// KiB or more.
    /// </summary>
    internal long StateBytesLimit
    {
        get
        {
            var blocks = (SegmentBytes / LogFormat.BlockBytes) - 2
                - LogFormat.Blocks(LogFormat.HeaderBytes + BatchBytesMax);
            return ((long)blocks * LogFormat.BlockBytes) - LogFormat.HeaderBytes;
        }
    }

    /// <summary>Throws <see cref="ArgumentException"/> if the options contradict each other.</summary>
    public void Validate()
    {
        const int bytesMin = LogFormat.SegmentBlocksMin * LogFormat.BlockBytes;
        RequireSegment(SegmentBytes % LogFormat.BlockBytes == 0, "a multiple of 4096");
        RequireSegment(SegmentBytes >= bytesMin, $"at least {bytesMin}");
        RequireSegment(SegmentBytes <= 1 << 30, $"at most {1 << 30}");
        Require(EntryBytesMax > 0, nameof(EntryBytesMax), "EntryBytesMax must be above 0");
        Require(Owner.IsBound, nameof(Owner), "Owner must be the incarnation of the data directory");
        // A larger entry could never be written, and its group would stop permanently.
        var largest = LogFormat.Padded(LogFormat.EntryHeaderBytes + (long)EntryBytesMax) + LogFormat.HardStateBytes;
        var needed = (largest + LogFormat.HeaderBytes) * 4;
        needed += (LogFormat.BlockBytes - (needed % LogFormat.BlockBytes)) % LogFormat.BlockBytes;
        RequireSegment(
            largest <= BatchBytesMax,
            $"at least {needed}, because an entry of {EntryBytesMax} bytes must fit into a quarter of a segment");
    }

    private void RequireSegment(bool condition, string allowed) =>
        Require(condition, nameof(SegmentBytes), $"SegmentBytes is {SegmentBytes}; it must be {allowed}.");

    private static void Require(bool condition, string setting, string sentence)
    {
        if (!condition)
        {
            throw new ArgumentException(sentence, setting);
        }
    }
}
