using Sampan.Queue.Consumers;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka.Connections;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>The requests that a member answers, with their versions.</summary>
internal static class KafkaRequests
{
    /// <summary>Creates the handlers.</summary>
    /// <param name="store">The queue of this member.</param>
    /// <param name="responsesBytesMax">The size of the batches in all responses that are not sent yet.</param>
    /// <param name="report">Gets the reason of a failure that clients do not get.</param>
    public static IReadOnlyList<KafkaApi> Create(QueueStore store, long responsesBytesMax, Action<string> report)
    {
        var large = new ByteBudget(responsesBytesMax / 2);
        var (produce, offsets) = (new ProduceRequest(store), new OffsetRequests(store, large));
        var (topics, configs) = (new TopicRequests(store), new ConfigRequests(store));
        var metadata = new MetadataRequest(store, report);
        var heartbeats = new HeartbeatHandlers(store);
        return
        [
            // Earlier releases of librdkafka compress nothing unless Produce begins with version 0.
            new(0, 0, 9, 9, produce.AnswerAsync),
            new(1, 4, 12, 12, new FetchRequest(store, new(responsesBytesMax), large).AnswerAsync),
            new(2, 1, 7, 6, offsets.ListAsync),
            new(3, 0, 12, 9, metadata.AnswerAsync),
            new(19, 0, 7, 5, topics.CreateAsync),
            new(20, 0, 6, 4, topics.DeleteAsync),
            new(21, 0, 2, 2, offsets.DeleteAsync),
            new(22, 0, 4, 2, produce.InitProducerAsync),
            new(23, 0, 4, 4, new EpochRequest(store).AnswerAsync),
            new(29, 0, 3, 2, AclRequest.AnswerAsync),
            new(32, 0, 4, 4, configs.DescribeAsync),
            new(33, 0, 2, 2, configs.ReplaceAsync),
            new(35, 0, 2, 2, offsets.DescribeFoldersAsync),
            new(37, 0, 3, 2, topics.AddPartitionsAsync),
            new(44, 0, 1, 1, configs.ChangeAsync),
            new(46, 0, 0, 0, MetadataRequest.ListReassignmentsAsync),
            new(60, 0, 0, 0, metadata.DescribeClusterAsync),
            new(68, 0, 1, 0, heartbeats.HeartbeatAsync),
            new(69, 0, 1, 0, heartbeats.DescribeAsync),
            .. ConsumerApis.Create(store.Consumers, store.Options.InitialRebalanceDelay),
        ];
    }
}
