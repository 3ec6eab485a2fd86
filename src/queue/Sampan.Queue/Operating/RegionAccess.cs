using Sampan.Queue.Catalog;
using Sampan.Queue.Kafka.Requests;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Records;

namespace Sampan.Queue.Operating;

/// <summary>
/// Reaches the queue regions for one task of an administrator, from the CLI or for the page. Failures are
/// <see cref="MultiRaft.Abstractions.RaftException"/>s and <see cref="CommandException"/>s.
/// </summary>
internal abstract class RegionAccess
{
    /// <summary>Sends one of <see cref="QueueQueries"/> to a region.</summary>
    public abstract Task<ReadOnlyMemory<byte>> QueryAsync(ulong region, byte[] query);

    /// <summary>Sends one of <see cref="QueueCommands"/> that can be repeated to a region.</summary>
    public abstract Task<ReadOnlyMemory<byte>> ProposeAsync(ulong region, byte[] command);

    /// <summary>Reads all partitions of a topic, by their numbers.</summary>
    public async Task<PartitionStatus[]> ReadStatusesAsync(Topic topic)
    {
        var answers = await Task.WhenAll(
            topic.Regions.Distinct().Select(region => QueryAsync(region, QueueQueries.Partitions(topic.Id))))
            .ConfigureAwait(false);
        var used = answers.SelectMany(answer => QueueQueries.ParsePartitions(answer.Span))
            .ToLookup(status => status.Partition.Number);
        return [.. topic.Regions.Select((_, number) => used[number].FirstOrDefault())];
    }

    /// <summary>
    /// Reads whole batches from an offset below the end, and the offset that follows them. There are none if the
    /// messages were deleted meanwhile.
    /// </summary>
    public async Task<(long Next, ReadOnlyMemory<byte> Batches)> ReadBatchesAsync(Topic topic, int number, long offset)
    {
        var (id, region) = (new PartitionId(topic.Id, number), topic.Regions[number]);
        var (read, batches) = await RemoteBatches
            .ReadAsync(query => QueryAsync(region, query), id, offset, QueueQueries.BatchBytesMax / 4)
            .ConfigureAwait(false);
        return Math.Max(read.NextOffset, read.StartOffset) is var next && next > offset
            ? (next, batches)
            : throw new CommandException($"Partition {number} of {topic.Name} has changed meanwhile, or is damaged");
    }

    /// <summary>Finds the first message that is not before a time. Returns the end offset if there is none.</summary>
    public async Task<long> FindOffsetAsync(Topic topic, int number, PartitionStatus status, DateTimeOffset time)
    {
        var timestamp = Math.Max(0, time.ToUnixTimeMilliseconds());
        for (var from = status.StartOffset; from < status.EndOffset;)
        {
            var query = QueueQueries.Timestamp(status.Partition, timestamp, from);
            var answer = await QueryAsync(topic.Regions[number], query).ConfigureAwait(false);
            var start = QueueQueries.ParseOffset(answer.Span);
            if (start < 0)
            {
                break;
            }

            (from, var batches) = await ReadBatchesAsync(topic, number, start).ConfigureAwait(false);
            foreach (var batch in BatchParser.Split(batches))
            {
                if (OffsetRequests.FindInBatch(batch, timestamp, start) is { } message)
                {
                    return message.Offset;
                }
            }
        }

        return status.EndOffset;
    }

    /// <summary>Returns the age of the first message from an offset on; null if none can be read.</summary>
    public async Task<TimeSpan?> FindAgeAsync(Topic topic, PartitionStatus status, long offset, DateTimeOffset now)
    {
        try
        {
            var first = await new MessageSearch(this, topic).FindFirstAsync(status, offset).ConfigureAwait(false);
            return first?.Time is { } time ? now - (time < now ? time : now) : null;
        }
        catch (CommandException)
        {
            return null;
        }
        catch (MultiRaft.Abstractions.RaftException)
        {
            // The offsets of a group are needed most when its next batch is damaged.
            return null;
        }
    }
}
