using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Compaction;

/// <summary>The settings of a topic that decide when it is compacted. Ages count in the time of the log.</summary>
internal sealed record CompactionRules
{
    /// <summary>A younger message is neither removed, nor removes an earlier one.</summary>
    public long LagMsMin { get; init; }

    /// <summary>An older message that is not compacted yet makes a compaction due.</summary>
    public long LagMsMax { get; init; } = long.MaxValue;

    /// <summary>How long a tombstone stays after the earlier messages of its key were removed.</summary>
    public long TombstoneRetentionMs { get; init; }

    /// <summary>The Unix time of the last restore. The retention of older tombstones begins again then.</summary>
    public long RestoredMs { get; init; }

    /// <summary>A compaction is due if this share of the bytes in closed files is not compacted yet.</summary>
    public double DirtyRatio { get; init; }

    /// <summary>The open file is closed when its first message has this age.</summary>
    public long FileAgeMs { get; init; }

    /// <summary>The open file is also closed at this size.</summary>
    public long FileBytes { get; init; } = long.MaxValue;

    /// <summary>The age at which files are deleted. Files are merged only within such a span, so they expire.</summary>
    public long RetentionMs { get; init; } = long.MaxValue;

    /// <summary>Returns the milliseconds between two times; 0 if a clock was set back.</summary>
    public static long AgeMs(long fromTicks, long toTicks) =>
        Math.Max(0, toTicks - fromTicks) / TimeSpan.TicksPerMillisecond;

    /// <summary>Whether the retention of a tombstone has ended, which began at this Unix time.</summary>
    public bool HasExpired(long tombstoneMs, DateTimeOffset now) =>
        Math.Max(tombstoneMs, RestoredMs) <= now.ToUnixTimeMilliseconds() - TombstoneRetentionMs;

    /// <summary>Whether the open file must be closed, because only closed files are compacted.</summary>
    public bool MustClose(Partition partition, DateTimeOffset now) => partition.OpenFile is { } open
        && (open.BatchBytes >= FileBytes || AgeMs(open.FirstTimeTicks, now.UtcTicks) >= Math.Min(FileAgeMs, LagMsMax));

    /// <summary>Returns the offset up to which a compaction is due; null if none is.</summary>
    public long? FindDueOffset(Partition partition, DateTimeOffset now)
    {
        var files = partition.Files.Where(file => !file.IsGap)
            .TakeWhile(file => file.Index is null && AgeMs(file.LastTimeTicks, now.UtcTicks) >= LagMsMin).ToList();
        var dirty = files.FindAll(file => file.EndOffset > partition.CleanOffset);
        if (dirty.Count > 0 && (AgeMs(dirty[0].FirstTimeTicks, now.UtcTicks) >= LagMsMax
            || dirty.Sum(file => (long)file.BatchBytes) >= DirtyRatio * files.Sum(file => (long)file.BatchBytes)))
        {
            return dirty[^1].EndOffset;
        }

        // A compaction for old tombstones leaves new ones alone, which would each make a further compaction due.
        return files.Exists(file => file.BaseOffset < partition.CleanOffset && HasExpired(file.TombstoneMs, now))
            ? partition.CleanOffset
            : null;
    }
}
