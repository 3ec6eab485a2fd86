using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.State;
using Sampan.Sessions;

namespace Sampan.Regions.Agents;

/// <summary>
/// The part of a rescue for queue regions, on the placement leader. Their messages are not copied: the newest replica
/// continues as the only member of its group, and the usual repair adds the other voters.
/// </summary>
/// <remarks>
/// The leader only chooses that replica, in the placement state, so that no later leader chooses a second one.
/// <see cref="QueuePlacement.ContinueAsync"/> does the rest on its store.
/// </remarks>
internal sealed class QueueRescue(
    StoreHost host, IGroupDirectory groups, IRaftGroup placement, CommandClient<PlacementState> client, LeaderTerm term)
{
    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(100);

    private readonly PlacementCopier _copier = new();
    private readonly Configuration _cluster = placement.Status.Configuration;

    /// <summary>After a recovery, the regions of which other stores have replicas.</summary>
    public IReadOnlyCollection<ulong> Elsewhere { get; init; } = [];

    /// <summary>The regions of this store.</summary>
    public RegionStore? Store { get; init; }

    /// <summary>Names the partitions of each region of which no store has a copy.</summary>
    public async Task<List<string>> FindMissingAsync(StoreId[] stores, IPlacedQueue? queue)
    {
        var state = await _copier.ReadAsync(placement, term.Ended).ConfigureAwait(false);
        var missing = new List<string>();
        foreach (var known in QueueRegions.Of(state).Where(one => !stores.Contains(new StoreId(one.Creator))))
        {
            var region = RegionNumber.ToGroup(known.Region);
            var best = await new Survivors(host, groups, _cluster).FindAsync(region, term.Ended).ConfigureAwait(false);
            if (best is null && queue is not null
                && await queue.NamePartitionsAsync(region, term.Ended).ConfigureAwait(false) is [_, ..] partitions)
            {
                missing.Add(partitions);
            }
        }

        return missing;
    }

    /// <summary>Returns when each queue region has a majority. Throws a <see cref="RaftException"/>.</summary>
    /// <param name="stores">The members of the cluster, which must all answer.</param>
    /// <param name="queue">The queue of this store; null if it has none.</param>
    /// <param name="isRecovery">Whether the cluster was recovered.</param>
    public async Task RunAsync(StoreId[] stores, IPlacedQueue? queue, bool isRecovery)
    {
        var recovered = isRecovery ? queue : null;
        var state = await _copier.ReadAsync(placement, term.Ended).ConfigureAwait(false);
        var (alone, continued) = (new List<GroupId>(), new List<ulong>());
        var all = state.Regions.Keys.Union(groups.List().Select(group => RegionNumber.Of(group.Id))).Union(Elsewhere);
        foreach (var region in all.Where(RegionNumber.IsQueue).ToArray())
        {
            var known = state.Regions.GetValueOrDefault(region);
            if (stores.Contains(new StoreId(known?.Rescuer ?? 0)))
            {
                continued.Add(region);
                continue;
            }

            var best = await new Survivors(host, groups, _cluster).FindAsync(RegionNumber.ToGroup(region), term.Ended)
                .ConfigureAwait(false);
            if (best is null && stores.Contains(new StoreId(known?.Creator ?? 0)))
            {
                continue;
            }

            if (best is not { IsLost: false })
            {
                var store = best?.Store ?? host.Self;
                var reason = best is null
                    ? await NameLossAsync(region, queue).ConfigureAwait(false)
                    : "that member has its newest copy; the last messages may be missing";
                await KeepFilesAsync(stores.Where(other => other != best?.Store), region, state).ConfigureAwait(false);
                await client.ProposeAsync(new RescueQueueRegion(region, store.Value, reason), term.Token, term.Ended)
                    .ConfigureAwait(false);
                continued.Add(region);
            }
            else if (recovered is not null)
            {
                // The recovery has given it a majority. It serves no client before the rescue ends.
                alone.Add(RegionNumber.ToGroup(region));
                await new LocalChannel(alone[^1], host).ReadAsync(default, ReadConsistency.Linearizable, term.Ended)
                    .ConfigureAwait(false);
            }
        }

        // The skips come last, when all regions have leaders, because each retry makes the gaps larger.
        await WaitForRescuersAsync(continued).ConfigureAwait(false);
        RequireReports(alone);
        for (var i = 0; recovered is not null && i < alone.Count; i++)
        {
            await SkipAsync(alone[i], recovered).ConfigureAwait(false);
        }
    }

    // A skip depends on the term of its region. Without a replica, this store knows that term only from a report.
    private void RequireReports(List<GroupId> recovered)
    {
        foreach (var region in recovered.Where(one => host.StatusOf(one) is null).Select(RegionNumber.Of))
        {
            if (Store?.Replicas.State.Regions.GetValueOrDefault(region)?.Report?.Version != _cluster.RecoveryGeneration)
            {
                var reason = $"region {RegionNumber.NameOf(region)} has not reported its leader yet";
                throw new RaftException(RaftErrorCode.NoLeader, RequestOutcome.NotApplied, reason);
            }
        }
    }

    private async Task<string> NameLossAsync(ulong region, IPlacedQueue? queue) => queue is not null
        && await queue.NamePartitionsAsync(RegionNumber.ToGroup(region), term.Ended).ConfigureAwait(false)
            is { Length: > 0 } partitions
            ? new DataLoss(partitions).ToReason()
            : "no member has a copy of it, and no topic has a partition in it";

    // A replica without a state, or with an older one, can still have the only intact copy of some messages.
    private async Task KeepFilesAsync(IEnumerable<StoreId> stores, ulong region, PlacementState state)
    {
        ulong[] asked = [.. stores.Select(store => store.Value)];
        var body = StoreQuestions.Encode(RegionNumber.ToGroup(region).Value);
        var answers = await host.Questions.AskAsync(asked, Question.KeepFiles, body, term.Ended).ConfigureAwait(false);
        if (Array.FindAll(asked, store => answers.GetValueOrDefault(store) is not []) is [_, ..] failed)
        {
            throw new RaftException(
                RaftErrorCode.Unavailable,
                RequestOutcome.NotApplied,
                $"{state.NamesOf(failed)} cannot keep the files of region {RegionNumber.NameOf(region)}");
        }
    }

    private async Task SkipAsync(GroupId region, IPlacedQueue queue)
    {
        var command = await queue.PlanSkipAsync(region, false, term.Ended).ConfigureAwait(false);
        if (command.Length > 0)
        {
            await new LocalChannel(region, host).ProposeAsync(command, term: null, term.Ended).ConfigureAwait(false);
        }
    }

    // A late report of the lost group also clears the rescuer. The next attempt then chooses a store again.
    private async Task WaitForRescuersAsync(List<ulong> continued)
    {
        var begun = host.Time.GetTimestamp();
        while (await _copier.ReadAsync(placement, term.Ended).ConfigureAwait(false) is var state
            && QueueRegions.Of(state).FirstOrDefault(region => IsWaiting(state, region)) is { } waiting)
        {
            if (waiting.Rescuer == 0 || host.Time.GetElapsedTime(begun) > _limit)
            {
                var store = waiting is { Rescuer: 0, Report: { } late } ? late.Leader : waiting.Rescuer;
                throw new RaftException(
                    RaftErrorCode.TimedOut,
                    RequestOutcome.Unknown,
                    $"{state.NameOf(store)} has not continued region {RegionNumber.NameOf(waiting.Region)}");
            }

            await Task.Delay(_interval, host.Time, term.Ended).ConfigureAwait(false);
        }

        bool IsWaiting(PlacementState state, KnownRegion region) => region.Rescuer != 0
            || (continued.Contains(region.Region) && region.Report is { } report && state.IsLost(report));
    }
}
