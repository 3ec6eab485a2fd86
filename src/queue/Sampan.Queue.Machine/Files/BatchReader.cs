using System.Buffers;
using System.Buffers.Binary;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Files;

/// <summary>
/// Reads batches on any thread, while commands are applied. A read finds and reserves its file under the lock of the
/// state, and uses the disk without it. It reads only bytes that the state names, and those never change.
/// </summary>
internal sealed class BatchReader
{
    private const int WindowBytes = 4096;

    private readonly QueueState _state;
    private readonly RegionFolder _folder;
    private bool _isClosed;

    /// <summary>Creates a reader of this state's files.</summary>
    public BatchReader(QueueState state, RegionFolder folder) => (_state, _folder) = (state, folder);

    /// <summary>Refuses further reads, before the files are closed or deleted.</summary>
    public void Close()
    {
        lock (_state.Gate)
        {
            _isClosed = true;
        }
    }

    /// <summary>See <see cref="QueueMachine.ReadBatches"/> and <see cref="QueueMachine.ReadPart"/>.</summary>
    public BatchRead Read(
        PartitionId id,
        long offset,
        int maxBytes,
        bool atLeastOne,
        ref ReadCursor cursor,
        IBufferWriter<byte> into,
        int? partFrom = null)
    {
        BatchRead read;
        FileView view;
        lock (_state.Gate)
        {
            var partition = _state.Partitions.GetValueOrDefault(id);
            var (start, end) = (partition?.StartOffset ?? 0, partition?.MessagesEndOffset ?? 0);
            var outcome = _isClosed ? QueueOutcome.Closed
                : partition is null && _state.DroppedTopics.Contains(id.Topic) ? QueueOutcome.TopicDropped
                : offset < start || offset > (partition?.NextOffset ?? 0) ? QueueOutcome.OffsetOutOfRange
                : QueueOutcome.Done;

            // After a jump, a consumer can be beyond the last message. It has then reached the end too.
            end = outcome == QueueOutcome.Done ? Math.Max(end, offset) : end;
            read = new BatchRead(outcome, 0, offset, start, end);
            if (outcome != QueueOutcome.Done || partition is null || offset == end
                || (maxBytes < RecordBatch.HeaderBytes && !atLeastOne))
            {
                return read;
            }

            var file = partition.Files[partition.Files.FindIndex(partition.FindFile(offset), static one => !one.IsGap)];
            Place? known = offset <= file.BaseOffset ? new Place(file.BaseOffset, 0)
                : cursor.Offset == offset && string.Equals(cursor.File, file.Name, StringComparison.Ordinal)
                    ? new Place(offset, cursor.PositionBytes)
                    : null;
            view = ViewOf(file, known, offset, long.MinValue);
        }

        try
        {
            var first = Seek(view, offset, long.MinValue) ?? throw Damaged(view, $"it lacks offset {offset}");
            first = view.IsCompacted ? SkipGaps(view, first) : first;
            if (partFrom is { } from)
            {
                return read with { LengthBytes = CopyPart(view, first, from, maxBytes, into) };
            }

            var next = Copy(view, first, maxBytes, atLeastOne, into, out var firstBytes);
            read = read with { OmittedBytes = next == first ? firstBytes : 0 };
            cursor = new ReadCursor(next.Offset, view.Entry.Name, next.PositionBytes);
            var lengthBytes = next.PositionBytes - first.PositionBytes;
            return read with { LengthBytes = lengthBytes, NextOffset = Math.Max(next.Offset, offset) };
        }
        catch (FileSystemException) when (IsClosed())
        {
            return read with { Outcome = QueueOutcome.Closed };
        }
        catch (StorageDamagedException) when (IsClosed())
        {
            return read with { Outcome = QueueOutcome.Closed };
        }
        finally
        {
            view.Entry.Dispose();
        }
    }

