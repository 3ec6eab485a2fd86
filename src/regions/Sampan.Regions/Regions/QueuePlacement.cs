using System.Diagnostics.CodeAnalysis;
using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Regions.Agents;

namespace Sampan.Regions;

/// <summary>
/// What the message queue of a store and the placement tell each other. <see cref="RegionAgent"/> creates, reports and
/// moves queue regions; the queue only declares their groups. Any thread.
/// </summary>
internal sealed class QueuePlacement(StoreHost host, RegionStore store, IPlacedQueue queue)
{
    private static readonly TimeSpan _requestTimeout = TimeSpan.FromSeconds(5);

    // How long a caller waits for further regions when some are ready. Its partitions would share too few otherwise.
    private static readonly TimeSpan _growthWait = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Makes the cluster create the placement group and the queue regions, unless they exist, and returns those that
    /// may get partitions, by ascending ID: at least one. Waits until it is canceled if no region gets all its voters.
    /// Throws a <see cref="RaftException"/> if the demand fails.
    /// </summary>
    public async Task<IReadOnlyList<GroupId>> DemandAsync(CancellationToken cancellation)
    {
        if (!store.Replicas.State.HasQueue)
        {
            await ProposeDemandAsync(cancellation).ConfigureAwait(false);
        }

        for (long? firstReady = null; ;)
        {
            var changed = store.Replicas.Changed;
            var state = store.Replicas.State;
            if (QueueRegions.FindReady(state) is { Length: > 0 } ready)
            {
                firstReady ??= host.Time.GetTimestamp();
                if (!QueueRegions.AreGrowing(state) || host.Time.GetElapsedTime(firstReady.Value) >= _growthWait)
                {
                    return [.. ready.Select(RegionNumber.ToGroup)];
                }
            }

            await changed.WaitAsync(_growthWait, host.Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>
    /// Continues the queue regions for which a rescue has chosen this store. Throws a <see cref="RaftException"/>, and
    /// can then be called again. One caller at a time.
    /// </summary>
    public async Task ContinueAsync(IRaftGroup placement, CancellationToken stopping)
    {
        var (self, groups) = (host.Self, host.Groups);
        if (!FindChosen(store.Replicas.State).Any())
        {
            return;
        }

        // After a start, this store's copy of the state passes through the rescues of the past.
        var copier = new PlacementCopier();
        await placement.ReadAsync(copier, ReadConsistency.Linearizable, stopping).ConfigureAwait(false);
        var state = await copier.ReadAsync(placement, stopping).ConfigureAwait(false);
        foreach (var region in FindChosen(state))
        {
            var members = await FindOwnAsync(groups, self, region, stopping).ConfigureAwait(false);
            if (HasState(members) && !await RegionMajority.IsLostAsync(
                host, region, members, placement.Status.Configuration, stopping).ConfigureAwait(false))
            {
                continue;
            }

            if (members is null)
            {
                await groups.CreateAsync(region, WaitingAlone(host, state, self, placement.Status), stopping)
                    .ConfigureAwait(false);
            }

            var skip = await queue.PlanSkipAsync(region, !HasState(members), stopping).ConfigureAwait(false);
            var latestTerm = state.Regions[RegionNumber.Of(region)].Report?.Term ?? 0;
            await groups.ContinueAloneAsync(region, latestTerm, skip, stopping).ConfigureAwait(false);
        }

        IEnumerable<GroupId> FindChosen(PlacementState state) => QueueRegions.Of(state)
            .Where(region => region.Rescuer == self.Value).Select(region => RegionNumber.ToGroup(region.Region));
    }

    /// <summary>Whether a replica with these members is one of the region, and not a new one of a rescue.</summary>
    public static bool HasState([NotNullWhen(true)] Configuration? members) => members?.HighestPriority() > 0;

    // A replica that still waits for its first snapshot is deleted.
    private static async Task<Configuration?> FindOwnAsync(
        IGroupDirectory groups, StoreId self, GroupId region, CancellationToken stopping)
    {
        try
        {
            var read = await groups.ReadReplicaAsync(self, region, query: default, stopping).ConfigureAwait(false);
            return read.Members;
        }
        catch (RaftException exception) when (exception.Code == RaftErrorCode.UnknownGroup)
        {
            if (groups.TryGet(region, out _))
            {
                await groups.AbandonAsync(region, stopping).ConfigureAwait(false);
            }

            return null;
        }
    }

    // With priority 0, the new replica is not elected before it has the command that skips offsets. Its ID must be
    // above the tombstones of the lost group, whose IDs began with that of a store and rose slower than this clock.
    private static Configuration WaitingAlone(StoreHost host, PlacementState state, StoreId self, GroupStatus placement)
    {
        var microseconds = (ulong)host.Time.GetUtcNow().ToUnixTimeMilliseconds() * 1000;
        var replica = new ReplicaId(unchecked(state.Stores.Keys.Max() + microseconds));
        var member = new Member(replica, self) { Priority = 0 };
        return new Configuration(
            [member.Replica], [], [], [], autoLeave: false, [member], placement.Configuration.RecoveryGeneration);
    }

    private async Task ProposeDemandAsync(CancellationToken cancellation)
    {
        await host.EnsureGroupAsync(RegionNumber.Placement, cancellation).ConfigureAwait(false);
        await host.WaitForReplicaAsync(RegionNumber.Placement, cancellation).ConfigureAwait(false);
        var client = LocalPlacement.Connect(host, _requestTimeout);
        await client.ProposeAsync(new DemandQueue(), term: null, cancellation).ConfigureAwait(false);
    }
}
