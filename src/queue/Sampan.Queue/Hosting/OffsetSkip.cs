using Sampan.Model;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;

namespace Sampan.Queue.Hosting;

/// <summary>Plans the first command of a queue region that continues after it has lost its majority.</summary>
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
            var here = Enumerable.Range(0, topic.Partitions).Where(number => topic.Regions[number] == region.Value)
                .Select(number => new PartitionId(topic.Id, number)).ToArray();
            partitions.AddRange(here);
            partitions.AddRange(
                DelayedTopic.Is(topic.Name) ? here.Select(id => DelayedTopic.StageOf(id, DelayedTopic.DueStage)) : []);
        }

        // The time in microseconds is above the end offsets that no replica knows.
        var now = queue.Time.GetUtcNow();
        return QueueCommands.Skip(
            NextProducerId.LowestAt(now), firstOffset: isEmpty ? now.ToUnixTimeMilliseconds() * 1000 : 0, partitions);
    }
}
