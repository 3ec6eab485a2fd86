using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Catalog.Queries;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Operating;

/// <summary>
/// Decides whether a topic may get more partitions. Most keys then get another partition, where their next messages
/// would overtake those that a handler has not handled yet.
/// </summary>
internal static class PartitionGrowth
{
    /// <summary>Reads the facts for <see cref="FindObstacle"/> on a member.</summary>
    public static async Task<string?> FindObstacleAsync(QueueStore queue, Topic topic, CancellationToken cancellation)
    {
        var handlers = await queue.Catalog.ReadAsync(
            state => HandlerGroups.ListRegistered(topic.Name, state.Topics.Keys)
                .SelectMany(group => new ListConsumerGroups(group).Read(state)).ToList(),
            ReadConsistency.Linearizable,
            cancellation).ConfigureAwait(false);
        if (handlers.Count == 0)
        {
            return null;
        }

        var regions = await Task.WhenAll(
            topic.Regions.Distinct().Select(region => queue.ReadStatusesAsync(new GroupId(region), cancellation)))
            .ConfigureAwait(false);
        return FindObstacle(topic, handlers, [.. regions.SelectMany(partitions => partitions)]);
    }

    /// <summary>Returns why the partitions must stay; null if they may grow.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="handlers">The groups of its <see cref="HandlerGroups"/>.</param>
    /// <param name="partitions">Its partitions, which were read after the groups. Others are ignored.</param>
    public static string? FindObstacle(
        Topic topic, IEnumerable<ConsumerGroupSummary> handlers, IReadOnlyList<PartitionStatus> partitions)
    {
        foreach (var handler in handlers)
        {
            // A held message keeps the committed offset before it. Without an offset, a handler begins at the start.
            var committed = handler.Topics.Where(one => string.Equals(one.Topic, topic.Name, StringComparison.Ordinal))
                .SelectMany(one => one.Offsets).ToDictionary(one => one.Partition, one => one.Offset);
            var lag = partitions.Where(status => status.Partition.Topic == topic.Id)
                .Sum(status => status.CountFrom(committed.GetValueOrDefault(status.Partition.Number)));
            if (lag > 0)
            {
                return $"the handlers of {handler.Name} have not handled all messages of {topic.Name}, and later "
                    + "messages of a key would overtake them in a new partition. Stop the senders, wait until "
                    + $"`sampan consumers lag {handler.Name}` shows no lag, and try again. If the order does not "
                    + "matter, run `sampan topics set` with --force";
            }
        }

        return null;
    }
}
