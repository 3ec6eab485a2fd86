using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Delays;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Decides where the offsets of a partition continue after messages were lost or deleted. Consumers still have their
/// positions in those messages, and must not skip new ones. Any thread.
/// </summary>
internal sealed class OffsetSkip(QueueStore queue)
{
    // Where offsets jump, a topic that is created so soon after a restore jumps too, because it may be one that the
    // backup lacks. So may a new partition of an older topic.
    private static readonly TimeSpan _recreationTime = TimeSpan.FromDays(7);

    // Guards the time of the restore.
    private readonly Lock _gate = new();

    /// <summary>The Unix time of the last restore or recovery in milliseconds; in 1970 if there was none.</summary>
    public long RestoredMs
    {
        get
        {
            lock (_gate)
            {
                return field;
            }
        }

        set
        {
            lock (_gate)
            {
                field = value;
            }
        }
    }

    /// <summary>
    /// Precedes each write, and each read beyond the end. If the partition has had no batch, and clients may know the
    /// offsets of an earlier topic with this name, it begins above them. Throws a <see cref="RaftException"/>.
    /// </summary>
    public async ValueTask BeginAsync(Topic topic, int number, CancellationToken cancellation)
    {
        if (PlanBegin(topic, number) is { } command)
        {
            await queue.ProposeAsync(new GroupId(topic.Regions[number]), command, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the command of <see cref="BeginAsync"/>, if any. The view may lack the topic.</summary>
    public byte[]? PlanBegin(Topic topic, int number)
    {
        var region = new GroupId(topic.Regions[number]);
        if ((topic.FirstOffsetOf(number) == 0 && !BeginsWithJump(topic, number)) || DelayedTopic.Is(topic.Name)
            || queue.Machines.Find(region)?.GetStatus(new PartitionId(topic.Id, number)).NextOffset > 0)
        {
            return null;
        }

        if (topic.FirstOffsetOf(number) > 0)
        {
            var firsts = PartitionsOf(topic, region).Select(id => (id, topic.FirstOffsetOf(id.Number)));
            return QueueCommands.BeginAt(firsts);
        }

        return QueueCommands.BeginWithJump(PartitionsOf(topic, region).Where(id => BeginsWithJump(topic, id.Number)));
    }

    /// <summary>Returns the command for a region that has lost messages, and that this member continues.</summary>
    /// <param name="region">The region.</param>
    /// <param name="isEmpty">Whether no replica was left.</param>
    /// <param name="cancellation">Cancels the read.</param>
    public async Task<byte[]> PlanAsync(GroupId region, bool isEmpty, CancellationToken cancellation)
    {
        var view = queue.Catalog.Status is null
            ? CatalogView.Empty
            : await queue.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false);

        // The replica may not know the partitions whose first batch was lost.
        var partitions = new List<PartitionId>();
        foreach (var topic in view.Topics)
        {
            var here = PartitionsOf(topic, region).ToArray();
            partitions.AddRange(here);
            partitions.AddRange(
                DelayedTopic.Is(topic.Name) ? here.Select(id => DelayedTopic.StageOf(id, DelayedTopic.DueStage)) : []);
        }

        var now = queue.Time.GetUtcNow();
        if (await MaybeCutAsync(region, isEmpty, cancellation).ConfigureAwait(false)
            && queue.Options.SkippedOffsets is { } skipped)
        {
            var firsts = partitions.Select(id => (id, FirstOffsetAfterLoss(view.FindTopic(id.Topic), id)));
            return QueueCommands.Continue(NextProducerId.LowestAt(now), skipped, firsts);
        }

        return QueueCommands.Jump(NextProducerId.LowestAt(now), partitions);
    }

    /// <summary>Returns the partitions of a topic that are in one region.</summary>
    public static IEnumerable<PartitionId> PartitionsOf(Topic topic, GroupId region) =>
        Enumerable.Range(0, topic.Partitions).Where(number => topic.Regions[number] == region.Value)
            .Select(number => new PartitionId(topic.Id, number));

    // The targets of due messages and of retried dead letters discard the offsets that they have seen before.
    private static long FirstOffsetAfterLoss(Topic? topic, PartitionId id) =>
        topic is null || DeadLetters.HasWaitingMessages(topic) ? QueueCommands.ToClock : topic.FirstOffsetOf(id.Number);

    // Whether clients may know offsets of this partition, and the catalog does not know where they end.
    private bool BeginsWithJump(Topic topic, int number)
    {
        if (topic.Predecessor?.Offsets.ElementAtOrDefault(number) is not (null or 0) and var end)
        {
            return end == Topic.UnknownOffset;
        }

        var view = queue.Catalog.View;
        var mayFollowOneInUse = view.WasDeletedInUse(topic.Name) || view.FindTopic(topic.Name)?.Id < topic.Id;
        if (topic.Predecessor is null && mayFollowOneInUse)
        {
            return true;
        }

        return queue.Options.SkippedOffsets is null && topic.Id - RestoredMs < _recreationTime.TotalMilliseconds;
    }

    // Stores the new lives of a region's partitions, unless the cluster has lost its catalog.
    private async Task<bool> MaybeCutAsync(GroupId region, bool isEmpty, CancellationToken cancellation)
    {
        if (queue.Catalog.Status is null)
        {
            return false;
        }

        // What the replica has not applied yet belongs to the new life, so consumers read it again.
        var applied = isEmpty ? [] : queue.Machines.Find(region)?.GetPartitions()
            ?? await queue.ReadStatusesAsync(region, cancellation).ConfigureAwait(false);
        var ends = applied.GroupBy(status => status.Partition.Topic).ToDictionary(
            topic => topic.Key, topic => topic.ToDictionary(one => one.Partition.Number, one => one.EndOffset));

        // `sampan recover` has raised the term of its groups. Any other region does so after this call.
        var lost = queue.FindReplicas(region).Term;
        var reported = queue.Regions.Replicas.State.Regions.GetValueOrDefault(RegionNumber.Of(region))?.Report?.Term;
        lost = lost with { Term = Math.Max(lost.Term, reported ?? 0) };
        var term = queue.FindReplicas(region).Leader == 0 ? lost.Term + ClockNumbers.SkippedTerms : lost.Term;
        var cut = new CutPartitions(region.Value, lost, term, queue.Options.SkippedOffsets is null ? null : ends);
        return await queue.Catalog.ProposeAsync(cut, term: null, cancellation).ConfigureAwait(false);
    }
}
