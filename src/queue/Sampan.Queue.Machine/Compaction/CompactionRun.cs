using System.Buffers;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Compaction;

/// <summary>
/// Plans the commands that compact one partition, while its replica runs. The caller proposes each command, and
/// continues only after a result that is not empty. One caller at a time.
/// </summary>
/// <remarks>
/// A pass reads as many keys above the clean offset as fit into its table, and then rewrites the files from the first
/// one on. It can end at any time without harm (I-103):
/// 1. A message is removed only for a later one with its key, or as an expired tombstone below the clean offset.
/// 2. The clean offset passes a tombstone only when the earlier messages of its key are gone.
/// 3. The last message of the partition stays, so that consumers reach the end offset.
/// 4. A tombstone after an unreadable batch gets no time. So it never expires, even if a later leader reads that batch.
/// </remarks>
internal sealed class CompactionRun(
    QueueMachine machine, PartitionId id, CompactionRules? rules, CompactionOptions options)
{
    // Kafka's flag for a batch whose base timestamp is about the retention of its tombstones.
    private const int TombstoneTimeFlag = 0x40;

    // A larger batch without changes gets a gap before it, instead of being encoded again with a lower base offset.
    private const int MovedBytesMax = 64 << 10;
    private const int ReadBytes = 256 << 10;

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private LatestOffsets? _latest;

    // The partition at the start of the pass. The table has the keys from the clean offset to the mapped one.
    private (long Start, long Clean, long End) _offsets;
    private long _mappedOffset;
    private bool _isOutdated;

    /// <summary>The first batch whose messages cannot be read. It stays, and so do the tombstones after it.</summary>
    public (long Offset, string Reason)? Unreadable { get; private set; }

    /// <summary>Whether the run has read all batches below the clean offset.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Whether there are commands to propose. It does not use the disk.</summary>
    public bool IsDue => Look(partition => partition.NewFile is not null || rules?.MustClose(partition, Now) == true
        || rules?.FindDueOffset(partition, Now) is not null);

    private DateTimeOffset Now => options.Time.GetUtcNow();

    /// <summary>
    /// Returns short steps, some with a command. Without rules, they only delete the file of an interrupted compaction.
    /// They throw what <see cref="QueueMachine.ReadBatches"/> throws, or an <see cref="InvalidDataException"/>.
    /// </summary>
    public IEnumerable<byte[]?> Run() => Plan().TakeWhile(_ => !_isOutdated);

    private static bool IsTombstone(in BatchMessage message) => message is { Key: not null, Value: null };

    private static bool IsWhole(ReadOnlyMemory<byte> batch) => RecordBatch.SizeBytes(batch.Span) == batch.Length;

    private IEnumerable<byte[]?> Plan()
    {
        var commands = new CompactionCommands(id, Look(partition => partition.Revision));
        if (Look(partition => partition.NewFile is not null))
        {
            yield return commands.Replace(cleanOffset: 0);
        }

        if (Look(partition => rules?.MustClose(partition, Now) == true))
        {
            yield return QueueCommands.Trim(new PartitionTrim(id, 0, ClosesFile: true));
        }

        if (Look(partition => rules?.FindDueOffset(partition, Now)) is not { } dueOffset)
        {
            yield break;
        }

        do
        {
            var files = Look(partition =>
            {
                _isOutdated |= partition.Revision != commands.Revision;
                _offsets = (partition.StartOffset, partition.CleanOffset, partition.MessagesEndOffset);
                return partition.Files.FindAll(file => file.Index is null);
            });
            foreach (var step in Map(dueOffset).Concat(Group(files ?? []).SelectMany(some => Compact(some, commands))))
            {
                yield return step;
            }

            yield return commands.Replace(_mappedOffset);
        }
        while (_mappedOffset < dueOffset);

        IsComplete = true;
    }

    private IEnumerable<byte[]?> Map(long dueOffset)
    {
        var start = Math.Max(_offsets.Start, _offsets.Clean);
        _latest?.Clear();
        var latest = _latest ??= new((int)Math.Clamp(dueOffset - start, 1, options.KeysMax), options.HashKey);
        _mappedOffset = dueOffset;
        foreach (var batch in Read(start, dueOffset))
        {
            foreach (var message in Open(batch) ?? [])
            {
                if (message.Offset >= start && message.Key is { } key && !latest.TryAdd(key.Span, message.Offset))
                {
                    _mappedOffset = message.Offset;
                    yield break;
                }
            }

            yield return null;
        }
    }

    // Small files are merged, so that their number does not grow. Across a jump, that would need empty batches.
    private IEnumerable<List<PartitionFile>> Group(List<PartitionFile> files)
    {
        var (group, sizeBytes) = (new List<PartitionFile>(), 0L);
        foreach (var file in files.TakeWhile(file => file.BaseOffset < _mappedOffset))
        {
            if (group.Count > 0 && (file.IsGap || file.BaseOffset - group[^1].EndOffset >= CompactedFile.OffsetsMax
                || sizeBytes + file.BatchBytes > Math.Min(options.Files.FileBytes, options.BatchBytesMax)
                || CompactionRules.AgeMs(group[0].FirstTimeTicks, file.LastTimeTicks) > rules?.RetentionMs))
            {
                yield return group;
                (group, sizeBytes) = ([], 0);
            }

            group.AddRange(file.IsGap ? [] : [file]);
            sizeBytes += file.BatchBytes;
        }

        if (group.Count > 0)
        {
            yield return group;
        }
    }

    private IEnumerable<byte[]?> Compact(List<PartitionFile> files, CompactionCommands commands)
    {
        var (start, end) = (files[0].BaseOffset, files[^1].EndOffset);
        var batches = Read(Math.Max(start, _offsets.Start), end);
        var isChanged = files.Count > 1 || HasExpired(files[0].TombstoneMs);
        foreach (var batch in batches.TakeWhile(_ => !isChanged))
        {
            var tombstoneMs = TombstoneMsOf(batch.Span);
            isChanged = Open(batch)?.Any(one => IsNewTombstone(one) || !Stays(one, HasExpired(tombstoneMs))) == true;
            yield return null;
        }

        var output = new CompactedFile(id, commands, options);
        foreach (var batch in isChanged ? batches : [])
        {
            if (!IsWhole(batch))
            {
                // The file stays as it is. The next command discards what was written of its successor.
                yield break;
            }

            foreach (var step in Filter(batch, output).Append<byte[]?>(null))
            {
                yield return step;
            }
        }

        foreach (var step in isChanged ? output.Finish(Math.Min(end, _mappedOffset), start, end) : [])
        {
            yield return step;
        }
    }

    private IEnumerable<byte[]> Filter(ReadOnlyMemory<byte> batch, CompactedFile output)
    {
        if (Open(batch) is not { } messages)
        {
            return output.Copy(batch);
        }

        var (flags, baseTimestamp) = (batch.Span[BatchParser.FlagsPosition], RecordBatch.BaseTimestamp(batch.Span));
        var hasExpired = HasExpired(TombstoneMsOf(batch.Span));
        var kept = messages.Where(message => Stays(message, hasExpired));
        var (count, sizeBytes, hasTombstone, hasNewTombstone) = (0, 0L, false, false);
        foreach (var message in kept)
        {
            (count, sizeBytes) = (count + 1, sizeBytes + message.SizeBytes);
            hasTombstone |= IsTombstone(message);
            hasNewTombstone |= IsNewTombstone(message);
        }

        if (hasNewTombstone)
        {
            var nowMs = Now.ToUnixTimeMilliseconds();
            output.AddTombstone(nowMs);
            return output.Add(kept, nowMs, flags | TombstoneTimeFlag);
        }

        // An expired tombstone that had to stay must not make one compaction after the other due.
        output.AddTombstone(hasTombstone && !hasExpired ? TombstoneMsOf(batch.Span) : long.MaxValue);
        var fits = sizeBytes > MovedBytesMax || output.ContinuesAt(RecordBatch.BaseOffset(batch.Span));
        return count == 0 ? []
            : count == RecordBatch.Count(batch.Span) && fits ? output.Copy(batch)
            : output.Add(kept, baseTimestamp, flags);
    }

    private bool Stays(in BatchMessage message, bool hasExpired)
    {
        var offset = message.Offset;
        var isObsoleteTombstone = hasExpired && IsTombstone(message) && offset < _offsets.Clean
            && offset < (Unreadable?.Offset ?? _offsets.End - 1);
        return offset >= _offsets.Start && !isObsoleteTombstone
            && (message.Key is not { } key || _latest?.HasLater(key.Span, offset) != true);
    }

    private bool IsNewTombstone(in BatchMessage message) => IsTombstone(message) && message.Offset >= _offsets.Clean
        && message.Offset < Math.Min(_mappedOffset, Unreadable?.Offset ?? long.MaxValue);

    private static long TombstoneMsOf(ReadOnlySpan<byte> batch) =>
        (batch[BatchParser.FlagsPosition] & TombstoneTimeFlag) == 0 ? long.MaxValue : RecordBatch.BaseTimestamp(batch);

    private bool HasExpired(long tombstoneMs) =>
        tombstoneMs < long.MaxValue && rules?.HasExpired(tombstoneMs, Now) == true;

    // Returns the messages for any number of enumerations; null if one of them cannot be read.
    private IEnumerable<BatchMessage>? Open(ReadOnlyMemory<byte> batch)
    {
        if (!IsWhole(batch))
        {
            return null;
        }

        try
        {
            var records = options.Expand(RecordBatch.Compression(batch.Span), batch[RecordBatch.HeaderBytes..]);
            _ = BatchParser.Read(batch, (_, _) => records).Count();
            return BatchParser.Read(batch, (_, _) => records);
        }
        catch (InvalidDataException damage)
        {
            MarkUnreadable(RecordBatch.BaseOffset(batch.Span), damage.Message);
            return null;
        }
    }

    private void MarkUnreadable(long offset, string reason) =>
        Unreadable = Unreadable?.Offset <= offset ? Unreadable : (offset, reason);

    // A batch is valid until the next one is returned. Of one that is too large, only the header is returned.
    private IEnumerable<ReadOnlyMemory<byte>> Read(long offset, long endOffset)
    {
        for (var cursor = default(ReadCursor); offset < endOffset && !_isOutdated;)
        {
            _buffer.ResetWrittenCount();
            var limitBytes = Math.Min(ReadBytes, options.BatchBytesMax);
            var read = machine.ReadBatches(id, offset, limitBytes, atLeastOne: false, ref cursor, _buffer);
            if (read.OmittedBytes > options.BatchBytesMax)
            {
                machine.ReadPart(id, offset, 0, RecordBatch.HeaderBytes, _buffer);
            }
            else if (read.OmittedBytes > 0)
            {
                read = machine.ReadBatches(id, offset, read.OmittedBytes, atLeastOne: true, ref cursor, _buffer);
            }

            // After a trim, or if the replica is closed, the new file would lack messages.
            var bytes = _buffer.WrittenMemory;
            (_isOutdated, offset) = (bytes.IsEmpty, read.NextOffset);
            var isHeader = !bytes.IsEmpty && read.LengthBytes == 0;
            if (isHeader)
            {
                MarkUnreadable(
                    RecordBatch.BaseOffset(bytes.Span),
                    $"the memory of this member allows a compaction of at most {options.BatchBytesMax >> 20} MiB");
                offset = Math.Max(offset + 1, BatchParser.EndOffset(bytes.Span));
            }

            foreach (var batch in isHeader ? [bytes] : BatchParser.Split(bytes))
            {
                yield return batch;
            }
        }
    }

    private T? Look<T>(Func<Partition, T> look)
    {
        lock (machine.State.Gate)
        {
            return machine.State.Partitions.TryGetValue(id, out var partition) ? look(partition) : default;
        }
    }
}
