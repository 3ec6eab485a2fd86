using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Log;

/// <summary>
/// Reads entries on any thread, and copies live entries of the oldest segment to the newest one on the writer's thread.
/// </summary>
internal sealed partial class SegmentedLog
{
    private const int ReadBytesMax = 1024 * 1024;

    // The number of bytes that are copied in one step, and that are appended between two steps.
    private long ForwardStepBytes => Math.Min(ForwardBytes, BatchBytesMax);

    private bool IsForwardDue
    {
        get
        {
            // The log may use twice the space of its live entries. Below that, copying them would free too little.
            var live = 0L;
            foreach (var segment in _segments)
            {
                live += segment.LiveBytes;
            }

            return _segments.Length > SegmentsKept && live * 2 < (long)_segments.Length * _options.SegmentBytes;
        }
    }

    // The append that causes the copying is already durable, so copying must not fail because the disk is full. It also
    // must not use the reserve of preallocated segments.
    private bool HasSpaceToCopy => _preallocated.Count >= (_preallocated.IsFull ? LogOptions.PreallocatedMin : 1)
        || _nextBlock + LogFormat.Blocks(LogFormat.HeaderBytes + _options.BatchBytesMax) < _segments[^1].Blocks;

    /// <inheritdoc/>
    public int Read(GroupId group, IndexRange range, long bytesMax, List<Entry> into)
    {
        ThrowIfFailed();
        if (!_table.Indexes.TryGetValue(group, out var index))
        {
            return 0;
        }

        var count = 0;
        var bytes = 0L;
        var next = range.FirstIndex;
        while (next < range.EndIndex && (count == 0 || bytes < bytesMax))
        {
            var view = index.View;
            var end = Math.Min(range.EndIndex, view.EndIndex);
            if (next < view.FirstIndex || next >= end)
            {
                break;
            }

            var run = RunAt(view, new IndexRange(next, end), count == 0 ? bytesMax : bytesMax - bytes, count == 0);
            if (run.IsEmpty)
            {
                break;
            }

            // A segment that cannot be held was retired after the view was read. The next view contains the new
            // locations.
            if (TryHold(view[next]) is { } segment)
            {
                bytes += ReadRun(segment, view, group, run, into);
                count += (int)run.Count;
                next = run.EndIndex;
            }
        }

        return count;
    }

    /// <inheritdoc cref="ILogSpace.CountBytes"/>
    public long CountBytes(GroupId group, IndexRange range)
    {
        if (!_table.Indexes.TryGetValue(group, out var index))
        {
            return 0;
        }

        var view = index.View;
        var end = Math.Min(range.EndIndex, view.EndIndex);
        var bytes = 0L;
        for (var next = Math.Max(range.FirstIndex, view.FirstIndex); next < end; next++)
        {
            bytes += view[next].LengthBytes;
        }

        return bytes;
    }

    /// <summary>Returns a range of entries that are adjacent in one segment, within the limits.</summary>
    private static IndexRange RunAt(IndexView view, IndexRange wanted, long bytesMax, bool needsOne)
    {
        var first = view[wanted.FirstIndex];
        var bytes = 0L;
        var end = wanted.FirstIndex;
        var previous = first;
        while (end < wanted.EndIndex)
        {
            var location = view[end];
            var isAdjacent = end == wanted.FirstIndex
                || (location.Segment == first.Segment && location.Offset == previous.EndOffset
                    && location.EndOffset - first.Offset <= ReadBytesMax);
            bytes += location.LengthBytes - LogFormat.EntryHeaderBytes + Entry.HeaderBytes;
            if (!isAdjacent || (bytes > bytesMax && !(needsOne && end == wanted.FirstIndex)))
            {
                break;
            }

            previous = location;
            end++;
        }

        return new IndexRange(wanted.FirstIndex, end);
    }

    private Segment? TryHold(EntryLocation location)
    {
        var segments = Volatile.Read(ref _segments);
        var isThere = location.Segment >= segments[0].Sequence;
        var segment = isThere ? SegmentOf(segments, location) : null;
        return segment is not null && segment.TryHold() ? segment : null;
    }

