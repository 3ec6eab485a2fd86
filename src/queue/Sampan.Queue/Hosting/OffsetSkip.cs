using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Hosting;

/// <summary>Plans how a queue region continues after it has lost messages.</summary>
internal static class OffsetSkip
{
    /// <summary>Returns the command, after a linearizable read of the catalog.</summary>
    /// <param name="queue">The queue of the member with the replica that continues.</param>
    /// <param name="region">The region.</param>
    /// <param name="isEmpty">Whether no replica was left.</param>
    /// <param name="cancellation">Cancels the read.</param>
    public static async Task<byte[]> PlanAsync(
        QueueStore queue, GroupId region, bool isEmpty, CancellationToken cancellation)
    {
        var view = queue.Catalog.Status is null
            ? CatalogView.Empty
            : await queue.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false);

        // The replica may not know the partitions whose first batch was lost. The targets of delayed messages refuse
        // the offsets of a due stage that they have seen before.
        var partitions = new List<PartitionId>();
        foreach (var topic in view.Topics)
        {
            var here = PartitionsOf(topic, region).ToArray();
            partitions.AddRange(here);
            partitions.AddRange(
                DelayedTopic.Is(topic.Name) ? here.Select(id => DelayedTopic.StageOf(id, DelayedTopic.DueStage)) : []);
        }

        // After a recovery, the region has no other member, which could run a release without the newer command.
        var now = queue.Time.GetUtcNow();
        if (queue.IsRecovering)
        {
            return QueueCommands.SkipToClock(NextProducerId.LowestAt(now), partitions);
        }

        // Without a replica, no end offset is known, so the gap ends at the time.
        var first = ClockNumbers.Above(QueueCommands.SkippedOffsets, now.UtcTicks) - QueueCommands.SkippedOffsets;
        return QueueCommands.Skip(NextProducerId.LowestAt(now), firstOffset: isEmpty ? first : 0, partitions);
    }

    /// <summary>Returns the first snapshot of a region, for the topics of a backup.</summary>
    public static ISnapshotWriter PlanRestore(IEnumerable<Topic> topics, GroupId region)
    {
        var state = new QueueState { IsRestored = true };
        foreach (var id in topics.SelectMany(topic => PartitionsOf(topic, region)))
        {
            state.Partitions.Add(id, new Partition(id));
        }

        return new FrozenFiles((QueueState.FileName, QueueState.Join(state.Freeze().Parts)));
    }

    private static IEnumerable<PartitionId> PartitionsOf(Topic topic, GroupId region) =>
        Enumerable.Range(0, topic.Partitions).Where(number => topic.Regions[number] == region.Value)
            .Select(number => new PartitionId(topic.Id, number));
}
