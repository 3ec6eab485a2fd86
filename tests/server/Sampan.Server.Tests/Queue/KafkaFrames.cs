using System.Buffers.Binary;
using System.Globalization;
using Sampan.Base;
using Sampan.Queue.Kafka;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Records;

namespace Sampan.Server.Tests.Queue;

/// <summary>Builds requests of Kafka's protocol field by field, also those that no client would send.</summary>
internal static class KafkaFrames
{
    /// <summary>Returns a batch with one message that has a key, a header and a value of this size.</summary>
    public static byte[] Batch(int valueBytes = 3) =>
        BatchWriter.Write([new(0, 1000, new byte[] { 7 }, new byte[valueBytes], 1, new byte[] { 2, 104, 1 })], 1000);

    /// <summary>Returns a batch of an idempotent producer.</summary>
    public static byte[] BatchOf(long producer, int sequence, short epoch = 0)
    {
        var batch = Batch();
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(43), producer);
        BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(51), epoch);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(53), sequence);
        Seal(batch);
        return batch;
    }

    /// <summary>Corrects the length and the CRC in the header of a batch.</summary>
    public static void Seal(byte[] batch)
    {
        if (batch.Length >= RecordBatch.HeaderBytes)
        {
            BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(8), batch.Length - 12);
            BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Of(batch.AsSpan(21)));
        }
    }

    /// <summary>
    /// Returns a request without its size. The text has the API key, the version and the fields, separated by spaces.
    /// <c>b1</c>, <c>h1</c>, <c>i1</c> and <c>l1</c> are numbers of 1, 2, 4 and 8 bytes. <c>'text</c> is a string,
    /// <c>null</c> a missing one, <c>#2</c> the length of an array, and <c>*</c> stands for the bytes. A period ends a
    /// structure in the versions with tagged fields.
    /// </summary>
    public static byte[] Request(string text, byte[]? bytes = null)
    {
        var fields = text.Split(' ');
        var (header, body) = (new KafkaWriter(isFlexible: false), new KafkaWriter(fields[^1] is "."));
        header.WriteInt16(short.Parse(fields[0], CultureInfo.InvariantCulture));
        header.WriteInt16(short.Parse(fields[1], CultureInfo.InvariantCulture));
        header.WriteInt32(77);
        header.WriteString("t");
        body.WriteTags();
        foreach (var field in fields[2..])
        {
            _ = int.TryParse(field[1..], CultureInfo.InvariantCulture, out var number);
            Action write = field[0] switch
            {
                'b' => () => body.WriteInt8((sbyte)number),
                'h' => () => body.WriteInt16((short)number),
                'i' => () => body.WriteInt32(number),
                'l' => () => body.WriteInt64(long.Parse(field[1..], CultureInfo.InvariantCulture)),
                '#' => () => body.WriteLength(number),
                '\'' => () => body.WriteString(field[1..]),
                'n' => () => body.WriteString(null),
                '*' => () => body.WriteBytes(bytes ?? Batch()),
                '.' => body.WriteTags,
                _ => throw new ArgumentException($"The field {field} is unknown.", nameof(text)),
            };
            write();
        }

        return [.. BytesOf(header), .. BytesOf(body)];
    }

    /// <summary>Returns all that was written.</summary>
    public static byte[] BytesOf(KafkaWriter writer)
    {
        using var all = new MemoryStream();
        writer.GetParts().ToList().ForEach(part => all.Write(part.Span));
        return all.ToArray();
    }

    /// <summary>A caller with all rights, whose login always succeeds.</summary>
    internal sealed class Root : IKafkaCaller
    {
        public string User => "root";

        public Task WaitForUsersAsync(CancellationToken cancellation) => Task.CompletedTask;

        public KafkaRights? FindRights() => KafkaRights.All;

        public Task<bool> LogInAsync(string name, string password, CancellationToken cancellation) =>
            Task.FromResult(true);
    }
}
