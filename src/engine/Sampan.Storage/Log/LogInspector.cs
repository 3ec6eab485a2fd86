using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Log;

/// <summary>
/// Inspects a log without writing to it, even if it is damaged and a start would refuse it. Must not be used while a
/// store has the log open.
/// </summary>
internal sealed class LogInspector
{
    private readonly IFileSystem _files;
    private readonly string _directory;
    private readonly Incarnation _owner;

    /// <summary>
    /// Creates an inspector of this directory, whose headers should contain <paramref name="owner"/>.
    /// </summary>
    public LogInspector(IFileSystem files, string directory, Incarnation owner)
    {
        _files = files;
        _directory = directory;
        _owner = owner;
    }

    /// <summary>
    /// Whether the store has run before. If so, <see cref="Open"/> reports a missing log as damage, like a start.
    /// </summary>
    public bool MustExist { get; init; }

    /// <summary>Returns the segments in ascending order.</summary>
    public IReadOnlyList<SegmentReport> ReadSegments()
    {
        var segments = new List<SegmentReport>();
        var names = _files.DirectoryExists(_directory) ? _files.List(_directory) : [];
        foreach (var name in names)
        {
            if (LogFileNames.TrySegment(name, out var sequence))
            {
                segments.Add(ReadSegment(sequence));
            }
        }

        return segments;
    }

    /// <summary>Makes the segments durable as they are.</summary>
    public void Sync()
    {
        foreach (var name in _files.List(_directory).Where(name => LogFileNames.TrySegment(name, out _)))
        {
            using var file = _files.Open(Path.Combine(_directory, name), FileOpenMode.ReadWrite);
            file.SyncData();
        }

        _files.SyncDirectory(_directory);
    }

    /// <summary>
    /// Returns the batches and sync markers of a segment, in the order of the file. Headers that belong to an earlier
    /// use of a recycled file are omitted.
    /// </summary>
    public IReadOnlyList<BatchReport> ReadBatches(ulong segment)
    {
        using var file = _files.Open(PathOf(segment), FileOpenMode.Read);
        var reader = new SegmentReader(file, _owner);
        var batches = new List<BatchReport>();
        for (var block = 1; block < reader.Blocks; block++)
        {
            if (!reader.TryReadHeader(segment, block, out var header))
            {
                continue;
            }

            var batch = ReadBatch(reader, block, header);
            batches.Add(batch);
            if (batch.IsSound && header.IsBatch)
            {
                block += header.Blocks - 1;
            }
        }

        return batches;
    }

    /// <summary>
    /// Reads the whole log like a start, but changes nothing: a torn tail causes a warning and is not cut. Throws
    /// <see cref="StorageDamagedException"/> for damage that a start would refuse.
    /// </summary>
    public LogContents Open()
    {
        if (!MustExist && !_files.DirectoryExists(_directory))
        {
            return LogContents.Empty;
        }

        var recovery = new LogRecovery(_files, _directory, _owner, FileOpenMode.Read) { MustExist = MustExist };
        return new LogContents(recovery.Run());
    }

    private static BatchReport ReadBatch(SegmentReader reader, int block, BlockHeader header)
    {
        var offset = (long)block * LogFormat.BlockBytes;
        var isSound = reader.TryReadBody(block, header, out var body) || !header.IsBatch;
        var records = new List<RecordReport>();
        var walk = new LogRecordReader(body);
        while (walk.TryNext(out var record))
        {
            var position = record.IsEntry ? record.EntryId : LogId.Zero;
            var at = offset + LogFormat.HeaderBytes + walk.Offset;
            records.Add(new RecordReport(record.Kind, record.Group, position, at, record.LengthBytes));
        }

        return new BatchReport
        {
            Kind = header.Kind,
            Sequence = header.Batch,
            OffsetBytes = offset,
            LengthBytes = (int)Math.Min((long)header.Blocks * LogFormat.BlockBytes, reader.LengthBytes - offset),
            IsSound = isSound,
            Records = records,
        };
    }

    private SegmentReport ReadSegment(ulong sequence)
    {
        using var file = _files.Open(PathOf(sequence), FileOpenMode.Read);
        var reader = new SegmentReader(file, _owner);
        var isOpened = reader.TryReadHeader(sequence, block: 0, out var header) && header.Kind == HeaderKind.Segment;
        return new SegmentReport
        {
            Sequence = sequence,
            Path = PathOf(sequence),
            LengthBytes = file.LengthBytes,
            IsOpened = isOpened,
            FirstBatch = isOpened ? header.Batch : 0,
        };
    }

    private string PathOf(ulong sequence) => Path.Combine(_directory, LogFileNames.Segment(sequence));
}
