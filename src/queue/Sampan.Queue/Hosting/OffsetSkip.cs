using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Keeps new messages from getting offsets that clients know from lost or deleted ones. A consumer with such a position
/// would skip messages without noticing. Any thread.
/// </summary>
internal sealed class OffsetSkip(QueueStore queue, StoreHost host)
{
    // A topic that is created so soon after a restore may be one that the backup lacks. So may a new partition of an
    // older topic.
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
    /// offsets of an earlier topic with this name, its offsets jump. Throws a <see cref="RaftException"/>.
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
        var (region, view) = (new GroupId(topic.Regions[number]), queue.Catalog.View);
        var mayHavePredecessor = view.WasDeletedInUse(topic.Name) || view.FindTopic(topic.Name)?.Id < topic.Id
            || topic.Id - RestoredMs < _recreationTime.TotalMilliseconds;
        if (!mayHavePredecessor || DelayedTopic.Is(topic.Name)
            || queue.Machines.Find(region)?.GetStatus(new PartitionId(topic.Id, number)).NextOffset > 0)
        {
            return null;
        }

        PartitionId[] partitions = [.. PartitionsOf(topic, region)];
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
