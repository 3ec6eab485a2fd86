using Sampan.Queue.Machine.Format;

namespace Sampan.Queue.Machine.Uploads;

/// <summary>
/// Plans the commands that append a batch which is too large for one log entry. The caller proposes some commands of
/// <see cref="Plan"/> and passes their results to <see cref="Accept"/>, until there is a <see cref="Result"/>. Commands
/// can be lost, repeated and reordered. One caller at a time.
/// </summary>
internal sealed class BatchUpload(PartitionId partition, ReadOnlyMemory<byte> batch)
{
    private long _id;

    /// <summary>The size of a part, which is how much other writes wait for.</summary>
    public int PartBytes { get; init; } = 256 << 10;

    /// <summary>See <see cref="QueueCommandKind.Resume"/>.</summary>
    public bool Resumes { get; init; }

    /// <summary>The message that the batch copies. As with a delivery, a partition stores it once.</summary>
    public (PartitionId Partition, long Offset) Source { get; init; } = (default, -1);

    /// <summary>The bytes that the region is known to have.</summary>
    public int StoredBytes { get; private set; }

    /// <summary>The result of the append; null until the upload has ended.</summary>
    public PartitionResult? Result { get; private set; }

    /// <summary>Returns the commands that can be proposed now.</summary>
    public IEnumerable<byte[]> Plan()
    {
        if (_id == 0)
        {
            yield return Begin();
            yield break;
        }

        for (var position = StoredBytes; position < batch.Length; position += PartBytes)
        {
            yield return Part(position, batch.Span.Slice(position, Math.Min(PartBytes, batch.Length - position)));
        }
    }

    /// <summary>Takes the result of a command.</summary>
    public void Accept(ReadOnlySpan<byte> result)
    {
        var read = QueueCommands.ResultAt(result, 0);
        if (read.Outcome == QueueOutcome.Incomplete)
        {
            (_id, StoredBytes) = (read.Offset, Math.Max(StoredBytes, (int)read.StartOffset));
        }
        else if (Result is null or { Outcome: QueueOutcome.NoUpload })
        {
            // A repeated part finds no upload if the last part has overtaken it.
            Result = read;
        }
    }

    private byte[] Begin()
    {
        var command = new byte[1 + UploadHead.EncodedBytes];
        var writer = new FieldWriter(command);
        writer.Byte((byte)QueueCommandKind.BeginUpload);
        new UploadHead(partition, batch[..RecordBatch.HeaderBytes], Resumes, Source.Partition, Source.Offset)
            .Write(ref writer);
        return command;
    }

    private byte[] Part(int positionBytes, ReadOnlySpan<byte> bytes)
    {
        var command = GC.AllocateUninitializedArray<byte>(17 + bytes.Length);
        var writer = new FieldWriter(command);
        writer.Byte((byte)QueueCommandKind.AddPart);
        writer.Int64(_id);
        writer.Int32(positionBytes);
        writer.Int32(bytes.Length);
        writer.Raw(bytes);
        return command;
    }
}
