using System.Buffers.Binary;

namespace Sampan.Queue.Machine.Records;

/// <summary>Chooses partitions as Java's client does, and librdkafka with <c>partitioner=murmur2_random</c>.</summary>
internal static class KeyPartitions
{
    private const uint Seed = 0x9747B28C;
    private const uint Factor = 0x5BD1E995;

    /// <summary>Returns the partition of a message's key. Without a key, its offset decides.</summary>
    public static int Of(BatchMessage message, int partitions) =>
        (int)((message.Key is { } key ? Murmur2(key.Span) & int.MaxValue : message.Offset) % partitions);

    private static uint Murmur2(ReadOnlySpan<byte> rest)
    {
        unchecked
        {
            var hash = Seed ^ (uint)rest.Length;
            for (; rest.Length >= 4; rest = rest[4..])
            {
                var word = BinaryPrimitives.ReadUInt32LittleEndian(rest) * Factor;
                hash = (hash * Factor) ^ ((word ^ (word >> 24)) * Factor);
            }

            for (var i = 0; i < rest.Length; i++)
            {
                hash ^= (uint)rest[i] << (8 * i);
            }

            hash *= rest.IsEmpty ? 1 : Factor;
            hash = (hash ^ (hash >> 13)) * Factor;
            return hash ^ (hash >> 15);
        }
    }
}
