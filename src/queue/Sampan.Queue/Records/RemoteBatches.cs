using System.Buffers;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Records;

namespace Sampan.Queue.Records;

/// <summary>Reads batches through the queries of a region, whose answers have about 1 MiB at most.</summary>
internal static class RemoteBatches
{
    /// <summary>
    /// Returns the answer to <see cref="QueueQueries.Batches"/>, and joins a large batch from its parts. It returns no
    /// batch if that one is damaged, or was deleted or compacted meanwhile.
    /// </summary>
    public static async Task<(BatchRead Read, ReadOnlyMemory<byte> Batches)> ReadAsync(
        Func<byte[], Task<ReadOnlyMemory<byte>>> ask, PartitionId partition, long offset, int maxBytes)
    {
        var answer = await ask(QueueQueries.Batches(partition, offset, maxBytes)).ConfigureAwait(false);
        var read = QueueQueries.ParseBatches(answer, out var batches);
        if (read.Outcome != QueueOutcome.Done || !batches.IsEmpty || offset == read.EndOffset)
        {
            return (read, batches);
        }

        var part = await ask(QueueQueries.Part(partition, offset, 0)).ConfigureAwait(false);
        var claimed = part.Length < RecordBatch.HeaderBytes ? 0 : RecordBatch.SizeBytes(part.Span);
        var size = (int)Math.Clamp(claimed, RecordBatch.HeaderBytes, RecordBatch.LargeBytesMax);
        var batch = new ArrayBufferWriter<byte>(size);
        for (batch.Write(part.Span); !part.IsEmpty && batch.WrittenCount < size; batch.Write(part.Span))
        {
            part = await ask(QueueQueries.Part(partition, offset, batch.WrittenCount)).ConfigureAwait(false);
        }

        var whole = batch.WrittenMemory;
        return whole.Length == size && RecordBatch.HasValidCrc(whole.Span)
            ? (read with { LengthBytes = size, NextOffset = BatchParser.EndOffset(whole.Span) }, whole)
            : (read with { NextOffset = offset }, default);
    }
}
