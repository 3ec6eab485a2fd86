using System.Globalization;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Log;

/// <summary>
/// The apparent end of a log: the position after the last good batch in the last segment. The next batch is bad or was
/// never written. This class distinguishes a torn tail, which is cut, from damage.
/// </summary>
internal sealed class LogTail
{
    /// <summary>The segment.</summary>
    public required Segment Segment { get; init; }

    /// <summary>Reads the segment.</summary>
    public required SegmentReader Reader { get; init; }

    /// <summary>The number of the bad or missing batch.</summary>
    public required ulong Batch { get; init; }

    /// <summary>The block at which it should start.</summary>
    public required int Block { get; init; }

    /// <summary>The highest batch that the sync markers at the ends of earlier segments confirm.</summary>
    public required ulong MarkedBatch { get; init; }

    /// <summary>The path of a later segment that has a name but no header; null if there is none.</summary>
    public required string? NeverOpened { get; init; }

    /// <summary>
    /// Whether the state block of this segment can be torn: the log was new, or the previous segment still exists.
    /// </summary>
    public required bool MayBegin { get; init; }

    private bool IsState => Batch == Segment.FirstBatch;

    private bool HasHeader => Reader.TryReadHeader(Segment.Sequence, Block, out var header) && header.IsBatch
        && header.Batch == Batch;

    /// <summary>
    /// Returns a warning about a torn batch, or null if there is none. Throws an exception for damage.
    /// </summary>
    public string? Classify()
    {
        ClassifyFollowing();
        ClassifySurrounding();
        return HasHeader
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"torn batch {Batch} was cut off (segment {Segment.Sequence}, "
                + $"offset {(long)Block * LogFormat.BlockBytes}, file {Segment.Path})")
            : null;
    }

    /// <summary>
    /// Checks that nothing after the last good batch proves that the bad one was synced or that a later one exists.
    /// </summary>
    private void ClassifyFollowing()
    {
        for (var block = Block; block < Reader.Blocks; block++)
        {
            if (!Reader.TryReadHeader(Segment.Sequence, block, out var header) || header.Batch < Batch)
            {
                continue;
            }

            if (header.Kind == HeaderKind.Synced)
            {
                throw block == Block ? Missing() : Bad($"batch {header.Batch} is marked as synced");
            }

            if (header.IsBatch && (header.Batch > Batch || block != Block))
            {
                throw Bad($"batch {header.Batch} follows it");
            }
        }
    }

    /// <summary>Checks that no other segment proves that the bad batch was synced.</summary>
    private void ClassifySurrounding()
    {
        if (Batch <= MarkedBatch)
        {
            throw Bad("the previous segment marks it as synced");
        }

        if (NeverOpened is not null && (IsState || HasHeader))
        {
            throw Bad($"{NeverOpened} exists, which is created only after all earlier batches are synced");
        }

        if (IsState && !MayBegin)
        {
            throw Bad("it was synced before earlier segments were removed and before anything was sent");
        }
    }

    // The sync marker is at the position of the missing batch, so this batch is the state block of the next segment.
    private StorageDamagedException Missing()
    {
        var next = Segment.Sequence + 1;
        var path = Path.Combine(Path.GetDirectoryName(Segment.Path) ?? string.Empty, LogFileNames.Segment(next));
        var what = NeverOpened is null ? "the segment is missing" : "the header of the segment is missing";
        return Damage.At(path, next, offset: 0, what, "all");
    }

    private StorageDamagedException Bad(string evidence) =>
        Damage.OfBatch(Reader, Segment, Batch, Block, evidence);
}
