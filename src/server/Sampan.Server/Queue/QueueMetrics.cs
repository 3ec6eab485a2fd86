using Sampan.Grpc;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Queries;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;

namespace Sampan.Server.Queue;

/// <summary>
/// The metrics of topics and consumer groups. A member counts only the partitions that it leads, so it sends no
/// request to another member, and the sum of all members is the cluster's. Any thread.
/// </summary>
internal sealed class QueueMetrics(QueueStore queue, StoreKafka? kafka = null)
{
    // The catalog allows 100,000 offsets, and the console reads the metrics every two seconds.
    private const int SeriesMax = 1000;

    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(1);

    /// <summary>Writes the metrics; nothing before the first use of the queue.</summary>
    public async Task WriteAsync(MetricsText text, CancellationToken cancellation)
    {
        if (queue.Catalog.Status is not { } catalog)
        {
            return;
        }

        text.Gauge(
            "sampan_queue_catalog_has_leader",
            "0 while the catalog of topics and consumer groups has no known leader.",
            catalog.Leader == ReplicaId.None || catalog.Failure is not null ? 0 : 1);
        var limits = QueueLimits.Get(queue, kafka);
        AddLimits("sampan_queue_limit_used", "Use of a limit that all Kafka clients share.", limit => limit.Used);
        AddLimits("sampan_queue_limit_max", "A limit that all Kafka clients share.", limit => limit.Max);

        // The ends are read after the offsets, so no lag is too low.
        var groups = await ReadGroupsAsync(cancellation).ConfigureAwait(false);
        var view = queue.Catalog.View;
        var led = queue.Machines.Machines.Where(machine => queue.Leads(machine.Group))
            .SelectMany(machine => machine.GetPartitions()).ToLookup(status => status.Partition.Topic);
        var topics = view.Topics
            .Select(topic => (
                Labels: new[] { ("topic", topic.Name) },
                Bytes: led[topic.Id].Sum(status => status.SizeBytes),
                Messages: led[topic.Id].Sum(status => status.CountFrom(0))))
            .OrderByDescending(topic => topic.Bytes).Take(SeriesMax).ToArray();
        var lags = FindLags(groups, view, led).OrderByDescending(one => one.Lag).Take(SeriesMax).ToArray();
        Add("topic_bytes", "Size of the topic", topics.Select(one => (one.Labels, (double)one.Bytes)));
        Add("topic_messages", "Messages of the topic", topics.Select(one => (one.Labels, (double)one.Messages)));
        Add("consumer_lag", "Messages after the committed offsets", lags.Select(one => (one.Labels, one.Lag)));
        Add("consumer_offset", "Sum of the committed offsets", lags.Select(one => (one.Labels, one.Offset)));

        void AddLimits(string name, string help, Func<LimitUse, long> valueOf)
        {
            text.Family(name, help, "gauge");
            foreach (var limit in limits)
            {
                text.Sample(name, valueOf(limit), ("limit", limit.Name));
            }
        }

        void Add(string name, string help, IEnumerable<((string, string)[] Labels, double Value)> samples)
        {
            text.Family($"sampan_queue_{name}", $"{help}, in the partitions that this member leads.", "gauge");
            foreach (var (labels, value) in samples)
            {
                text.Sample($"sampan_queue_{name}", value, labels);
            }
        }
    }

    private static IEnumerable<((string, string)[] Labels, double Lag, double Offset)> FindLags(
        ConsumerGroupSummary[] groups, CatalogView view, ILookup<long, PartitionStatus> led)
    {
        foreach (var (group, read) in groups.SelectMany(group => group.Topics, (group, read) => (group.Name, read)))
        {
            if (view.FindTopic(read.Topic) is { } topic)
            {
                var offsets = read.Offsets.ToDictionary(offset => offset.Partition, offset => offset.Offset);
                var partitions = led[topic.Id].Where(status => status.Partition.Number < topic.Partitions)
                    .Select(status => (Status: status, Offset: offsets.GetValueOrDefault(status.Partition.Number)))
                    .ToArray();

                // Clients can commit any number, and offsets are large after a jump.
                yield return (
                    [("group", group), ("topic", topic.Name)],
                    partitions.Sum(one => one.Status.CountFrom(one.Offset)),
                    partitions.Sum(one => (double)Math.Clamp(one.Offset, 0, one.Status.EndOffset)));
            }
        }
    }

    private async Task<ConsumerGroupSummary[]> ReadGroupsAsync(CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(_timeLimit, queue.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return await queue.Catalog.ReadAsync(new ListConsumerGroups().Read, ReadConsistency.Local, either.Token)
                .ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is RaftException or OperationCanceledException)
        {
            // The other metrics are needed most when the catalog does not answer.
            return [];
        }
    }
}
