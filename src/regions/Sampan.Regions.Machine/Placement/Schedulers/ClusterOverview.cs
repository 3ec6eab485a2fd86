using Sampan.Base;
using Sampan.Placement.Rules;
using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>
/// What the schedulers see: the state of the placement group, what its leader has measured, and the load of each store.
/// It is valid until the state changes.
/// </summary>
/// <remarks>
/// An overview has either the regions of keys or the queue regions. So each kind is balanced by itself, the long
/// transfer of a queue region does not delay the repair of keys, and splits and merges never see a queue region.
/// </remarks>
internal sealed class ClusterOverview
{
    // Small regions are distributed too, so each one counts for at least this size.
    private const long RegionBytes = 1 << 20;

    // Fewer requests per second count as none. They vary too much, and leaders would move back and forth.
    private const long IdleRequests = 100;

    // The replacement of a removed voter is tried so much more often than other goals.
    private const int RepairsPerRetry = 6;

    // A store that has just stopped leads nothing, so it would get leaders. Each attempt blocks a region's writes.
    private static readonly TimeSpan _answerTime = TimeSpan.FromMilliseconds(500);

    private readonly List<PlannedLoad> _stores = [];
    private readonly List<PlannedLoad> _learners = [];
    private readonly Dictionary<ulong, PlannedLoad> _byId = [];
    private readonly HashSet<ulong> _targets = [];
    private readonly int _zones;
    private readonly List<(KnownRegion Region, ReportedRegion Report)> _free = [];

    /// <summary>Creates an overview of the regions of keys.</summary>
    /// <param name="state">The state of the placement group.</param>
    /// <param name="silence">
    /// How long the store of the placement leader has not heard from each store, as it has measured itself. Stores that
    /// are missing are not silent.
    /// </param>
    /// <param name="time">The present time.</param>
    /// <param name="options">The thresholds.</param>
    public ClusterOverview(
        PlacementState state,
        IReadOnlyDictionary<ulong, TimeSpan> silence,
        DateTimeOffset time,
        PlacementOptions options)
        : this(state, silence, time, options, isQueue: false)
    {
    }

    /// <summary>Creates an overview of the queue regions, or of the regions of keys.</summary>
    internal ClusterOverview(
        PlacementState state,
        IReadOnlyDictionary<ulong, TimeSpan> silence,
        DateTimeOffset time,
        PlacementOptions options,
        bool isQueue)
    {
        IsQueue = isQueue;
        options.Validate();
        State = state;
        Time = time;
        Options = options;
        Rules = new RuleTable(state.Rules);
        AddStores(silence);
        _learners.AddRange(_stores.Where(store => store.Store.IsLearner));

        // If more are silent, the network is the cause, and the replicas are not lost.
        MayReplaceSilent = _stores.Except(_learners).Count(IsSilent) * 3 <= _stores.Count - _learners.Count;
        foreach (var region in state.Regions.Values)
        {
            Add(region);
        }

        _zones = _stores.Where(IsAvailable).Select(store => store.Zone).Distinct().Count();
        foreach (var region in Regions)
        {
            if (region.Report is { } report && (region.Goal is null || IsStuck(region.Goal, report))
                && !_targets.Contains(region.Region)
                && !(time - region.FailureTime < DelayAfter(region.Failures, report)) && IsRunning(report))
            {
                _free.Add((region, report));
            }
        }
    }

    /// <summary>The state of the placement group.</summary>
    public PlacementState State { get; }

    /// <summary>The present time.</summary>
    public DateTimeOffset Time { get; }

    /// <summary>The thresholds.</summary>
    public PlacementOptions Options { get; }

    /// <summary>Whether it has the queue regions; otherwise it has the regions of keys.</summary>
    internal bool IsQueue { get; }

    /// <summary>The regions of its kind, by number.</summary>
    internal IEnumerable<KnownRegion> Regions =>
        State.Regions.Values.Where(region => RegionNumber.IsQueue(region.Region) == IsQueue);

    /// <summary>The rules.</summary>
    internal RuleTable Rules { get; }

    /// <summary>The stores of the cluster, by ID.</summary>
    internal IReadOnlyCollection<PlannedLoad> Stores => _stores;

    /// <summary>The learners of the cluster that may only be on their way to becoming voters.</summary>
    internal IReadOnlyCollection<ulong> Joining { get; init; } = [];

    /// <summary>Whether it has only the regions of a <see cref="RegionWindow"/>.</summary>
    internal bool IsWindow { get; set; }

