using System.Globalization;
using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Identity;
using Sampan.Storage.Log;
using Sampan.Storage.Snapshots;
using FileNames = Sampan.Storage.Log.LogFileNames;

namespace Sampan.Storage;

/// <summary>
/// Lists the checks of the files that a running store no longer changes. Each step of a check returns the number of
/// bytes that it has read, or throws <see cref="StorageDamagedException"/> or <see cref="FileSystemException"/>.
/// </summary>
/// <remarks>
/// The store renames these files before it reuses or deletes them. So a failure counts only while its path exists.
/// </remarks>
internal sealed class LiveFileCheck(IFileSystem files, string dataPath, Incarnation owner)
{
    private const int PartBytes = 256 * 1024;

    /// <summary>Returns the checks of the log's segments, except for the newest one.</summary>
    public IEnumerable<(string Path, IEnumerable<int> Steps)> OfLog() => List(StoreDirectory.LogPathOf(dataPath))
        .Select(path => LogFileNames.TrySegment(Path.GetFileName(path), out var sequence) ? sequence : 0)
        .Where(sequence => sequence > 0)
        .SkipLast(1)
        .Select(sequence => (PathOf(sequence), CheckSegment(sequence)));

    /// <summary>Returns the checks of each group's newest snapshot, which the next start reads.</summary>
    public IEnumerable<(string Path, GroupId Group, IEnumerable<int> Steps)> OfSnapshots()
    {
        foreach (var folder in List(StoreDirectory.SnapshotPathOf(dataPath)))
        {
            if (ulong.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                && List(folder).Where(path => OrderOf(path) is not null).MaxBy(OrderOf) is { } newest)
            {
                yield return (newest, new GroupId(id), CheckSnapshot(newest, new GroupId(id)));
            }
        }

        static (ulong Index, long Copy)? OrderOf(string path) =>
            SnapshotName.TryParse(Path.GetFileName(path), out var name) ? (name.Index, name.Copy) : null;
    }

    private IEnumerable<int> CheckSegment(ulong sequence)
    {
        // If the next segment has no header, it is being opened, or its own check fails.
        using var next = files.Open(PathOf(sequence + 1), FileOpenMode.Read);
        var isSealed = new SegmentReader(next, owner).TryReadHeader(sequence + 1, block: 0, out var end);
        using var file = files.Open(PathOf(sequence), FileOpenMode.Read);
        var reader = new SegmentReader(file, owner);
        if (!reader.TryReadHeader(sequence, block: 0, out var first) || first.Records != reader.Blocks)
        {
            throw new StorageDamagedException("its header or its length is wrong");
        }

        for (var (batch, block) = (first.Batch, 1); isSealed && batch < end.Batch; batch++)
        {
            if (!reader.TryReadHeader(sequence, block, out var header) || header.Batch != batch
                || !reader.TryReadBody(block, header, out _))
            {
                throw new StorageDamagedException($"batch {batch} is bad");
            }

            block += header.Blocks;
            yield return header.Blocks * LogFormat.BlockBytes;
        }
    }

    private IEnumerable<int> CheckSnapshot(string path, GroupId group)
    {
        foreach (var expected in SnapshotFiles.ReadManifest(files, path, group).Files)
        {
            using var file = files.Open(Path.Combine(path, expected.Name), FileOpenMode.Read);
            var (buffer, position, crc) = (new byte[Math.Clamp(expected.LengthBytes, 1, PartBytes)], 0L, 0U);
            while (file.Read(position, buffer) is > 0 and var length)
            {
                (position, crc) = (position + length, Crc32C.Append(crc, buffer.AsSpan(0, length)));
                yield return length;
            }

            if (position != expected.LengthBytes || crc != expected.Crc32C)
            {
                throw new StorageDamagedException($"its file {expected.Name} has a wrong length or CRC");
            }
        }
    }

    private string PathOf(ulong sequence) =>
        Path.Combine(StoreDirectory.LogPathOf(dataPath), LogFileNames.Segment(sequence));

    private IEnumerable<string> List(string folder)
    {
        try
        {
            return files.List(folder).Select(name => Path.Combine(folder, name));
        }
        catch (FileSystemException)
        {
            // The folder does not exist yet, or its group was removed.
            return [];
        }
    }
}
