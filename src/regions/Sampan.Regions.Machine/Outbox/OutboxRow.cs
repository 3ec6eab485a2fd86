using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Placement.Rules;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Outbox;

/// <summary>The key in which a message waits, after its write has committed.</summary>
/// <param name="Position">Rises with each message.</param>
/// <param name="Revision">The revision of the key.</param>
/// <param name="TimeTicks">The time of the commit.</param>
/// <param name="Message">The message.</param>
/// <param name="Partition">The partition that a relay has chosen; null if none has.</param>
internal readonly record struct OutboxRow(
    long Position, ulong Revision, long TimeTicks, OutboxMessage Message, int? Partition)
{
    private const byte Format = 1;

    // The ID of a topic is stored as two numbers with this bit, which no partition has. Each has 30 bits of the ID.
    private const int HalfBits = 30;
    private const int HalfMark = 1 << HalfBits;

    /// <summary>The ID of the topic for which <see cref="Partition"/> was chosen; null if it is not stored.</summary>
    public long? TopicId { get; init; }

    /// <summary>The size of the value from which it was decoded.</summary>
    public int SizeBytes { get; init; }

    /// <summary>The key.</summary>
    public byte[] Key => OutboxKeys.Of((ulong)Position);

    /// <summary>Encodes the format (1), the time (8) and the message. Choices are appended later.</summary>
    public static byte[] Encode(long timeTicks, ReadOnlySpan<byte> message)
    {
        var writer = new ByteWriter(1 + sizeof(long) + sizeof(int) + message.Length);
        writer.Byte(Format);
        writer.UInt64((ulong)timeTicks);
        writer.Bytes(message);
        return writer.Finish();
    }

    /// <summary>Decodes one of the <see cref="OutboxKeys"/>; null if no write has stored it as a row.</summary>
    public static OutboxRow? TryDecode(ReadOnlySpan<byte> key, ulong revision, ReadOnlyMemory<byte> value)
    {
        var reader = new ByteReader(value);
        var format = reader.Byte();
        var timeTicks = reader.Natural();
        var message = OutboxMessage.TryDecode(reader.Bytes());
        int? partition = null;
        var (high, low) = (0, 0);
        while (reader.HasMore && !reader.IsDamaged)
        {
            high = low;
            low = partition.GetValueOrDefault();
            partition = reader.Count(int.MaxValue);
        }

        var hasTopic = high >= HalfMark && low >= HalfMark;
        long? topicId = hasTopic ? ((long)(high - HalfMark) << HalfBits) + (low - HalfMark) : null;

        // After a position from the future, a partition would take later messages for duplicates.
        return OutboxKeys.PositionOf(key) is { } position && (ulong)position <= revision
            && format == Format && reader.IsComplete && message is not null
                ? new(position, revision, timeTicks, message, partition) { TopicId = topicId, SizeBytes = value.Length }
                : null;
    }

    /// <summary>Encodes the choice of a partition, which is appended to the row.</summary>
    /// <remarks>The partition comes last, so a relay that reads only the last number finds it.</remarks>
    public static byte[] EncodeChoice(long topicId, int partition)
    {
        Invariant.Holds(topicId >> (2 * HalfBits) == 0);
        var numbers = new byte[3 * sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(numbers, HalfMark + (int)(topicId >> HalfBits));
        BinaryPrimitives.WriteInt32LittleEndian(numbers.AsSpan(sizeof(int)), HalfMark + (int)(topicId % HalfMark));
        BinaryPrimitives.WriteInt32LittleEndian(numbers.AsSpan(2 * sizeof(int)), partition);
        return numbers;
    }

    /// <summary>Returns the operation that stores the topic's ID and a partition, unless the row has changed.</summary>
    public WriteOperation Choose(int partition) =>
        WriteOperation.Append(Key, EncodeChoice(TopicId.GetValueOrDefault(), partition)).IfRevision(Revision);
}
