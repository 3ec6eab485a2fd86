using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Log;

namespace Sampan.Store;

/// <summary>The space of a store's log. One worker measures the disk, because that call can wait for it.</summary>
internal sealed class LogSpace(SegmentedLog log, IFileSystem files, string directory) : ILogSpace
{
    // It is replaced as a whole, so other threads see both numbers of one measurement.
    private Measurement? _last;

    /// <inheritdoc/>
    public (long TotalBytes, long FreeBytes)? Disk => _last is { Usage: var usage }
        ? (usage.TotalBytes, usage.FreeBytes)
        : null;

    /// <inheritdoc/>
    public long CountBytes(GroupId group, IndexRange range) => log.CountBytes(group, range);

    /// <summary>Updates <see cref="Disk"/>.</summary>
    public void Measure() => _last = files.ReadUsage(directory) is { } usage ? new Measurement(usage) : null;

    private sealed record Measurement(DiskUsage Usage);
}
