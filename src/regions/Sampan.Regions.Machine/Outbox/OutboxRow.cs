using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Placement.Rules;
using Sampan.Regions.Machine.Writes;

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

    /// <summary>The key.</summary>
    public byte[] Key => OutboxKeys.Of((ulong)Position);

    /// <summary>Encodes the format (1), the time (8) and the message. Partitions (4 each) are appended later.</summary>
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
        while (reader.HasMore && !reader.IsDamaged)
        {
            partition = reader.Count(int.MaxValue);
        }

        // After a position from the future, a partition would take later messages for duplicates.
        return OutboxKeys.PositionOf(key) is { } position && (ulong)position <= revision
            && format == Format && reader.IsComplete && message is not null
                ? new(position, revision, timeTicks, message, partition)
                : null;
    }

    /// <summary>Returns the operation that stores the partition of the row, unless the row has changed.</summary>
    public WriteOperation Choose(int partition)
    {
        var number = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(number, partition);
        return WriteOperation.Append(Key, number).IfRevision(Revision);
    }
}
