using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Log;

/// <summary>Reads the log without writing to it, and distinguishes a torn tail from damage.</summary>
/// <remarks>
/// <para>
/// At most one batch can be torn, the one after the last good batch, because each batch is written only after the
/// previous one was synced. So a bad batch is a torn tail only if nothing proves that it was synced or that a later one
/// exists: no batch with a higher number after it, no sync marker for it or a later batch, and no later segment, not
/// even an unused file with the name of one. A new segment whose first batch is f makes everything after batch f - 1 in
/// earlier segments invalid as soon as its header is durable. So a tail that was cut is never found again.
/// </para>
/// <para>
/// Missing segments are always detected (I-27). In the middle, there is a gap in the numbers. At the end, a sync marker
/// in the previous segment confirms the state block, the first batch of the missing segment. So the length of a last
/// segment without a header is irrelevant, and a file with its name that another program created does no harm. At the
/// beginning, a segment is removed only after the next one's state block repeated its contents. So either that state
/// block was durable, or the segment still exists.
/// </para>
/// </remarks>
internal sealed class LogRecovery
{
    private readonly IFileSystem _files;
    private readonly string _directory;
    private readonly Incarnation _owner;
    private readonly FileOpenMode _mode;
    private readonly LogReplay _replay;
    private readonly List<Segment> _segments = [];
    private readonly List<string> _warnings = [];
    private ulong _lastBatch;
    private int _lastBatchBlock;
    private int _nextBlock;
    private int _closedBlock;
    private int _largestEntryBytes;

    // The highest batch that is confirmed by the sync markers at the ends of segments with a successor.
    private ulong _markedBatch;
    private string? _neverOpened;

    /// <summary>Creates a recovery of this directory. The segments are opened in this mode and stay open.</summary>
    public LogRecovery(IFileSystem files, string directory, Incarnation owner, FileOpenMode mode)
    {
        _files = files;
        _directory = directory;
        _owner = owner;
        _mode = mode;
        _replay = new LogReplay(owner);
    }

    /// <summary>Whether the store has run before. Then a directory without a log is damage.</summary>
    public bool MustExist { get; init; }

    /// <summary>
    /// Reads the whole log. Throws <see cref="StorageDamagedException"/> for any damage except a torn tail.
    /// </summary>
    public RecoveredLog Run()
    {
        var isDone = false;
        try
        {
            OpenSegments();
            for (var i = 0; i < _segments.Count; i++)
            {
                ReadSegment(_segments[i], i + 1 < _segments.Count ? _segments[i + 1] : null);
            }

            var groups = BuildGroups();
            isDone = true;
            return new RecoveredLog
            {
                Table = _replay.Table,
                Groups = groups,
                Segments = _segments,
                LastBatch = _lastBatch,
                LastBatchBlock = _lastBatchBlock,
                NextBlock = _nextBlock,
                ClosedBlock = _closedBlock,
                LargestEntryBytes = _largestEntryBytes,
                NeverOpened = _neverOpened,
                Warnings = _warnings,
            };
        }
        finally
        {
            if (!isDone)
            {
                _segments.ForEach(segment => segment.Dispose());
            }
        }
    }

    /// <summary>Opens all segments, except for a last one that was never opened.</summary>
    private void OpenSegments()
    {
        var sequences = new List<ulong>();
        foreach (var name in _files.DirectoryExists(_directory) ? _files.List(_directory) : [])
        {
            if (LogFileNames.TrySegment(name, out var sequence))
            {
                sequences.Add(sequence);
            }
        }

        for (var i = 0; i < sequences.Count; i++)
        {
            if (i > 0 && sequences[i] != sequences[i - 1] + 1)
            {
                throw Damaged(PathOf(sequences[i - 1] + 1), sequences[i - 1] + 1, block: 0, "the segment is missing");
            }

            if (!TryOpen(sequences[i], isLast: i == sequences.Count - 1))
            {
                _neverOpened = PathOf(sequences[i]);
            }
        }

        // Only segment 1 has no predecessor. Any other segment is opened before its predecessor is recycled, so a
        // missing predecessor is damage.
        var isEmpty = _segments.Count == 0;
        if (isEmpty && (MustExist || (_neverOpened is not null && sequences[^1] != 1)))
        {
            throw Damaged(_directory, sequence: 0, block: 0, "this store has run before, but its log is gone");
        }
    }

    private bool TryOpen(ulong sequence, bool isLast)
    {
        var path = PathOf(sequence);
        var file = _files.Open(path, _mode);
        var isOpened = false;
        try
        {
            var reader = new SegmentReader(file, _owner);
            var state = reader.TryReadHeader(block: 0, out var header);
            if (state == HeaderState.OtherFormat)
            {
                throw Damaged(path, sequence, block: 0, "a newer version of this program wrote the segment");
            }

            if (state == HeaderState.OtherOwner)
            {
                throw Damaged(
                    path,
                    sequence,
                    block: 0,
                    "the segment belongs to another data directory than store.json: a copy has replaced one of them");
            }

            isOpened = state == HeaderState.Sound && header.Kind == HeaderKind.Segment
                && header.Segment == sequence && header.Block == 0;
            if (isOpened)
            {
                RequireWhole(reader, header, path);
                _segments.Add(new Segment(sequence, header.Batch, file, path));
            }
            else if (!isLast || HoldsAny(reader, sequence))
            {
                throw Damaged(path, sequence, block: 0, "the segment's header is bad");
            }

            return isOpened;
        }
        finally
        {
            if (!isOpened)
            {
                file.Dispose();
            }
        }
    }

