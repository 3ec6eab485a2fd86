using Confluent.Kafka;
using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Handlers;

/// <summary>What the cluster stores for one topic and one consumer group.</summary>
internal sealed class Broker(World world)
{
    public const string Topic = "orders", Group = "shop", RetryTopic = "orders.shop.retry";

    public IReadOnlyDictionary<TopicPartition, List<Message<byte[]?, byte[]?>>> Logs { get; } =
        new TopicPartition[] { new(Topic, 0), new(Topic, 1), new(RetryTopic, 0) }
            .ToDictionary(partition => partition, _ => new List<Message<byte[]?, byte[]?>>());

    public Dictionary<TopicPartition, long> Committed { get; } = [];

    /// <summary>The locks of handovers, with their holders.</summary>
    public List<(TopicPartition Partition, Service Holder)> Locks { get; } = [];

    public Dictionary<TopicPartition, string> Records { get; } = [];

    /// <summary>The IDs for which an administrator runs <c>sampan consumers skip</c>.</summary>
    public HashSet<string> Skipped { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether the records of held keys can be neither read nor written.</summary>
    public bool RefusesRecords { get; set; }

    /// <summary>What sending a retry or a dead letter throws.</summary>
    public Exception? SendFailure { get; set; }

    public void Append(TopicPartition partition, Message<byte[]?, byte[]?> message)
    {
        message.Timestamp = new Timestamp(world.Now);
        Logs[partition].Add(message);
    }
}