    /// <summary>How busy the machines are.</summary>
    internal ClusterUsage Usage { get; init; } = ClusterUsage.Unknown;

    /// <summary>
    /// Whether all stores shall lead equally much. Those of queue regions always do, because Kafka's clients transfer
    /// all messages through the leaders.
    /// </summary>
    internal bool SpreadsLeaders => IsQueue || Usage.SpreadsLeaders;

    /// <summary>Whether at most a third of the voting stores are silent.</summary>
    internal bool MayReplaceSilent { get; }

    /// <summary>Whether a region that has lost a copy is getting a new one.</summary>
    internal bool IsRepairing { get; private set; }

    /// <summary>Regions that can get a goal now, by number, and their reports.</summary>
    internal IReadOnlyList<(KnownRegion Region, ReportedRegion Report)> FreeRegions => _free;

    /// <summary>Finds a store of the cluster; null if it was removed.</summary>
    internal PlannedLoad? Find(ulong store) => _byId.GetValueOrDefault(store);

    /// <summary>Whether a store gets no new replicas or leaders, because it does not answer.</summary>
    internal bool IsSilent(PlannedLoad store) => store.Silence >= Options.SilentAfter;

    /// <summary>Whether a store can get leaders and voters.</summary>
    internal bool IsAvailable(PlannedLoad store) =>
        store.Store.IsAvailable && !store.Store.IsLearner && !IsSilent(store);

    /// <summary>Whether a store is a learner of the cluster that holds all regions of a rule.</summary>
    internal bool HoldsAll(ulong store, PlacementRule rule) =>
        Find(store)?.Store is { IsLearner: true } learner && rule.IsCopiedTo(learner);

    /// <summary>Finds a learner of the cluster that lacks its copy of a region; null if there is none.</summary>
    internal PlannedLoad? FindLearnerWithout(ReportedRegion region, PlacementRule rule)
    {
        PlannedLoad? found = null;
        foreach (var store in _learners)
        {
            if (rule.IsCopiedTo(store.Store) && !IsSilent(store) && !Joining.Contains(store.Id)
                && !region.Learners.Contains(store.Id) && !region.Voters.Contains(store.Id))
            {
                found = found is null || !CanTake(found, region) ? store : found;
            }
        }

        return found;
    }

    /// <summary>
    /// How many learners a region with these learners shall have. A learner of the cluster always keeps its copy, which
    /// counts for the rule if it is in the right zone.
    /// </summary>
    internal int CountWantedLearners(PlacementRule rule, IReadOnlyCollection<ulong> learners)
    {
        var (inside, outside) = (0, 0);
        foreach (var store in _learners)
        {
            if (learners.Contains(store.Id) && rule.IsCopiedTo(store.Store))
            {
                var counts = rule.AllowsLearnerIn(store.Store.Report.Zone);
                (inside, outside) = counts ? (inside + 1, outside) : (inside, outside + 1);
            }
        }

        return Math.Max(rule.Learners, inside) + outside;
    }

    /// <summary>Whether a store is available, and has answered just now.</summary>
    internal bool IsAnswering(PlannedLoad store) => IsAvailable(store) && store.Silence < _answerTime;

    /// <summary>
    /// Whether a store may lead the regions of a rule. Clients reach a queue region only through a leader with Kafka's
    /// address, so the zone of the rule counts only if it has such a store.
    /// </summary>
    internal bool AllowsLeaderOn(PlacementRule rule, ulong store) => !IsQueue
        ? rule.AllowsLeaderIn(ZoneOf(store))
        : HasKafkaAddress(store) && (rule.AllowsLeaderIn(ZoneOf(store)) || !_stores.Exists(
            other => IsAvailable(other) && HasKafkaAddress(other.Id) && rule.AllowsLeaderIn(other.Store.Report.Zone)));

    /// <summary>
    /// Whether a store can become the leader of a region now. A store that gets replicas may still install the snapshot
    /// of this one, and clients would wait for that.
    /// </summary>
    internal bool MayLead(ReportedRegion region, PlannedLoad store) =>
        store.Changes == 0 && region.Voters.Contains(store.Id) && AllowsLeaderOn(Rules.Find(region), store.Id);

    /// <summary>Whether Kafka's clients can connect to a store.</summary>
    internal bool HasKafkaAddress(ulong store) => Find(store)?.Store.Report.HasKafkaAddress == true;

