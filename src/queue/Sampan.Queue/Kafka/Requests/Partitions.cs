using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>The steps that all requests for partitions share.</summary>
internal static class Partitions
{
    /// <summary>Reads an array of topics, each with an array of partitions.</summary>
    public static List<RequestedTopic<T>> Read<T>(KafkaReader request, Func<T> read)
        where T : RequestedPartition =>
        request.ReadStructs(() => new RequestedTopic<T>(request.ReadString(), request.ReadStructs(read)));

    /// <summary>Writes an array of topics. The action writes the fields of a partition after its number.</summary>
    public static void Write<T>(KafkaWriter response, List<RequestedTopic<T>> topics, Action<T> write)
        where T : RequestedPartition => response.WriteStructs(topics, topic =>
        {
            response.WriteString(topic.Name);
            response.WriteStructs(topic.Partitions, partition =>
            {
                response.WriteInt32(partition.Number);
                write(partition);
            });
        });

    /// <summary>
    /// Returns the partitions that exist, that the caller may use and that this member leads. The others get an error.
    /// </summary>
    public static async ValueTask<List<T>> FindLedAsync<T>(
        QueueStore store, List<RequestedTopic<T>> topics, Func<string, bool> mayUse, CancellationToken cancellation)
        where T : RequestedPartition
    {
        var (view, ifUnknown) = (CatalogView.Empty, KafkaError.UnknownTopicOrPartition);
        try
        {
            await store.EnsureAsync(cancellation).ConfigureAwait(false);
            view = store.Catalog.View;
            if (topics.Exists(topic => view.FindTopic(topic.Name) is not { } known
                || topic.Partitions.Exists(partition => partition.Number >= known.Partitions)))
            {
                view = await store.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false);
            }
        }
        catch (RaftException)
        {
            ifUnknown = KafkaError.NotLeaderOrFollower;
        }

        var led = new List<T>();
        foreach (var (name, partitions) in topics)
        {
            var (isAllowed, topic) = (mayUse(name), view.FindTopic(name));
            foreach (var partition in partitions)
            {
                partition.Topic = partition.Number >= 0 && partition.Number < topic?.Partitions ? topic : null;
                partition.Error = !isAllowed ? KafkaError.TopicAuthorizationFailed
                    : partition.Topic is null ? ifUnknown
                    : !store.Leads(partition.Region) ? KafkaError.NotLeaderOrFollower
                    : KafkaError.None;
                if (partition.Error == KafkaError.None)
                {
                    led.Add(partition);
                }
            }
        }

        return led;
    }

    /// <summary>
    /// Waits until this member has applied all that was acknowledged for these partitions. A partition for which that
    /// fails gets an error.
    /// </summary>
    public static Task CatchUpAsync(
        QueueStore store, IEnumerable<RequestedPartition> partitions, CancellationToken cancellation) =>
        Task.WhenAll(partitions.GroupBy(partition => partition.Region).Select(async region =>
        {
            var error = KafkaError.None;
            try
            {
                await store.ReadLatestAsync(region.Key, cancellation).ConfigureAwait(false);
            }
            catch (RaftException)
            {
                error = KafkaError.NotLeaderOrFollower;
            }

            foreach (var partition in region)
            {
                partition.Error = error;
            }
        }));

    /// <summary>Lets unused partitions begin above the offsets of an earlier topic with their name.</summary>
    public static async Task BeginAsync(
        QueueStore store, IEnumerable<RequestedPartition> partitions, CancellationToken cancellation)
    {
        foreach (var partition in partitions)
        {
            try
            {
                if (partition is { Error: KafkaError.None, Topic: { } topic })
                {
                    await store.Skips.BeginAsync(topic, partition.Number, cancellation).ConfigureAwait(false);
                }
            }
            catch (RaftException)
            {
                partition.Error = KafkaError.NotLeaderOrFollower;
            }
        }
    }

    /// <summary>Returns the error for a proposal that failed. Clients retry all except one for the size.</summary>
    public static KafkaError ErrorOf(RaftException failure) => failure switch
    {
        { Outcome: RequestOutcome.Unknown } => KafkaError.RequestTimedOut,
        { Code: RaftErrorCode.Busy } => KafkaError.NotEnoughReplicas,
        { Code: RaftErrorCode.NoSpace } => KafkaError.KafkaStorageError,
        { Code: RaftErrorCode.TooLarge } => KafkaError.MessageTooLarge,
        _ => KafkaError.NotLeaderOrFollower,
    };

    /// <summary>Returns the error for the outcome of a command or a read.</summary>
    public static KafkaError ErrorOf(QueueOutcome outcome) => outcome switch
    {
        QueueOutcome.Done or QueueOutcome.Duplicate => KafkaError.None,
        QueueOutcome.OutOfOrderSequence => KafkaError.OutOfOrderSequenceNumber,
        QueueOutcome.OldEpoch => KafkaError.InvalidProducerEpoch,
        QueueOutcome.TopicDropped => KafkaError.UnknownTopicOrPartition,
        QueueOutcome.OffsetOutOfRange => KafkaError.OffsetOutOfRange,
        QueueOutcome.NoUpload => KafkaError.NotEnoughReplicas,
        QueueOutcome.Invalid => KafkaError.InvalidRecord,
        _ => KafkaError.NotLeaderOrFollower,
    };
}
