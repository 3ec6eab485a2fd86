using System.Globalization;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Records;

namespace Sampan.Queue.Delays;

/// <summary>The result of checking a batch for the delayed topic. One wrong message refuses the batch.</summary>
/// <param name="Error">The answer to the producer if the batch is refused.</param>
/// <param name="Reason">Why it is refused.</param>
/// <param name="Batch">
/// The batch to append. It has the time of this member, because the producer's clock could make a message early.
/// </param>
internal readonly record struct DelayAdmission(KafkaError Error, string? Reason, ReadOnlyMemory<byte> Batch = default)
{
    /// <summary>Checks a batch that has passed the checks of every topic.</summary>
    public static async ValueTask<DelayAdmission> CheckAsync(
        QueueStore store, KafkaRights rights, ReadOnlyMemory<byte> sent, CancellationToken cancellation)
    {
        var batch = BatchWriter.WithAppendTime(sent.Span, store.Time.GetUtcNow().ToUnixTimeMilliseconds());
        try
        {
            // This member may not know yet of a new topic, a new partition or a higher limit.
            return Check(batch, rights, store.Catalog.View) is { Error: not KafkaError.InvalidRecord } result
                ? result
                : Check(batch, rights, await store.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false));
        }
        catch (InvalidDataException damage)
        {
            return new(KafkaError.InvalidRecord, damage.Message);
        }
        catch (RaftException failure)
        {
            return new(KafkaError.NotEnoughReplicas, failure.Message);
        }
    }

    /// <summary>Returns why a message cannot be delivered to its topic, for the producer; null if it can.</summary>
    public static string? FindProblem(BatchMessage message, Topic topic)
    {
        var limit = Math.Min(DelayedTopic.MessageBytesMax, topic.BatchBytesMax - RecordBatch.HeaderBytes);
        return message switch
        {
            _ when DelayedTopic.Is(topic.Name) => $"the header 'topic' cannot be {DelayedTopic.Name}",
            _ when DelayedTopic.FindDueTime(message) is null || DelayedTopic.HasShortTime(message)
                || DelayedTopic.HasWrongDelay(message) =>
                "a delayed message needs either the header 'delay' (such as 500ms, 30s, 10m, 1h30m or 7d) or the "
                + "header 'at' (such as 2030-01-31T08:00:00Z, or Unix milliseconds), at most 10 years ahead",
            _ when DelayedTopic.FindPartition(message, topic.Partitions) is null => string.Create(
                CultureInfo.InvariantCulture,
                $"the header 'partition' must be 0 to {topic.Partitions - 1} for the topic {topic.Name}"),
            _ when message.SizeBytes > limit => string.Create(
                CultureInfo.InvariantCulture,
                $"a delayed message for {topic.Name} has {message.SizeBytes} bytes without compression; "
                + $"the limit is {limit}"),
            _ => null,
        };
    }

    private static DelayAdmission Check(byte[] batch, KafkaRights rights, CatalogView view)
    {
        string? permitted = null;
        foreach (var message in BatchMessageReader.Read(batch))
        {
            if (message.FindText(DelayedTopic.TopicHeader) is not { } name || Topic.FindNameProblem(name) is not null)
            {
                return new(KafkaError.InvalidRecord, "a delayed message needs a valid name in the header 'topic'");
            }

            if (!string.Equals(name, permitted, StringComparison.Ordinal) && !rights.MaySend(name))
            {
                return new(KafkaError.TopicAuthorizationFailed, $"the user may not send to the topic {name}");
            }

            permitted = name;
            var problem = view.FindTopic(name) is { } topic
                ? FindProblem(message, topic)
                : $"the topic {name} of a delayed message does not exist: create it first";
            if (problem is not null)
            {
                return new(KafkaError.InvalidRecord, problem);
            }
        }

        return new(KafkaError.None, null, batch);
    }
}
