using System.Buffers.Binary;
using System.Text;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The subscriptions and assignments that classic consumers exchange through the coordinator.</summary>
internal static class ClassicFormat
{
    /// <summary>Returns the partitions of an assignment, or null if it has another format.</summary>
    public static TopicPartitions[]? ReadAssignment(ReadOnlySpan<byte> bytes) =>
        bytes.IsEmpty ? [] : bytes.Length < 2 ? null : ReadPartitions(bytes[2..]);

    /// <summary>Returns the partitions that a consumer keeps while it joins, or null for another format.</summary>
    public static TopicPartitions[]? ReadOwned(ReadOnlySpan<byte> subscription)
    {
        var rest = subscription;
        var (version, topics) = (ReadNumber(ref rest, 2), ReadNumber(ref rest, 4));
        while (topics > 0 && ReadName(ref rest) is not null)
        {
            topics--;
        }

        var userBytes = ReadNumber(ref rest, 4);
        return topics != 0 ? null
            : version == 0 ? []
            : userBytes is { } length && length <= rest.Length ? ReadPartitions(rest[Math.Max(0, length)..])
            : null;
    }

    /// <summary>Encodes an assignment in version 0, which every client reads.</summary>
    public static byte[] WriteAssignment(AssignedTopic[] topics) => Write(Array.ConvertAll(topics, byte[] (topic) =>
        [.. BytesOf(topic.Topic), .. BytesOf(topic.Partitions.Length), .. topic.Partitions.SelectMany(BytesOf)]));

    /// <summary>Encodes a subscription in version 0.</summary>
    public static byte[] WriteSubscription(IEnumerable<string> topics) => Write([.. topics.Select(BytesOf)]);

    private static byte[] Write(byte[][] topics) =>
        [0, 0, .. BytesOf(topics.Length), .. topics.SelectMany(topic => topic), .. BytesOf(0)];

    private static byte[] BytesOf(string name) =>
        [.. BytesOf(Encoding.UTF8.GetByteCount(name)).AsSpan(2), .. Encoding.UTF8.GetBytes(name)];

    private static byte[] BytesOf(int number)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        return bytes;
    }

    private static TopicPartitions[]? ReadPartitions(ReadOnlySpan<byte> rest)
    {
        if (ReadNumber(ref rest, 4) is not (<= CatalogState.PartitionsMax and int count))
        {
            return null;
        }

        var topics = new List<TopicPartitions>();
        while (topics.Count < count)
        {
            if (ReadName(ref rest) is not { Length: <= Topic.NameLengthMax } name
                || ReadNumber(ref rest, 4) is not (>= 0 and int length) || length > rest.Length / 4)
            {
                return null;
            }

            var numbers = new int[length];
            for (var i = 0; i < length; i++)
            {
                numbers[i] = ReadNumber(ref rest, 4) ?? 0;
            }

            topics.Add(new(name, Array.FindAll(numbers, number => number is >= 0 and < CatalogState.PartitionsMax)));
        }

        return [.. topics];
    }

    private static string? ReadName(ref ReadOnlySpan<byte> rest)
    {
        if (ReadNumber(ref rest, 2) is not { } length || length > rest.Length)
        {
            return null;
        }

        var name = Encoding.UTF8.GetString(rest[..length]);
        rest = rest[length..];
        return name;
    }

    private static int? ReadNumber(ref ReadOnlySpan<byte> rest, int sizeBytes)
    {
        if (rest.Length < sizeBytes)
        {
            return null;
        }

        var field = rest;
        rest = rest[sizeBytes..];
        return sizeBytes == 2
            ? BinaryPrimitives.ReadUInt16BigEndian(field)
            : BinaryPrimitives.ReadInt32BigEndian(field);
    }
}