    private void RequireWhole(SegmentReader reader, BlockHeader header, string path)
    {
        if (header.Records != reader.Blocks)
        {
            throw Damaged(path, header.Segment, block: 0, "the length of the file has changed");
        }

        if (header.Batch == 0 || (_segments.Count > 0 && header.Batch <= _segments[^1].FirstBatch))
        {
            throw Damaged(path, header.Segment, block: 0, "its first batch is not above that of the previous segment");
        }
    }

    private static bool HoldsAny(SegmentReader reader, ulong sequence)
    {
        for (var block = 0; block < reader.Blocks; block++)
        {
            if (reader.TryReadHeader(block, out var header) == HeaderState.Sound && header.Segment == sequence)
            {
                return true;
            }
        }

        return false;
    }

    private void ReadSegment(Segment segment, Segment? next)
    {
        var reader = new SegmentReader(segment.File, _owner);
        var batch = segment.FirstBatch;
        var block = 1;
        _lastBatchBlock = 0;
        while ((next is null || batch < next.FirstBatch) && TryReadBatch(reader, segment, batch, block, out var header))
        {
            _lastBatch = batch;
            _lastBatchBlock = block;
            block += header.Blocks;
            batch++;
        }

        _nextBlock = block;
        if (next is null)
        {
            _lastBatch = batch - 1;
            ClassifyTail(reader, segment, batch, block);
            return;
        }

        if (batch < next.FirstBatch)
        {
            throw Damage.OfBatch(
                reader, segment, batch, block, $"a later segment starts with batch {next.FirstBatch}");
        }

        _closedBlock = block;
        if (reader.TryReadHeader(segment.Sequence, block, out var mark) && mark.Kind == HeaderKind.Synced)
        {
            _markedBatch = Math.Max(_markedBatch, mark.Batch);
        }
    }

    private void ClassifyTail(SegmentReader reader, Segment segment, ulong batch, int block)
    {
        var tail = new LogTail
        {
            Segment = segment,
            Reader = reader,
            Batch = batch,
            Block = block,
            MarkedBatch = _markedBatch,
            NeverOpened = _neverOpened,
            // The state block of segment 1 is empty, so it can be written again. But every start makes it durable
            // before it returns, so it must exist if the store has run before.
            MayBegin = _segments.Count > 1 || (segment.FirstBatch == 1 && !MustExist),
        };
        if (tail.Classify() is { } warning)
        {
            _warnings.Add(warning);
        }
    }

    private bool TryReadBatch(SegmentReader reader, Segment segment, ulong batch, int block, out BlockHeader header)
    {
        var kind = batch == segment.FirstBatch ? HeaderKind.State : HeaderKind.Batch;
        if (!reader.TryReadHeader(segment.Sequence, block, out header) || header.Batch != batch || header.Kind != kind
            || !reader.TryReadBody(block, header, out var body))
        {
            return false;
        }

        if (_replay.Take(header, body) is { } problem)
        {
            throw Damage.At(segment.Path, segment.Sequence, OffsetOf(block), problem, Damage.GroupsOf(body));
        }

        return true;
    }

    private List<RecoveredGroup> BuildGroups()
    {
        var groups = new List<RecoveredGroup>();
        foreach (var group in _replay.Groups)
        {
            if (group.FindMissing() is > 0 and var missing)
            {
                throw new StorageDamagedException(
                    $"log damaged: entry {missing} of group {group.State.Id} is missing");
            }

            var recovered = group.Build(Gain);
            if (!group.State.IsBlank)
            {
                groups.Add(recovered);
            }
        }

        return groups;
    }

    private void Gain(EntryLocation location)
    {
        SegmentOf(location).AddLive(location);
        _largestEntryBytes = Math.Max(_largestEntryBytes, location.LengthBytes);
    }

    private Segment SegmentOf(EntryLocation location)
    {
        var position = location.Segment - _segments[0].Sequence;
        Invariant.Holds(position < (ulong)_segments.Count, position, (ulong)_segments.Count);
        return _segments[(int)position];
    }

    private static StorageDamagedException Damaged(string path, ulong sequence, int block, string what) =>
        Damage.At(path, sequence, OffsetOf(block), what, "all");

    private static long OffsetOf(int block) => (long)block * LogFormat.BlockBytes;

    private string PathOf(ulong sequence) => Path.Combine(_directory, LogFileNames.Segment(sequence));
}
