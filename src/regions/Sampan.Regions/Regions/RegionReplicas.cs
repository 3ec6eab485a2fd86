using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Steps;

namespace Sampan.Regions;

/// <summary>Which stores have replicas of a region, as this store knows it. Any thread.</summary>
internal sealed class RegionReplicas
{
    private const string AfterRecovery = "the regions are being repaired after a recovery; see `sampan region list`";

    // Guards the fields below. The state itself never changes.
    private readonly Lock _gate = new();
    private PlacementState _state = new();
    private bool _hasProblem;
    private readonly ChangeSignal _changes = new();

    /// <summary>Completes when <see cref="State"/> is replaced. The caller takes it before it reads that.</summary>
    public Task Changed
    {
        get
        {
            lock (_gate)
            {
                return _changes.Next;
            }
        }
    }

    /// <summary>The state of the placement group, which must not change after it is set.</summary>
    public PlacementState State
    {
        get
        {
            lock (_gate)
            {
                return _state;
            }
        }

        set
        {
            lock (_gate)
            {
                if (_state != value)
                {
                    _changes.Raise();
                }

                _state = value;
                _hasProblem = ProblemsOf(value, value.Stores.Keys).Length > 0;
            }
        }
    }

    /// <summary>Whether this process has had the newest configuration of the placement group.</summary>
    public bool HasCaughtUp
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
    /// Returns the recovery generation of the cluster. A survivor has it before its replica of the placement group
    /// does. That replica counts in the end, because a recovery does not change a group with one member.
    /// </summary>
    public ulong GenerationOf(StoreHost host, GroupStatus placement) => HasCaughtUp
        ? placement.Configuration.RecoveryGeneration
        : Math.Max(placement.Configuration.RecoveryGeneration, host.RecoveryGeneration);

    /// <summary>Returns the stores with a voter, the likely leader first; none if the region is not known.</summary>
    public IReadOnlyList<StoreId> Of(GroupId region) =>
        State.Regions.GetValueOrDefault(RegionNumber.Of(region))?.Report is { } report
            ? [.. report.Voters.OrderBy(store => store != report.Leader).Select(store => new StoreId(store))]
            : [];

    /// <summary>Whether the cluster uses the key-value store. The placement group may only serve the queue.</summary>
    public static bool HasKeys(PlacementState state, StoreHost host) =>
        state.LostRegions.Count > 0
        || (state.Regions.Keys.FirstOrDefault() is > 0 and var first && !RegionNumber.IsQueue(first))
        || host.ReplicaOf(RegionNumber.ToGroup(RegionNumber.First)) is not null;

    /// <summary>Lists why these stores cannot have regions, each with its name.</summary>
    public static string[] ProblemsOf(PlacementState state, IEnumerable<ulong> stores) =>
    [
        .. from id in stores
           let store = state.Stores.GetValueOrDefault(id)
           where store is { IsRemoved: false, Report.Problem: not null }
           select $"on member {store.Name}, {store.Report.Problem}",
    ];

    /// <summary>Returns why too few voters of a region can run it; null if a majority can.</summary>
    public string? FindProblem(GroupId region, StoreHost host)
    {
        PlacementState state;
        lock (_gate)
        {
            if (!_hasProblem)
            {
                return null;
            }

            state = _state;
        }

        // The first region is not reported before it has a leader. It begins with the voters of the placement group.
        var number = RegionNumber.Of(region);
        var voters = state.Regions.GetValueOrDefault(number)?.Report?.Voters
            ?? (number == RegionNumber.First && host.StatusOf(RegionNumber.Placement) is { } placement
                ? MemberStores.Of(placement.Configuration, state).Voters
                : []);
        var problems = ProblemsOf(state, voters);
        return problems.Length > 0 && problems.Length * 2 >= voters.Length
            ? $"region {number} has no majority: {string.Join("; ", problems)}"
            : null;
    }

    /// <summary>Counts the regions with contents of which at least half of the voters are down or removed.</summary>
    public int CountUnavailable()
    {
        var state = State;
        return state.Regions.Values.Count(region => region.Report is { HasContents: true } report
            && 2 * report.Voters.Count(voter => IsMissing(voter, report.IsQueue)) >= report.Voters.Length);

        bool IsMissing(ulong voter, bool isQueue) => isQueue
            ? !QueueRegions.IsWorking(state, voter)
            : state.Stores.GetValueOrDefault(voter) is { IsDown: true } or { IsRemoved: true };
    }

    /// <summary>Returns why a region must not serve clients, after a majority was lost; null if it may.</summary>
    public RaftException? ObjectionTo(GroupId region, ulong recoveryGeneration) =>
        State is var state && state.RecoveryGeneration != recoveryGeneration
            ? new(RaftErrorCode.NoLeader, RequestOutcome.NotApplied, AfterRecovery)
        : state.LostRegions.Contains(RegionNumber.Of(region))
            ? new(
                RaftErrorCode.UnknownGroup,
                RequestOutcome.NotApplied,
                $"region {RegionNumber.Of(region)} had lost its majority, and others have its keys now")
            { IsFinal = true }
        : null;
}