    private static long ReadRun(Segment segment, IndexView view, GroupId group, IndexRange run, List<Entry> into)
    {
        try
        {
            var first = view[run.FirstIndex];
            var last = view[run.EndIndex - 1];
            var bytes = new byte[last.Offset + last.LengthBytes - first.Offset];
            var read = segment.File.Read(first.Offset, bytes);
            var total = 0L;
            for (var index = run.FirstIndex; index < run.EndIndex; index++)
            {
                var location = view[index];
                var start = (int)(location.Offset - first.Offset);
                var source = bytes.AsMemory(start, Math.Clamp(read - start, 0, location.LengthBytes));
                var entry = segment.Decode(location, group, index, source);
                into.Add(entry);
                total += entry.SizeBytes;
            }

            return total;
        }
        finally
        {
            segment.Release();
        }
    }

    /// <summary>
    /// Calls <see cref="Forward"/>, and ignores a full disk. The append before it is durable, so its caller must not
    /// get a <see cref="StorageFullException"/>, after which it would append the same batch again.
    /// </summary>
    private void MaybeForward()
    {
        try
        {
            Forward();
        }
        catch (StorageFullException)
        {
            // The collected entries were not written. The next step starts again at the first entry of the segment.
            _forwarding = 0;
        }
    }

    /// <summary>
    /// Copies live entries of the oldest segment to the newest one, so that the oldest one can be recycled. Writes one
    /// batch of limited size and checks a limited number of entries. Each step follows after the same number of
    /// appended bytes, so copying neither falls behind nor delays appends for long.
    /// </summary>
    private void Forward()
    {
        var oldest = _segments[0];
        if (_forwarding != oldest.Sequence)
        {
            _forwarding = oldest.Sequence;
            _forwardGroup = default;
            _forwardIndex = 0;
        }

        CollectForward(oldest);
        if (_forwarded.Count > 0)
        {
            EnsureSpace();
            var start = WriteBatch(HeaderKind.Batch, _batch);
            Relocate(oldest, start + LogFormat.HeaderBytes);
        }

        Retire();
    }

    /// <summary>
    /// Copies entries of the oldest segment into the batch, and stores the position for the next step.
    /// </summary>
    private void CollectForward(Segment oldest)
    {
        _batch.Clear();
        _forwarded.Clear();
        var looks = 0;
        for (var i = _table.FirstFrom(_forwardGroup); i < _table.Groups.Count; i++)
        {
            var group = _table.Groups[i];
            var view = group.Index.View;
            var index = group.Id == _forwardGroup ? Math.Max(_forwardIndex, view.FirstIndex) : view.FirstIndex;
            for (; index < view.EndIndex; index++)
            {
                var location = view[index];
                var isHere = location.Segment == oldest.Sequence;
                var isFull = isHere && _batch.Records > 0
                    && _batch.BodyBytes + location.LengthBytes > ForwardStepBytes;
                if (isFull || ++looks > ForwardLooksMax)
                {
                    _forwardGroup = group.Id;
                    _forwardIndex = index;
                    return;
                }

                if (isHere)
                {
                    CopyForward(oldest, group.Id, index, location);
                    _forwarded.Add(new ForwardedEntry(group, index, location));
                }
            }
        }

        _forwardGroup = new GroupId(ulong.MaxValue);
        _forwardIndex = ulong.MaxValue;
    }

    /// <summary>Called when the batch is durable. Changes the index of each group once.</summary>
    private void Relocate(Segment oldest, long offset)
    {
        var segment = _segments[^1];
        var entries = System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_forwarded);
        _moved.Clear();
        for (var i = 0; i < entries.Length; i++)
        {
            var (group, index, from) = entries[i];
            var to = new EntryLocation((uint)segment.Sequence, (uint)offset, from.LengthBytes);
            oldest.RemoveLive(from);
            segment.AddLive(to);
            _moved.Add(new MovedEntry(index, to));
            offset = to.EndOffset;
            if (i + 1 == entries.Length || entries[i + 1].Group != group)
            {
                group.Index.Relocate(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_moved));
                _moved.Clear();
            }
        }
    }

    private void CopyForward(Segment oldest, GroupId group, ulong index, EntryLocation location)
    {
        var record = _batch.BeginCopied(location.LengthBytes);
        var read = oldest.File.Read(location.Offset, record);
        var isSound = LogRecord.TryRead(record[..read], out var copied) && copied.IsEntry
            && copied.LengthBytes == location.LengthBytes
            && copied.Group == group && copied.EntryId.Index == index;
        if (!isSound)
        {
            throw Damage.At(oldest.Path, oldest.Sequence, location.Offset, $"entry {index} is bad", group.ToString());
        }

        _batch.EndCopied(location.LengthBytes);
    }

    private readonly record struct ForwardedEntry(GroupState Group, ulong Index, EntryLocation From);
}