    /// <summary>Whether a majority of the voters can answer. Without one, no goal can be reached.</summary>
    internal bool IsRunning(ReportedRegion region) => CountSpareVoters(region) >= 0;

    /// <summary>How many more voters can fail before a region loses its majority; negative if it has none.</summary>
    internal int CountSpareVoters(ReportedRegion region)
    {
        var running = 0;
        foreach (var voter in region.Voters)
        {
            running += Find(voter) is { } store && !IsSilent(store) ? 1 : 0;
        }

        return running - ((region.Voters.Length / 2) + 1);
    }

    /// <summary>Counts the other stores in the zone of a store.</summary>
    internal int CountInZone(ulong store, IReadOnlyCollection<ulong> others)
    {
        var zone = Find(store)?.Zone;
        return zone is null ? 0 : others.Count(other => other != store && Find(other)?.Zone == zone);
    }

    /// <summary>The zone of a store; empty if it has none.</summary>
    internal string ZoneOf(ulong store) => Find(store)?.Store.Report.Zone ?? string.Empty;

    /// <summary>The size by which a region counts.</summary>
    internal static long WeightOf(ReportedRegion region) =>
        region.HasContents ? Math.Max(region.Bytes, RegionBytes) : 0;

    /// <summary>The load by which a leader counts; 0 if it is idle.</summary>
    internal static long LoadOf(ReportedRegion region) =>
        !region.HasContents || region.RequestsPerSecond < IdleRequests ? 0 : region.RequestsPerSecond;

    /// <summary>Whether a store can get a replica of a region now.</summary>
    internal bool CanTake(PlannedLoad store, ReportedRegion region) =>
        store.Store.IsAvailable && !IsSilent(store)
        && (!NeedsTransfer(region)
            || store.Changes < (IsQueue ? 1 : Options.ChangesPerStoreMax * (LacksCopy(region) ? 2 : 1)))
        && HasSpaceFor(store, region);

    /// <summary>
    /// Whether a store has the space for a replica. A queue region without messages needs none, or no topic could be
    /// created on a disk that still accepts messages.
    /// </summary>
    internal bool HasSpaceFor(PlannedLoad store, ReportedRegion region) =>
        (IsQueue && region.Bytes == 0) || store.HasSpaceFor(region.Bytes, Options.FreePercent);

    /// <summary>Counts a queue region that does not exist yet.</summary>
    internal void AddPlanned(ulong creator, Goal members)
    {
        Find(creator)?.Led += 1;
        foreach (var store in (members.Voters ?? []).Concat(members.Learners ?? []).Select(Find))
        {
            store?.Bytes += RegionBytes;
            store?.ComingBytes += RegionBytes;
        }
    }

    /// <summary>
    /// Whether some voters of a region are in one zone, although there are more zones with available stores.
    /// </summary>
    internal bool CanSpread(ReportedRegion region)
    {
        var zones = 0;
        for (var i = 0; i < region.Voters.Length; i++)
        {
            var isNew = true;
            for (var other = 0; other < i; other++)
            {
                isNew &= Find(region.Voters[i])?.Zone != Find(region.Voters[other])?.Zone;
            }

            zones += isNew ? 1 : 0;
        }

        return zones < Math.Min(region.Voters.Length, _zones);
    }

    private static bool NeedsTransfer(ReportedRegion region) =>
        region.Keys is not null || (region.IsQueue && region.Bytes > 0);