    /// <summary>See <see cref="QueueMachine.FindTimestamp"/>.</summary>
    public long FindTimestamp(PartitionId id, long timestamp, long fromOffset)
    {
        while (true)
        {
            FileView view;
            lock (_state.Gate)
            {
                if (_isClosed || !_state.Partitions.TryGetValue(id, out var partition))
                {
                    return -1;
                }

                fromOffset = Math.Max(fromOffset, partition.StartOffset);
                var files = partition.Files.Skip(partition.FindFile(fromOffset));
                if (files.FirstOrDefault(file => !file.IsGap && file.MaxTimestamp >= timestamp) is not { } found)
                {
                    return -1;
                }

                view = ViewOf(found, known: null, fromOffset, timestamp);
            }

            using (view.Entry)
            {
                if (Seek(view, fromOffset, timestamp) is { } place)
                {
                    return Math.Max(place.Offset, fromOffset);
                }
            }

            // The file's highest timestamp is that of a batch before the offset.
            fromOffset = view.EndOffset;
        }
    }

    private FileView ViewOf(PartitionFile file, Place? known, long offset, long timestamp)
    {
        var start = file.Upload > 0 ? new Place(file.BaseOffset, 0)
            : known ?? (file.Index is { } index ? PlaceOf(FileIndex.Find(index, offset, timestamp)) : null);
        return new FileView(
            _folder.Reserve(file.Name), file.BaseOffset, file.EndOffset, file.BatchBytes, file.LengthBytes)
        {
            Start = start,
            IsUpload = file.Upload > 0,
            IsAtStart = known is not null,
            IsCompacted = file.Revision > 0,
        };
    }

    private static Place PlaceOf(IndexEntry entry) => new(entry.Offset, entry.PositionBytes);

    // Returns the first batch that ends above the offset and has at least the timestamp.
    private Place? Seek(in FileView view, long offset, long timestamp) => view.IsAtStart
        ? view.Start
        : Scan(view, view.Start ?? PlaceOf(FileIndex.Find(ReadIndex(view), offset, timestamp)), offset, timestamp);

    private Place? Scan(in FileView view, Place place, long offset, long timestamp)
    {
        Span<byte> window = stackalloc byte[WindowBytes];
        scoped Span<byte> rest = default;
        while (place.PositionBytes < view.BatchBytes)
        {
            if (rest.Length < RecordBatch.HeaderBytes)
            {
                rest = window[..Math.Min(WindowBytes, view.BatchBytes - place.PositionBytes)];
                rest = rest[..ReadSome(view, place.PositionBytes, rest)];
            }

            var next = After(view, place, rest);
            if (next.Offset > offset && RecordBatch.MaxTimestamp(rest) >= timestamp)
            {
                return place;
            }

            rest = rest[Math.Min(next.PositionBytes - place.PositionBytes, rest.Length)..];
            place = next;
        }

        return null;
    }

    // Some clients fail on a response without a message. A compacted file always ends with one.
    private Place SkipGaps(in FileView view, Place place)
    {
        Span<byte> header = stackalloc byte[RecordBatch.HeaderBytes];
        while (true)
        {
            Fill(view, place.PositionBytes, header);
            if (RecordBatch.Count(header) != 0 || !RecordBatch.HasValidCrc(header))
            {
                return place;
            }

            place = After(view, place, header);
        }
    }

    private List<IndexEntry> ReadIndex(in FileView view)
    {
        var trailer = new byte[view.LengthBytes - view.BatchBytes];
        if (FileIndex.DecodeTrailer(trailer.AsSpan(0, ReadSome(view, view.BatchBytes, trailer))) is { } index)
        {
            return index;
        }

        // Without its index, the file is one long section.
        _ = Damaged(view, "its index is missing or has a wrong CRC");
        return [new IndexEntry(view.BaseOffset, 0, long.MaxValue)];
    }

