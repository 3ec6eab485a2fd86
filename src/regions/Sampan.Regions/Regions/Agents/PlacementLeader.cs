using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Schedulers;
using Sampan.Sessions;

namespace Sampan.Regions.Agents;

/// <summary>Proposes what the schedulers find, in one term in which this store leads the placement group.</summary>
internal sealed class PlacementLeader(StoreHost host, PlacementOptions options, GoalSignal goals, LeaderTerm term)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _firstReports = TimeSpan.FromSeconds(10);

    // Every new member is a learner until it has the log of the placement group. It must not get all regions meanwhile.
    private static readonly TimeSpan _joinTime = TimeSpan.FromSeconds(5);

    private readonly PlacementCopier _copier = new(goals);
    private readonly CommandClient<PlacementState> _client = LocalPlacement.Connect(host, _interval * 5);

    private string[] _obstacle = [];
    private Dictionary<ulong, long> _learnerSince = [];

    // In a large cluster: when all regions were surveyed, and where decisions are searched until the next survey.
    private (long Timestamp, RegionWindow Window)? _survey;

    /// <summary>How long this store has not heard from the others.</summary>
    public StoreSilence Silence { get; init; } = new(host);

    /// <summary>Returns how busy the machines are.</summary>
    public Func<ClusterUsage> Usage { get; init; } = static () => ClusterUsage.Unknown;

    /// <summary>The message queue of this store; null if it has none.</summary>
    public IPlacedQueue? Queue { get; init; }

    /// <summary>The regions of this store, for its recovery point.</summary>
    public RegionStore? Store { get; init; }

    /// <summary>Decides until the term ends.</summary>
    public async Task LeadAsync()
    {
        var begun = host.Time.GetTimestamp();
        while (host.ReplicaOf(RegionNumber.Placement) is { } placement)
        {
            // Stores work on few goals at a time, so the end of one can allow the next decision.
            var changed = goals.Next;
            if (!await TryDecideAsync(host.Groups, placement, host.Time.GetElapsedTime(begun)).ConfigureAwait(false))
            {
                await ChangeSignal.WaitAsync(changed, _interval, host.Time, term.Ended).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Decides once, in a term of this age. Returns whether the next decision can follow at once.</summary>
    public async Task<bool> TryDecideAsync(IGroupDirectory groups, IRaftGroup placement, TimeSpan age)
    {
        try
        {
            if (_survey is var (surveyed, window) && host.Time.GetElapsedTime(surveyed) < _interval)
            {
                return await DecideInAsync(window, placement).ConfigureAwait(false);
            }

            // The leader has the latest state. A decision of a former one is refused because of its term.
            var state = await _copier.ReadAsync(placement, term.Ended).ConfigureAwait(false);

            // In a new cluster, a store without a report would count as removed.
            var isEarly = age < _firstReports
                && state.Regions.Values.Any(region => region.Report?.Voters.All(state.Stores.ContainsKey) == false);
            return !isEarly && await DecideAsync(groups, placement, state).ConfigureAwait(false);
        }
        catch (CommandException)
        {
            // The region has changed since the state was read.
            return false;
        }
        catch (RaftException exception)
        {
            // A disk is slow, or a region has no leader yet, for example.
            _obstacle = [$"the rescue is retried: {exception.Message}"];
            return false;
        }
    }

    private async Task<bool> DecideInAsync(RegionWindow window, IRaftGroup placement)
    {
        var state = await new PlacementPart(window.Regions).ReadAsync(placement, term.Ended).ConfigureAwait(false);
        var overview = new ClusterOverview(state, Silence.Measure(state).Keys, host.Time.GetUtcNow(), options)
        { Joining = FindJoining(state), Usage = Usage() };
        if (state.Rescue > 0 || PlacementScheduler.FindNext(window.Complete(overview)) is not { } decision)
        {
            return false;
        }

        await _client.ProposeAsync(decision, term.Token, term.Ended).ConfigureAwait(false);
        return true;
    }

    private Decide? Survey(ClusterOverview keys, ClusterOverview? queue)
    {
        var decision = PlacementScheduler.FindNext(keys, queue);
        _survey = keys.FreeRegions.Count > RegionWindow.RegionsMax && !RegionNumber.IsQueue(decision?.Region ?? 0)
            ? (host.Time.GetTimestamp(), new RegionWindow(keys, decision?.Region ?? 0))
            : null;
        return decision;
    }

    private async Task<bool> DecideAsync(IGroupDirectory groups, IRaftGroup placement, PlacementState state)
    {
        var (time, hasKeys) = (host.Time.GetUtcNow(), RegionReplicas.HasKeys(state, host));
        var joining = FindJoining(state);
        var silence = Silence.Measure(state);
        var overview = new ClusterOverview(state, silence.Keys, time, options) { Joining = joining, Usage = Usage() };
        var queue = state.HasQueue
            ? new ClusterOverview(state, silence.Queue, time, options, isQueue: true) { Joining = joining }
            : null;
        var isRescue = state.Rescue > 0
            || state.RecoveryGeneration != placement.Status.Configuration.RecoveryGeneration;
        string[] warnings = isRescue ? _obstacle :
        [
            .. hasKeys ? RegionReplicas.ProblemsOf(state, state.Stores.Keys) : [],
            .. PlacementWarnings.Find(overview),
            .. queue is null ? [] : PlacementWarnings.Find(queue),
        ];
        var down = PlacementWarnings.FindDown(overview);
        if (!warnings.SequenceEqual(state.Warnings)
            || state.Stores.Any(pair => pair.Value.IsDown != down.Contains(pair.Key)))
        {
            var command = new SetWarnings(warnings) { Down = down };
            await _client.ProposeAsync(command, term.Token, term.Ended).ConfigureAwait(false);
        }

        _obstacle = [];
        if (FindRemoved(state, placement.Status) is { } removed)
        {
            await _client.ProposeAsync(new RemoveStore(removed), term.Token, term.Ended).ConfigureAwait(false);
        }
        else if (isRescue)
        {
            var rescue = new RegionRescue(host, groups, placement, _client, term) { Store = Store };
            if (await rescue.RunAsync(Queue).ConfigureAwait(false) is { } obstacle)
            {
                _obstacle = [obstacle];
                return false;
            }
        }
        else if (Survey(overview, queue) is { } decision)
        {
            await _client.ProposeAsync(decision, term.Token, term.Ended).ConfigureAwait(false);
        }
        else if (queue is not null && HaveReported(state, placement.Status)
            && QueueScheduler.FindNext(queue) is { } added)
        {
            await _client.ProposeAsync(added, term.Token, term.Ended).ConfigureAwait(false);
        }
        else
        {
            await DemoteLearnersAsync(groups, queue is null ? [overview] : [overview, queue]).ConfigureAwait(false);
            return false;
        }

        return true;
    }

    private async Task DemoteLearnersAsync(IGroupDirectory groups, ClusterOverview[] overviews)
    {
        foreach (var (region, store) in overviews.SelectMany(MemberScheduler.FindVotingLearners).Take(1))
        {
            if (groups.TryGet(RegionNumber.ToGroup(region), out var group))
            {
                // After a failure, a later survey finds the voter again.
                var change = MembershipChange.AddLearner(new StoreId(store));
                Task changed = group.ChangeMembershipAsync(change, term.Ended).AsTask();
                await changed.WaitAsync(_interval, host.Time, term.Ended)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private ulong[] FindJoining(PlacementState state)
    {
        _learnerSince = state.Stores.Where(one => one.Value.IsLearner)
            .ToDictionary(one => one.Key, one => _learnerSince.GetValueOrDefault(one.Key, host.Time.GetTimestamp()));
        return [.. _learnerSince.Keys.Where(store => host.Time.GetElapsedTime(_learnerSince[store]) < _joinTime)];
    }

    // Otherwise a new queue region would count as complete with fewer voters than the cluster can give it.
    private static bool HaveReported(PlacementState state, GroupStatus status) => status.Configuration.Members.ToArray()
        .Where(member => status.Configuration.IsVoter(member.Replica))
        .All(member => state.Stores.ContainsKey(member.Store.Value));

    // The members of the placement group are the stores of the cluster. A store reports only after it has joined.
    private static ulong? FindRemoved(PlacementState state, GroupStatus status)
    {
        if (status.Configuration.IsJoint || !status.IsConfigurationCommitted)
        {
            return null;
        }

        var members = new HashSet<ulong>();
        foreach (var member in status.Configuration.Members)
        {
            members.Add(member.Store.Value);
        }

        return state.Stores.Values.FirstOrDefault(
            store => !store.IsRemoved && !members.Contains(store.Report.Store))?.Report.Store;
    }
}