    private void AddStores(IReadOnlyDictionary<ulong, TimeSpan> silence)
    {
        var zones = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var store in State.Stores.Values.Where(store => !store.IsRemoved))
        {
            // A store without a zone is in a zone of its own.
            var name = store.Report.Zone;
            if (name.Length == 0 || !zones.TryGetValue(name, out var zone))
            {
                zone = _stores.Count;
                zones.TryAdd(name, zone);
            }

            var load = new PlannedLoad(store, zone, silence.GetValueOrDefault(store.Report.Store));
            _stores.Add(load);
            _byId.Add(load.Id, load);
        }
    }

    // A store that shall get a member or the leader does not answer anymore, so another decision may replace this one.
    // In a split, the target region gets the members. Any other target region would need the leader too.
    private bool IsStuck(Goal goal, ReportedRegion region)
    {
        var target = State.Regions.GetValueOrDefault(goal.Target);
        var coming = goal.Kind switch
        {
            GoalKind.Leader => [goal.Leader],
            GoalKind.Members => Others(goal.Voters, goal.Learners),
            GoalKind.Merge => Others(target?.Report?.Voters, target?.Report?.Learners),
            _ => (target?.Goal?.Voters ?? []).Concat(target?.Goal?.Learners ?? []).Except([region.Leader]),
        };
        return coming.Any(id => Find(id) is not { } store || IsSilent(store));

        IEnumerable<ulong> Others(ulong[]? voters, ulong[]? learners) =>
            (voters ?? []).Concat((learners ?? []).Except(region.Learners)).Except(region.Voters);
    }

    private bool LacksCopy(ReportedRegion region) =>
        region.Voters.Count(voter => Find(voter) is { } store && !IsSilent(store)) < Rules.Find(region).Voters;

    // A repair must not wait for an hour because other goals have failed, such as moves of the leader to a full disk.
    private TimeSpan DelayAfter(int failures, ReportedRegion region)
    {
        var delay = Backoff.Delay(Options.RetryDelay, 64 * Options.RetryDelay, failures - 1);
        if (region.HasContents && FindLearnerWithout(region, Rules.Find(region)) is not null)
        {
            // A second site cannot take over without this region.
            delay = Options.RetryDelay;
        }

        foreach (var voter in region.Voters)
        {
            if (Find(voter) is not { } store)
            {
                return Options.RetryDelay / RepairsPerRetry;
            }

            delay = IsAvailable(store) ? delay : Options.RetryDelay;
        }

        return delay;
    }

    private void Add(KnownRegion region)
    {
        if (RegionNumber.IsQueue(region.Region) != IsQueue)
        {
            AddOtherKind(region);
        }
        else if (IsQueue && region is { Report: null, Goal: { } members })
        {
            AddPlanned(region.Creator, members);
        }
        else
        {
            AddOwnKind(region);
        }
    }

    // Both kinds share the disks.
    private void AddOtherKind(KnownRegion region)
    {
        if (region is { Report: { } report, Goal: { Voters: { } voters } goal })
        {
            foreach (var store in voters.Concat(goal.Learners ?? []).Except(report.Voters).Except(report.Learners))
            {
                Find(store)?.OtherComingBytes += report.Bytes;
            }
        }
    }

    private void AddOwnKind(KnownRegion region)
    {
        // The target region of a merge has keys, and may need the repair that the merge waits for.
        if (region.Goal is { Target: > 0 } move
            && !(move.Kind == GoalKind.Merge && region.Report is { } source && IsStuck(move, source)))
        {
            _targets.Add(move.Target);
        }

        if (region.Report is not { } report)
        {
            return;
        }

        var goal = region.Goal;
        IsRepairing |= goal?.Kind == GoalKind.Members && report.HasContents && LacksCopy(report);

        // A region that is merged moves to the stores of its target first.
        var merged = goal?.Kind == GoalKind.Merge ? State.Regions.GetValueOrDefault(goal.Target)?.Report : null;
        var voters = goal?.Voters ?? merged?.Voters ?? report.Voters;
        var learners = goal?.Learners ?? merged?.Learners ?? report.Learners;
        AddReplicas(voters, report, areVoters: true);
        AddReplicas(learners, report, areVoters: false);
        if (voters != report.Voters)
        {
            foreach (var store in report.Voters.Concat(report.Learners).Except(voters).Except(learners).Select(Find))
            {
                store?.LeavingBytes += WeightOf(report);
            }
        }

        var leader = goal?.Kind == GoalKind.Leader ? goal.Leader
            : voters.Contains(report.Leader) ? report.Leader
            : voters.FirstOrDefault();
        if (Find(leader) is { } leading)
        {
            leading.Requests += LoadOf(report);
            leading.Led += report.HasContents ? 1 : 0;
        }

        if (goal?.Kind is GoalKind.Split or GoalKind.Merge)
        {
            foreach (var voter in report.Voters)
            {
                Find(voter)?.Moves += 1;
            }
        }
    }

    private void AddReplicas(ulong[] stores, ReportedRegion region, bool areVoters)
    {
        foreach (var id in stores)
        {
            if (Find(id) is not { } store)
            {
                continue;
            }

            store.Bytes += WeightOf(region);
            if (region.HasContents && !region.Voters.Contains(id))
            {
                // A new voter is reported as a learner while it gets the keys.
                var isNew = !region.Learners.Contains(id);
                store.ComingBytes += isNew ? WeightOf(region) : 0;
                store.Changes += (isNew || areVoters) && NeedsTransfer(region) ? 1 : 0;
            }
        }
    }
}
