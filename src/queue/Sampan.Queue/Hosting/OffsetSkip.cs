using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Health;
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
internal sealed class OffsetSkip(QueueStore queue, StoreHost host)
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

    /// <summary>Whether a replica of this member has the format of jumps, so that no member can be older.</summary>
    public bool HasJumped => queue.Machines.Machines.Any(machine => machine.State.HasFloors);

    /// <summary>
    /// Precedes each write, and each read beyond the end. If the partition has had no batch, and clients may know the
    /// offsets of an earlier topic with this name, it begins above them. Throws a <see cref="RaftException"/>.
    /// </summary>
    public async ValueTask BeginAsync(Topic topic, int number, CancellationToken cancellation)
    {
        if (await PlanBeginAsync(topic, number, cancellation).ConfigureAwait(false) is { } command)
        {
            await queue.ProposeAsync(new GroupId(topic.Regions[number]), command, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the command of <see cref="BeginAsync"/>, if any. The view may lack the topic.</summary>
    public async ValueTask<byte[]?> PlanBeginAsync(Topic topic, int number, CancellationToken cancellation)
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

        PartitionId[] partitions = [.. PartitionsOf(topic, region).Where(id => BeginsWithJump(topic, id.Number))];
        return await MayJumpAsync(cancellation).ConfigureAwait(false) ? QueueCommands.BeginWithJump(partitions)
            : await MayUseClockAsync(cancellation).ConfigureAwait(false) ? QueueCommands.BeginAtClock(partitions)
            : null;
    }

    /// <summary>Throws a <see cref="RaftException"/> if the next topic with this name could not get its gap.</summary>
    public async Task RequireGapAsync(DeleteTopic deletion, CancellationToken cancellation)
    {
        if (!await host.Features.IsHeldAsync(Feature.ClockOffsets, cancellation).ConfigureAwait(false))
        {
            return;
        }

        var isInUse = new StateReader<CatalogState, bool>(deletion.IsInUse);
        await new LocalChannel(CatalogAccess.Id, host).Group
            .ReadAsync(isInUse, ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
        if (isInUse.Result)
        {
            var reason = $"consumers have subscribed to {deletion.Name}, and would skip the messages of a new topic "
                + "with this name while new formats are held back: stop them, or run `sampan upgrade finish`";
            throw new RaftException(RaftErrorCode.UnknownCommand, RequestOutcome.NotApplied, reason) { IsFinal = true };
        }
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

        // After a recovery, the region has no other member, which could run a release without the newer command.
        if (queue.IsRecovering || await MayJumpAsync(cancellation).ConfigureAwait(false))
        {
            return QueueCommands.Jump(NextProducerId.LowestAt(now), partitions);
        }

        if (await MayUseClockAsync(cancellation).ConfigureAwait(false))
        {
            return QueueCommands.SkipToClock(NextProducerId.LowestAt(now), partitions);
        }

        // Without a replica, no end offset is known, so the gap ends at the time.
        var first = ClockNumbers.Above(QueueCommands.SkippedOffsets, now.UtcTicks) - QueueCommands.SkippedOffsets;
        return QueueCommands.Skip(NextProducerId.LowestAt(now), firstOffset: isEmpty ? first : 0, partitions);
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

    // Stores the new lives of a region's partitions, unless a rollback must stay possible.
    private async Task<bool> MaybeCutAsync(GroupId region, bool isEmpty, CancellationToken cancellation)
    {
        if (queue.Catalog.Status is null)
        {
            return false;
        }

        var isRecovery = queue.IsRecovering;
        if (!isRecovery && await queue.Catalog.FindFormatObstacleAsync(Feature.PartitionLives, cancellation)
            .ConfigureAwait(false) is { } obstacle)
        {
            return obstacle.Code == RaftErrorCode.UnknownCommand ? false : throw obstacle;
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

    // A stored gap does no harm, so the caller does not wait for a member whose release is unknown.
    private async Task<bool> MayJumpAsync(CancellationToken cancellation) => HasJumped
        || (queue.Catalog.Status?.Configuration is { } members && await host.Features
            .FindObstacleAsync(Feature.OffsetJumps, members, queue.Regions.Replicas.State.NameOf, cancellation)
            .ConfigureAwait(false) is null);

    // Only an earlier release or a hold justifies offsets that can repeat. For a member whose release is unknown, such
    // as a removed one that the catalog still lists, the caller tries again.
    private async Task<bool> MayUseClockAsync(CancellationToken cancellation)
    {
        var features = host.Features;
        if (queue.Catalog.Status?.Configuration is not { } members
            || await features.IsHeldAsync(Feature.ClockOffsets, cancellation).ConfigureAwait(false))
        {
            return false;
        }

        var obstacle = await features
            .FindObstacleAsync(Feature.ClockOffsets, members, queue.Regions.Replicas.State.NameOf, cancellation)
            .ConfigureAwait(false);
        return obstacle?.Code == RaftErrorCode.Unavailable ? throw obstacle : obstacle is null;
    }
}