    // Copies whole batches, and returns the place after them.
    private Place Copy(
        in FileView view, Place first, int maxBytes, bool atLeastOne, IBufferWriter<byte> into, out int firstBytes)
    {
        var length = Math.Min(Math.Max(maxBytes, RecordBatch.HeaderBytes), view.BatchBytes - first.PositionBytes);
        length = view.IsUpload && length < view.BatchBytes ? RecordBatch.HeaderBytes : length;
        var rest = into.GetSpan(length)[..length];
        rest = rest[..ReadSome(view, first.PositionBytes, rest)];
        firstBytes = After(view, first, rest).PositionBytes - first.PositionBytes;
        if (firstBytes > rest.Length && (atLeastOne || firstBytes <= length))
        {
            rest = into.GetSpan(firstBytes)[..firstBytes];
            Fill(view, first.PositionBytes, rest);
        }

        // The intact batches before a damaged one are returned. The next read begins with that batch, and reports it.
        var place = first;
        while (RecordBatch.IsStoredAt(rest, place.Offset, rest.Length))
        {
            var next = After(view, place, rest);
            var sizeBytes = next.PositionBytes - place.PositionBytes;
            if (!RecordBatch.HasValidCrc(rest[..sizeBytes]))
            {
                if (place != first)
                {
                    break;
                }

                throw Damaged(view, $"the batch at byte {place.PositionBytes} has a wrong CRC");
            }

            rest = rest[sizeBytes..];
            place = next;
        }

        into.Advance(place.PositionBytes - first.PositionBytes);
        return place;
    }

    private int CopyPart(in FileView view, Place batch, int fromBytes, int maxBytes, IBufferWriter<byte> into)
    {
        Span<byte> header = stackalloc byte[RecordBatch.HeaderBytes];
        Fill(view, batch.PositionBytes, header);
        var sizeBytes = After(view, batch, header).PositionBytes - batch.PositionBytes;
        fromBytes = Math.Clamp(fromBytes, 0, sizeBytes);
        var length = Math.Min(sizeBytes - fromBytes, maxBytes);
        Fill(view, batch.PositionBytes + fromBytes, into.GetSpan(length)[..length]);
        into.Advance(length);
        return length;
    }

    // Checks the fields of a header that its CRC does not cover, and returns the place of the next batch.
    private Place After(in FileView view, Place place, ReadOnlySpan<byte> header)
    {
        if (!RecordBatch.IsStoredAt(header, place.Offset, view.BatchBytes - place.PositionBytes))
        {
            throw Damaged(view, $"the batch at byte {place.PositionBytes} has a wrong header");
        }

        return new Place(
            place.Offset + RecordBatch.OffsetCount(header), place.PositionBytes + (int)RecordBatch.SizeBytes(header));
    }

    private void Fill(in FileView view, int positionBytes, Span<byte> into)
    {
        if (ReadSome(view, positionBytes, into) != into.Length)
        {
            throw Damaged(view, "it is too short");
        }
    }

    private int ReadSome(in FileView view, int positionBytes, Span<byte> into)
    {
        try
        {
            var length = view.Entry.Find()?.Read(positionBytes, into) ?? throw Damaged(view, "it is missing");
            if (view.IsUpload && positionBytes == 0 && length >= sizeof(long))
            {
                BinaryPrimitives.WriteInt64BigEndian(into, unchecked(RecordBatch.BaseOffset(into) + view.BaseOffset));
            }

            return length;
        }
        catch (FileSystemException thrown) when (thrown.Failure == FileFailure.Device && !IsClosed())
        {
            _folder.ReportFailure(thrown);
            throw;
        }
    }

    // The files of a closed region may be gone, which is not damage.
    private StorageDamagedException Damaged(in FileView view, string problem) => IsClosed()
        ? new StorageDamagedException("the queue region was closed during the read")
        : _folder.ReportDamage(view.Entry.Name, problem);

    private bool IsClosed()
    {
        lock (_state.Gate)
        {
            return _isClosed;
        }
    }

    private readonly record struct Place(long Offset, int PositionBytes);

    // A reserved file, as it was when the read began. Start is null if the search needs the index of a closed file.
    private readonly record struct FileView(
        FileCache.Entry Entry, long BaseOffset, long EndOffset, int BatchBytes, int LengthBytes)
    {
        public Place? Start { get; init; }

        public bool IsAtStart { get; init; }

        public bool IsUpload { get; init; }

        public bool IsCompacted { get; init; }
    }
}
