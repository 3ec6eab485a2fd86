using System.Buffers.Binary;
using System.Text;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>A way of assigning partitions that a consumer supports, such as <c>range</c>.</summary>
/// <param name="Name">The name.</param>
/// <param name="Metadata">What the consumer tells the member that assigns, such as its topics.</param>
internal sealed record ConsumerProtocol(string Name, byte[] Metadata)
{
    /// <summary>The protocol type of consumers. Other types, such as Kafka Connect's, have other metadata.</summary>
    public const string ConsumerType = "consumer";

    /// <summary>Returns the topics in the metadata of a consumer, or null if it has another format.</summary>
    public SortedSet<string>? FindTopics()
    {
        // Every version of the format begins with the version, the number of topics, and their names.
        if (Metadata.Length < 6)
        {
            return null;
        }

        var topics = new SortedSet<string>(StringComparer.Ordinal);
        var rest = Metadata.AsSpan(6);
        for (var count = BinaryPrimitives.ReadUInt32BigEndian(Metadata.AsSpan(2)); count > 0; count--)
        {
            if (!BinaryPrimitives.TryReadUInt16BigEndian(rest, out var length) || length > rest.Length - 2)
            {
                return null;
            }

            topics.Add(Encoding.UTF8.GetString(rest.Slice(2, length)));
            rest = rest[(2 + length)..];
        }

        return topics;
    }
}
