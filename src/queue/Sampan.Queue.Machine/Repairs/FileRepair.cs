using Sampan.Base;
using Sampan.Queue.Machine.Files;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Repairs;

/// <summary>
/// One attempt to repair a file in place, while its replica runs. A file has the same bytes on all replicas, so each
/// batch can come from another source. One caller at a time.
/// </summary>
/// <remarks>
/// A repair never harms an intact batch (I-102):
/// 1. It writes only bytes that a CRC has confirmed, so a concurrent read or a crash finds no new damage.
/// 2. It writes only below the length that the state had at its start, and commands write only above that length.
/// 3. The file counts as repaired only when it has the CRC of the state, and is durable.
/// </remarks>
internal sealed class FileRepair(
    FileUpkeep upkeep, RegionFolder folder, ExpectedFile file, int sources, int indexIntervalBytes)
{
    // The intact batches so far. They determine the index at the end of a closed file.
    private readonly PartitionFile _intact = new(file.Partition, file.BaseOffset, timeTicks: 0);
    private (long Offset, int PositionBytes) _next = (FirstStoredOffset(file), 0);
    private int _source;

    /// <summary>The answer to the last request; empty if the source has no copy, or has not answered.</summary>
    public byte[] Answer { get; set; } = [];

    /// <summary>Whether the whole file is intact and durable.</summary>
    public bool IsRepaired { get; private set; }

    /// <summary>The offset of the first batch of which no source had an intact copy; usually null.</summary>
    public long? LostOffset { get; private set; }

    /// <summary>
    /// Returns the steps, which wait for the disk. After a step with a request, the caller sets <see cref="Answer"/>.
    /// </summary>
    public IEnumerable<CopyRequest?> Run()
    {
        using var steps = RepairBatches().Concat(Finish()).GetEnumerator();
        while (upkeep.TryStep(file.Name, steps.MoveNext))
        {
            yield return steps.Current;
        }
    }

    private static long FirstStoredOffset(ExpectedFile file) =>
        PartitionFile.ParseUpload(file.Name) is null ? file.BaseOffset : 0;

    private IEnumerable<CopyRequest?> RepairBatches()
    {
        while (_next.PositionBytes < file.BatchBytes)
        {
            yield return null;
            var position = _next.PositionBytes;
            var own = folder.ReadBatches(file.Name, position);
            var after = FindEnd(own);
            if (after?.PositionBytes - position is { } sizeBytes && sizeBytes > own.Length)
            {
                own = new byte[sizeBytes];
                Array.Resize(ref own, folder.ReadByName(file.Name, position, own));
            }

            var intactBytes = TakeIntact(own);
            for (var asked = 0; intactBytes == 0 && asked < sources; asked++)
            {
                foreach (var request in AskForBatch(position))
                {
                    yield return request;
                }

                after ??= FindEnd(Answer);
                intactBytes = TakeIntact(Answer);
                Write(position, Answer.AsMemory(0, intactBytes));

                // A source that has helped is asked first the next time, so a silent one delays the repair only once.
                _source = intactBytes > 0 ? _source : (_source + 1) % sources;
            }

            if (intactBytes == 0)
            {
                // Later batches can still be repaired if some copy shows where the lost batch ends.
                LostOffset ??= _next.Offset - FirstStoredOffset(file) + file.BaseOffset;
                _next = after ?? (file.EndOffset, file.BatchBytes);
            }
        }
    }

    // A large batch needs several answers, which are joined to one.
    private IEnumerable<CopyRequest> AskForBatch(int positionBytes)
    {
        yield return new CopyRequest(_source, positionBytes);
        if (FindEnd(Answer)?.PositionBytes - positionBytes is not { } sizeBytes || sizeBytes <= Answer.Length)
        {
            yield break;
        }

        var batch = new MemoryStream(sizeBytes);
        batch.Write(Answer);
        while (Answer.Length > 0 && batch.Length < sizeBytes)
        {
            yield return new CopyRequest(_source, positionBytes + (int)batch.Length);
            batch.Write(Answer, 0, Math.Min(Answer.Length, sizeBytes - (int)batch.Length));
        }

        Answer = batch.GetBuffer();
    }

    private IEnumerable<CopyRequest?> Finish()
    {
        var trailer = file.LengthBytes > file.BatchBytes ? FileIndex.EncodeTrailer(_intact.Index ?? []) : [];
        var isRight = LostOffset is null && Crc32C.Append(_intact.Crc, trailer) == file.Crc;
        if (isRight)
        {
            Write(file.BatchBytes, trailer);
        }

        // Valid batches can belong to another file. Only the CRC of a whole copy shows which batches are right.
        for (var source = 0; !isRight && LostOffset is null && source < sources; source++)
        {
            var copy = new MemoryStream(file.LengthBytes);
            do
            {
                yield return new CopyRequest(source, (int)copy.Length);
                copy.Write(Answer, 0, Math.Min(Answer.Length, file.LengthBytes - (int)copy.Length));
            }
            while (Answer.Length > 0 && copy.Length < file.LengthBytes);

            isRight = Crc32C.Of(copy.GetBuffer()) == file.Crc;
            Write(0, isRight ? copy.GetBuffer() : []);
        }

        folder.Change(() => isRight &= folder.TrySync(file.Name));
        folder.Change(folder.SyncNames);
        IsRepaired = isRight;
        if (isRight)
        {
            folder.Damaged.Remove(file.Name);
        }
    }

    // Passes the intact batches at the start of these bytes, and returns their size.
    private int TakeIntact(ReadOnlySpan<byte> bytes)
    {
        var rest = bytes;
        while (FindEnd(rest) is { } end && end.PositionBytes - _next.PositionBytes is var sizeBytes
            && sizeBytes <= rest.Length && RecordBatch.HasValidCrc(rest[..sizeBytes]))
        {
            var batch = rest[..sizeBytes];
            _intact.Add(batch, _next.Offset, timeTicks: 0, Crc32C.Append(_intact.Crc, batch), indexIntervalBytes);
            rest = rest[sizeBytes..];
            _next = end;
        }

        return bytes.Length - rest.Length;
    }

    private (long Offset, int PositionBytes)? FindEnd(ReadOnlySpan<byte> header) =>
        RecordBatch.IsStoredAt(header, _next.Offset, file.BatchBytes - _next.PositionBytes)
            ? (_next.Offset + RecordBatch.OffsetCount(header), _next.PositionBytes + (int)RecordBatch.SizeBytes(header))
            : null;

    private void Write(int positionBytes, ReadOnlyMemory<byte> bytes)
    {
        if (!bytes.IsEmpty)
        {
            folder.Change(() => folder.Write(file.Name, positionBytes, bytes.Span));
        }
    }
}
