using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Queue.Machine;

namespace Sampan.Simulation.Messages;

/// <summary>Builds the batches of simulated producers. They claim to be compressed, so any content is valid.</summary>
internal static class SimulatedBatch
{
    /// <summary>Returns a batch with random content. A negative producer is not idempotent.</summary>
    public static byte[] Draw(Prng prng, long producer, short epoch, int sequence)
    {
        var count = prng.NextBetween(1, 4);
        var batch = new byte[RecordBatch.HeaderBytes + 8 + prng.NextBelow(prng.Chance(1, 4) ? 600 : 100)];
        var span = batch.AsSpan();
        BinaryPrimitives.WriteInt32BigEndian(span[8..], batch.Length - 12);
        (batch[16], batch[22]) = (2, 1);
        BinaryPrimitives.WriteInt32BigEndian(span[23..], count - 1);
        BinaryPrimitives.WriteInt64BigEndian(span[35..], prng.NextBelow(1000));
        BinaryPrimitives.WriteInt64BigEndian(span[43..], producer);
        BinaryPrimitives.WriteInt16BigEndian(span[51..], epoch);
        BinaryPrimitives.WriteInt32BigEndian(span[53..], sequence);
        BinaryPrimitives.WriteInt32BigEndian(span[57..], count);
        var content = prng.Next();
        for (var i = RecordBatch.HeaderBytes; i < batch.Length; i++)
        {
            batch[i] = (byte)((content >> (i % 8 * 8)) + (ulong)(i / 8));
        }

        BinaryPrimitives.WriteUInt32BigEndian(span[17..], Crc32C.Of(span[RecordBatch.CheckedFromBytes..]));
        return batch;
    }
}
