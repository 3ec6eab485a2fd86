using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.Rules;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;
using Sampan.Placement.Steps;
using Sampan.Regions.Moves;
using Sampan.Regions.Protocol;
using Sampan.Regions.Storage;
using Sampan.Routing;
using Sampan.Sessions;

namespace Sampan.Regions.Agents;

/// <summary>
/// The job of each store that reports its regions to the placement group, and does what the goals of those that it
/// leads need. It compares goals with the present state each time, so it continues what another store began.
/// </summary>
#pragma warning disable CA1001 // A semaphore without a wait handle needs no disposal.
internal sealed class RegionAgent
#pragma warning restore CA1001
{
    private const int VotersOfLargeCluster = 5;

    private static readonly TimeSpan _creationInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan _idleInterval = TimeSpan.FromSeconds(1);

    private readonly StoreHost _host;
    private readonly RegionReplicas _replicas;
    private readonly DurableRegions _machines;
    private readonly QueuePlacement? _queue;
    private readonly RegionReporter _reporter;
    private readonly RegionMover _mover;
    private readonly CommandClient<PlacementState> _placement;
    private readonly PlacementCopier _copier;

    // Guards a report until it is applied, so that an older report of a region cannot replace a newer one.
    private readonly SemaphoreSlim _reporting = new(1);

    private long _surveyedAt;

    /// <summary>The agent of a store that runs.</summary>
    public RegionAgent(
        StoreHost host, RegionStore regions, RegionReporter reporter, TimeSpan requestTimeout, IPlacedQueue? queue)
    {
        _host = host;
        _replicas = regions.Replicas;
        _machines = regions.Machines;
        _queue = queue is null ? null : new QueuePlacement(host, regions, queue);
        _reporter = reporter;
        Silence = new StoreSilence(host);
        _copier = new PlacementCopier(regions.Goals);
        _mover = new RegionMover(group => new RegionClient(new LocalChannel(group, host), requestTimeout, host.Time));
        _placement = LocalPlacement.Connect(host, requestTimeout);
    }

    /// <summary>How long this store has not heard from the others.</summary>
    public StoreSilence Silence { get; }

    /// <summary>The time until the next check, if no goal changes before.</summary>
    public TimeSpan Interval { get; private set; } = _idleInterval;

    /// <summary>Checks the regions once, and begins the work that they need. One caller at a time.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        Interval = _idleInterval;
        if (_host.ReplicaOf(RegionNumber.Placement) is { Status.IsRemoved: false } placement)
        {
            Interval = await CheckAsync(placement, stopping).ConfigureAwait(false);
        }
        else if (_replicas.State.Stores.Count > 0 || _host.WasRemoved(RegionNumber.Placement))
        {
            // The store was removed, and gets no goals anymore. The next leaders replace its replicas.
            await _host.HandOverAsync(group => RegionNumber.Of(group) > 0, stopping).ConfigureAwait(false);
        }
        else if (_host.ReplicaOf(RegionNumber.Placement) is null)
        {
            await _host.WaitForReplicaAsync(RegionNumber.Placement, stopping).ConfigureAwait(false);
            Interval = TimeSpan.Zero;
        }
    }

    // Returns the time until the next check, if no goal changes before.
    private async Task<TimeSpan> CheckAsync(IRaftGroup placement, CancellationToken stopping)
    {
        if (_replicas.GenerationOf(_host, placement.Status) > placement.Status.Configuration.RecoveryGeneration)
        {
            // The placement group continues from another survivor, so the goals here are from before the recovery.
            await placement.ReadAsync(_copier, ReadConsistency.Linearizable, stopping).ConfigureAwait(false);
            await SurveyAsync(placement, stopping).ConfigureAwait(false);
            _replicas.HasCaughtUp = true;
        }

        // A large cluster checks all regions once a second, and in between only those that are changing.
        var isPartial = _replicas.State.Regions.Count > RegionWindow.RegionsMax
            && _host.Time.GetElapsedTime(_surveyedAt) < _idleInterval;
        var state = await (isPartial
            ? new PlacementPart([]).ReadAsync(placement, stopping)
            : SurveyAsync(placement, stopping)).ConfigureAwait(false);
        if (!await TryFoundAsync(state, placement.Status, stopping).ConfigureAwait(false))
        {
            return _creationInterval;
        }

        var present = isPartial ? state.Regions.Keys : _host.Groups.List().Select(group => RegionNumber.Of(group.Id));
        var led = present.Where(Leads).ToList();

        // After a recovery, the regions are at different points in time. No keys move until that is repaired.
        var generation = placement.Status.Configuration.RecoveryGeneration;
        var movable = generation == state.RecoveryGeneration ? led : [];
        if (generation != state.RecoveryGeneration
            && _machines.Find(RegionNumber.ToGroup(RegionNumber.First)) is { } first
            && RegionRescue.IsAnew(first.Report, _host.Self, state.Regions.GetValueOrDefault(RegionNumber.First)))
        {
            // Its report would hide that the keys of the lost region are missing.
            led.Remove(RegionNumber.First);
        }

        // The keys of an open move are unavailable, so it does not wait until the placement group takes a report.
        BeginWork(movable.Where(region => FindOpenMove(region) is not null), state);
        var isRegular = !isPartial && _reporter.MaybeMeasure();
        await ReportAsync(state, led, isRegular, stopping).ConfigureAwait(false);
        var isCreating = await CreateAndDeleteAsync(state, generation, led, stopping).ConfigureAwait(false);
        BeginWork(movable.Where(region => HasWork(state, region)), state);
        if (!isPartial && _queue is not null)
        {
            await _queue.ContinueAsync(placement, stopping).ConfigureAwait(false);
        }

        var hasGoals = state.Rescue > 0
            || state.Regions.Values.Any(region => region.Goal is not null || region.Creator != 0);
        return isCreating ? _creationInterval : hasGoals ? _interval : _idleInterval;
    }

    // A cluster that begins with five members survives two failures. The leader sets that rule before any member
    // reports. Commands wait for the reports, so it cannot replace the rule of an administrator.
    private async Task<bool> TryFoundAsync(PlacementState state, GroupStatus placement, CancellationToken stopping)
    {
        if (_queue is null || state.Stores.Count + state.Rules.Count > 0
            || placement.Configuration.Voters.Length < VotersOfLargeCluster)
        {
            return true;
        }

        if (placement.IsLeader)
        {
            // A new leader may not have applied the whole log yet.
            var stores = await _placement.ReadAsync(new ListStores(), ReadConsistency.Linearizable, stopping)
                .ConfigureAwait(false);
            if (stores.Length == 0)
            {
                var rule = new SetRule(new PlacementRule { Prefix = [], Voters = VotersOfLargeCluster });
                await _placement.ProposeAsync(rule, term: null, stopping).ConfigureAwait(false);
            }
        }

        return false;
    }

    private void BeginWork(IEnumerable<ulong> regions, PlacementState state)
    {
        foreach (var region in regions)
        {
            _host.Jobs.Begin("change a region", region, stopping => WorkAsync(region, state, stopping));
        }
    }

    // A member on a removed store leaves without a goal, because a goal with too few voters is refused.
    private static bool HasWork(PlacementState state, ulong region) => state.Regions.GetValueOrDefault(region) switch
    {
        { Goal: not null } => true,
        { Report: { } report } => report.Voters.Concat(report.Learners)
            .Any(store => state.Stores.GetValueOrDefault(store)?.IsRemoved == true),
        _ => false,
    };

    private OpenMove? FindOpenMove(ulong region) => _machines.Find(RegionNumber.ToGroup(region))?.Report.Move;

    private async Task<PlacementState> SurveyAsync(IRaftGroup placement, CancellationToken stopping)
    {
        var state = await _copier.ReadAsync(placement, stopping).ConfigureAwait(false);
        _replicas.State = state;
        _surveyedAt = _host.Time.GetTimestamp();
        Silence.Measure(state);
        return state;
    }

    private bool Leads(ulong region) => region > 0
        && _host.StatusOf(RegionNumber.ToGroup(region)) is { IsLeader: true, Failure: null };

    private async Task ReportAsync(
        PlacementState state, IReadOnlyCollection<ulong> led, bool isRegular, CancellationToken stopping)
    {
        await _reporting.WaitAsync(stopping).ConfigureAwait(false);
        try
        {
            if (_reporter.Next(state, [.. led.Where(Leads)], isRegular) is { } report)
            {
                await _placement.ProposeAsync(report, term: null, stopping).ConfigureAwait(false);
            }
        }
        finally
        {
            _reporting.Release();
        }
    }

    // A new region begins with this store as its only voter, which leads after one sync. Returns whether one is about
    // to lead.
    private async Task<bool> CreateAndDeleteAsync(
        PlacementState state, ulong generation, List<ulong> led, CancellationToken stopping)
    {
        var (self, groups) = (_host.Store.Identity, _host.Groups);
        var alone = StoreHost.VotersOn([self.Store.Value]);
        var first = new Configuration([.. alone.Voters], [], [], [], autoLeave: false, [.. alone.Members], generation);
        var created = state.FindRegionsToCreate(self.Store.Value, self.Incarnation.ToString()).Except(led)
            .Select(RegionNumber.ToGroup).ToArray();
        await Task.WhenAll(created.Select(group => groups.CreateAsync(group, first, stopping).AsTask()))
            .ConfigureAwait(false);

        foreach (var lost in state.LostRegions.Select(RegionNumber.ToGroup).Where(group => groups.TryGet(group, out _)))
        {
            await groups.AbandonAsync(lost, stopping).ConfigureAwait(false);
        }

        return created.Any(group => groups.TryGet(group, out var found)
            && found.Status is { Failure: null, Configuration.Voters.Length: 1 });
    }

    // A change of the leader or the members and an open move can each wait for an unreachable store. Neither may block
    // the other: the change can be a repair, and the keys of the move are unavailable.
    private Task WorkAsync(ulong region, PlacementState state, CancellationToken stopping) =>
        state.Regions.GetValueOrDefault(region)?.Goal?.Kind is GoalKind.Leader or GoalKind.Members
            && FindOpenMove(region) is not null
            ? WorkBesideMoveAsync(region, state, stopping)
            : FollowGoalAsync(region, state, stopping);

    private async Task WorkBesideMoveAsync(ulong region, PlacementState state, CancellationToken stopping)
    {
        var following = FollowGoalAsync(region, state, stopping);
        try
        {
            await Task.WhenAll(following, _mover.EndAsync(RegionNumber.ToGroup(region), stopping))
                .ConfigureAwait(false);
        }
        catch (RaftException)
        {
            await HandOverIfCutOffAsync(region, stopping).ConfigureAwait(false);
        }
    }

    private async Task FollowGoalAsync(ulong region, PlacementState state, CancellationToken stopping)
    {
        try
        {
            var middle = state.Regions.GetValueOrDefault(region)?.Goal is { Kind: GoalKind.Split, Key: null } split
                ? _reporter.FindMiddle(RegionNumber.ToGroup(region), RegionNumber.ToGroup(split.Target))
                : null;
            var series = new MoveSeries(_host.Time) { MiddleKey = middle };
            while (!GoalSteps.IsOutdated(state, _replicas.State, region)
                && await StepAsync(region, state, series, stopping).ConfigureAwait(false))
            {
                // Each step finds what remains. After a later decision, the next check begins with the new state.
            }
        }
        catch (RaftException exception) when (exception.Code is RaftErrorCode.LearnerNotReady
            or RaftErrorCode.InvalidChange or RaftErrorCode.BadTarget)
        {
            // The goal names a store that does not answer, for example. The placement leader decides again.
            await EndAsync(region, state, exception.Message, stopping).ConfigureAwait(false);
        }
        catch (RaftException)
        {
            // A region has no leader, or another store leads it by now. The next check tries again.
            await HandOverIfCutOffAsync(region, stopping).ConfigureAwait(false);
        }
    }

    // If only this store is cut off from the leader of the target region, another one must end the move.
    private Task HandOverIfCutOffAsync(ulong region, CancellationToken stopping) =>
        FindOpenMove(region) is { } move && _host.StatusOf(move.Target) is { } target
            && (target.Leader == ReplicaId.None || target.Failure is not null)
            ? _host.HandOverAsync(group => RegionNumber.Of(group) == region, stopping)
            : Task.CompletedTask;

    // The next decisions depend on how the region is now.
    private async Task EndAsync(ulong region, PlacementState state, string? failure, CancellationToken stopping)
    {
        if (state.Regions.GetValueOrDefault(region)?.Goal is { } goal)
        {
            // The other region has changed too. If another store leads it, that one reports it soon.
            ulong[] changed = [region, goal.Target];
            await ReportAsync(state, changed, isRegular: true, stopping).ConfigureAwait(false);
            await _placement.ProposeAsync(new EndGoal(region, goal.Decision, failure), term: null, stopping)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Does what a region needs next. Returns whether the next step can follow at once.</summary>
    public async Task<bool> StepAsync(ulong region, PlacementState state, MoveSeries series, CancellationToken stopping)
    {
        var group = RegionNumber.ToGroup(region);
        if (_host.ReplicaOf(group) is not { Status.IsLeader: true } found
            || _reporter.Find(region, series.MiddleKey) is not { } present)
        {
            return false;
        }

        var goal = state.Regions.GetValueOrDefault(region)?.Goal;
        var step = goal is null
            ? GoalSteps.FindWithoutGoal(state, present)
            : GoalSteps.FindNext(state, present, goal, goal.Target == 0 ? null : _reporter.Find(goal.Target));
        switch (step.Kind)
        {
            case StepKind.ChangeMembers when step.Change is { } change:
                return await TryChangeAsync(found, change, stopping).ConfigureAwait(false);
            case StepKind.TransferLeadership when present.Members.TryGetMember(step.NextLeader, out var next)
                && _host.Transport?.IsConnected(next.Store) == false:
                // The region would refuse writes until the attempt ends.
                return false;
            case StepKind.TransferLeadership when present.Members.TryGetMember(step.NextLeader, out var sick)
                && _host.Disk.CompareWithLeader(found.Status, sick) < 0
                && _host.Disk.StateOf(sick.Store.Value) != DiskState.Healthy:
                var reason = $"the disk of {state.NameOf(sick.Store.Value)} is nearly full, damaged, slow or hung";
                await EndAsync(region, state, reason, stopping).ConfigureAwait(false);
                return false;
            case StepKind.TransferLeadership:
                await found.TransferLeadershipAsync(step.NextLeader, stopping).ConfigureAwait(false);
                return false;
            case StepKind.FinishMove:
                await _mover.EndAsync(group, stopping).ConfigureAwait(false);
                return true;
            case StepKind.MoveChunk:
                if (!await MoveAsync(group, step, series, stopping).ConfigureAwait(false))
                {
                    await EndAsync(region, state, "all of its keys stay together", stopping).ConfigureAwait(false);
                    return false;
                }

                return true;
            case StepKind.Reached:
                if (goal?.Kind == GoalKind.Leader && !RegionNumber.IsQueue(region))
                {
                    // This waits until the log is applied. An earlier report can have an old version, and be ignored.
                    await _mover.EndAsync(group, stopping).ConfigureAwait(false);
                }

                await EndAsync(region, state, failure: null, stopping).ConfigureAwait(false);
                return false;
            case StepKind.Impossible:
                await EndAsync(region, state, step.Reason, stopping).ConfigureAwait(false);
                return false;
            default:
                return false;
        }
    }

    // The group would wait for minutes for a new member whose store has been removed, and the next goal with it.
    private async Task<bool> TryChangeAsync(IRaftGroup group, MembershipChange change, CancellationToken stopping)
    {
        for (Task? changing = null; !change.Steps.Any(AddsRemovedStore);)
        {
            changing ??= group.ChangeMembershipAsync(change, stopping).AsTask();
            await ChangeSignal.WaitAsync(changing, _idleInterval, _host.Time, stopping).ConfigureAwait(false);
            if (changing.IsCompleted)
            {
                await changing.ConfigureAwait(false);
                return true;
            }
        }

        return false;

        bool AddsRemovedStore(MemberChange step) => step.Kind != MemberChangeKind.Remove
            && _replicas.State.Stores.GetValueOrDefault(step.Member.Store.Value)?.IsRemoved == true;
    }

    private Task<bool> MoveAsync(GroupId source, RegionStep step, MoveSeries series, CancellationToken stopping)
    {
        // Keys that stay together are divided while they move, if a chunk cannot hold them.
        var bytes = step.KeepTogether > 0 ? ChunkSearch.ChunkBytes : series.PlanBytes();
        var search = new ChunkSearch
        {
            IsAtEnd = step.IsAtEnd,
            FirstKey = step.FirstKey,
            MayEmptyRegion = step.MayEmptyRegion,
            KeepTogether = step.KeepTogether,
            BytesMax = Math.Min(bytes, _host.CommandBytesMax / 3 * 2), // The chunk can grow until its move begins.
        };
        return _mover.MoveNextAsync(source, RegionNumber.ToGroup(step.Target), search, stopping, series);
    }
}
