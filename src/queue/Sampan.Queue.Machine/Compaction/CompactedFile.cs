using System.Buffers;
using Sampan.Base;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Compaction;

/// <summary>Builds the new file of a compaction, and turns its bytes into commands.</summary>
/// <remarks>
/// No CRC covers the offset of a batch, so each batch begins where the one before it ends, as in all files. Each ends
/// with a message, because some clients continue after the last message, and would get the same batch forever.
/// </remarks>
internal sealed class CompactedFile(PartitionId partition, CompactionCommands commands, CompactionOptions options)
{
    /// <summary>The most offsets of one batch.</summary>
    public const int OffsetsMax = 1_000_000_000;

    private const int RecordBytesMax = 1_000_000;

    private readonly ArrayBufferWriter<byte> _part = new(), _records = new(), _record = new();
    private PartitionFile? _file;
    private long _messageCount;
    private long _tombstoneMs = long.MaxValue;
    private bool _hasBegun;

    /// <summary>Whether a batch with this offset needs no gap before it.</summary>
    public bool ContinuesAt(long offset) => _file is null || _file.EndOffset == offset;

    /// <summary>Records when the retention of a tombstone in the file began.</summary>
    public void AddTombstone(long timeMs) => _tombstoneMs = Math.Min(_tombstoneMs, timeMs);

    /// <summary>Adds a batch without a change.</summary>
    public IEnumerable<byte[]> Copy(ReadOnlyMemory<byte> batch)
    {
        var offset = RecordBatch.BaseOffset(batch.Span);
        var file = _file ??= new PartitionFile(partition, offset, timeTicks: 0);
        _messageCount += RecordBatch.Count(batch.Span);
        while (file.EndOffset <= offset)
        {
            var next = batch;
            if (file.LengthBytes > 0 && file.EndOffset < offset)
            {
                var gap = RecordBatch.CreateGap((int)Math.Min(offset - file.EndOffset, OffsetsMax));
                RecordBatch.Place(gap, file.EndOffset);
                next = gap;
            }

            var crc = Crc32C.Append(file.Crc, next.Span);
            file.Add(next.Span, RecordBatch.BaseOffset(next.Span), 0, crc, options.Files.IndexIntervalBytes);
            foreach (var command in Write(next, isLast: false))
            {
                yield return command;
            }
        }
    }

    /// <summary>Adds messages in new batches with these flags, which include the compression.</summary>
    public IEnumerable<byte[]> Add(IEnumerable<BatchMessage> messages, long baseTimestamp, int flags) =>
        Encode(messages, baseTimestamp, flags).SelectMany(batch => Copy(batch));

    /// <summary>Returns the remaining commands. The last one replaces the files of a range.</summary>
    public IEnumerable<byte[]> Finish(long cleanOffset, long startOffset, long endOffset)
    {
        FileSummary? summary = null;
        if (_file is { Index: { } index } file)
        {
            var trailer = FileIndex.EncodeTrailer(index);
            file.Close(trailer);
            summary = new(file.EndOffset, _messageCount, file.MaxTimestamp, _tombstoneMs, file.BatchBytes, file.Crc);
            foreach (var command in Write(trailer, isLast: true))
            {
                yield return command;
            }
        }

        yield return commands.Replace(cleanOffset, startOffset, endOffset, summary);
    }

    // This library may compress worse than the producer's, so the size of a batch is limited before the compression.
    private IEnumerable<byte[]> Encode(IEnumerable<BatchMessage> messages, long baseTimestamp, int flags)
    {
        using var rest = messages.GetEnumerator();
        for (var hasMore = rest.MoveNext(); hasMore;)
        {
            var first = rest.Current.Offset;
            var start = _file is { } file && first - file.EndOffset < OffsetsMax ? file.EndOffset : first;
            var (count, end, maxTimestamp) = (0, start, long.MinValue);
            _records.ResetWrittenCount();
            do
            {
                var message = rest.Current;
                var record = BatchWriter.Encode(message, message.Offset - start, baseTimestamp, _record);
                _records.GetSpan(record.Length + RecordFields.NumberBytesMax);
                RecordFields.Write(_records, record);
                (count, end, maxTimestamp) = (count + 1, message.Offset + 1, Math.Max(maxTimestamp, message.Timestamp));
                hasMore = rest.MoveNext();
            }
            while (hasMore && _records.WrittenCount + rest.Current.SizeBytes <= RecordBytesMax
                && rest.Current.Offset - start < OffsetsMax);

            var packed = options.Compress(flags & 7, _records.WrittenMemory);
            var (bytes, used) =
                packed.Length < _records.WrittenCount ? (packed, flags) : (_records.WrittenMemory, flags & ~7);
            var batch = BatchWriter.Wrap(bytes.Span, count, (int)(end - start), (baseTimestamp, maxTimestamp), used);
            RecordBatch.Place(batch, start);
            yield return batch.Length <= RecordBatch.LargeBytesMax
                ? batch
                : throw new InvalidDataException($"the message at offset {first} does not fit into a new batch");
        }
    }

    private IEnumerable<byte[]> Write(ReadOnlyMemory<byte> bytes, bool isLast)
    {
        while (!bytes.IsEmpty)
        {
            var length = Math.Min(bytes.Length, options.PartBytes - _part.WrittenCount);
            _part.Write(bytes.Span[..length]);
            bytes = bytes[length..];
            if (isLast || _part.WrittenCount == options.PartBytes)
            {
                yield return commands.Rewrite(_hasBegun ? null : _file?.BaseOffset, _part.WrittenSpan);
                _hasBegun = true;
                _part.ResetWrittenCount();
            }
        }
    }
}
