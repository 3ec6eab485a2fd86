using System.Text.Json;
using Sampan.Base;
using Sampan.Model;
using Sampan.Placement.Commands;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;
using Sampan.Placement.Steps;

namespace Sampan.Placement.Tests.Fixture;

/// <summary>
/// Stores with regions whose sizes and loads are numbers. In each round, half a minute passes, the stores report, the
/// schedulers decide, and each region makes some steps to its goal.
/// </summary>
internal sealed class SimulatedCluster
{
    private static readonly TimeSpan _round = TimeSpan.FromSeconds(30);

    private const int Voters = 3;
    private const int KeysPerRegion = 1 << 12;
    private const long ChunkBytes = 16 << 20;

    private readonly SortedDictionary<ulong, SimulatedRegion> _regions = [];
    private readonly SortedDictionary<ulong, long> _disks = [];
    private readonly Dictionary<ulong, TimeSpan> _silence = [];
    private readonly TestPlacement _placement = new();

    // How often each store has lost its data, and the store that created each region.
    private readonly Dictionary<ulong, ulong> _wipes = [];
    private readonly Dictionary<ulong, Incarnation> _creators = [];

    // The state of the placement group in the previous round, and the stores that have no newer one.
    private readonly HashSet<ulong> _lagging = [];
    private PlacementState _before = new();
    private ulong _lastReplica;
    private ClusterUsage _usage = ClusterUsage.Unknown;

    /// <summary>Creates stores with disks of these sizes.</summary>
    public SimulatedCluster(params long[] diskBytes)
    {
        for (var i = 0; i < diskBytes.Length; i++)
        {
            _disks.Add((ulong)i + 1, diskBytes[i]);
        }
    }

    /// <summary>The state of the placement group.</summary>
    public PlacementState State => _placement.State;

    /// <summary>The regions.</summary>
    public IEnumerable<SimulatedRegion> Regions => _regions.Values;

    /// <summary>How much each region grows in a round.</summary>
    public long GrowthBytes { get; set; }

    /// <summary>How many requests per second use all CPU time of a store.</summary>
    public long Capacity { get; set; } = 1_000;

    /// <summary>Draws reports that are late, and stores that see an old state; null for none.</summary>
    public Prng? Faults { get; set; }

    /// <summary>The stores without Kafka's address.</summary>
    public HashSet<ulong> WithoutKafka { get; } = [];

    /// <summary>The number of decisions.</summary>
    public ulong Decisions => State.LastDecision;

    /// <summary>Adds a region, which is led by the first of its stores.</summary>
    public void Add(long bytes, long requests, params ulong[] stores)
    {
        var region = (ulong)_regions.Count + 1;
        _regions.Add(region, new SimulatedRegion
        {
            Region = region,
            Start = (int)region * KeysPerRegion,
            End = ((int)region + 1) * KeysPerRegion,
            Members = Configuration.Of(stores.Select(NewMember), []),
            Leader = stores[0],
            Bytes = bytes,
            Requests = requests,
        });
    }

    /// <summary>Demands the message queue.</summary>
    public void DemandQueue() => _placement.Apply(new DemandQueue());

    /// <summary>Stops a store.</summary>
    public void Stop(ulong store) => _silence.Add(store, TimeSpan.Zero);

    /// <summary>Starts a store again.</summary>
    public void Start(ulong store) => _silence.Remove(store);

    /// <summary>Whether a store runs.</summary>
    public bool IsRunning(ulong store) => !_silence.ContainsKey(store);

    /// <summary>The queue regions that have survived the loss of their creator before their first report.</summary>
    public HashSet<ulong> Unreported { get; } = [];

    /// <summary>
    /// A store loses its data, unless a region would lose its majority. The placement group replaces such a region only
    /// if this store has created it and has not reported it yet.
    /// </summary>
    public void MaybeWipe(ulong store)
    {
        var lost = ReplicasOf(store).Where(region => !HasMajority(region, other => other != store)).ToList();
        if (lost.TrueForAll(region => State.Regions.GetValueOrDefault(region.Region) is { Report: null } known
            && known.Creator == store))
        {
            lost.ForEach(region => _regions.Remove(region.Region));
            Unreported.UnionWith(Regions
                .Where(region => region.IsQueue && State.Regions.GetValueOrDefault(region.Region)?.Creator == store)
                .Select(region => region.Region));
            _wipes[store] = _wipes.GetValueOrDefault(store) + 1;
        }
    }

    /// <summary>Applies a decision, unless the placement group refuses it.</summary>
    public void TryDecide(Decide decision)
    {
        var before = State.Regions[decision.Region].Report?.Voters ?? [];
        try
        {
            _placement.Apply(decision);
        }
        catch (CommandException)
        {
            return;
        }

        Assert.False(
            decision.Goal.Voters is { } voters && before.Except(voters).Except(decision.Voters).Any(),
            $"a decision removes a voter that region {decision.Region} got after it was prepared (I-90)");
    }

    /// <summary>Drains a store.</summary>
    public void Drain(ulong store, bool isDraining = true) => _placement.Apply(new DrainStore(store, isDraining));

    /// <summary>Elects another placement leader, which has not measured any silence yet.</summary>
    public void ChangePlacementLeader()
    {
        _usage = ClusterUsage.Unknown;
        foreach (var store in _silence.Keys.ToArray())
        {
            _silence[store] = TimeSpan.Zero;
        }
    }

    /// <summary>The requests per second of the regions that a store leads.</summary>
    public long RequestsOf(ulong store) =>
        _regions.Values.Where(region => region.Leader == store).Sum(region => region.Requests);

    /// <summary>The load of the busiest store, compared with the mean of those that run.</summary>
    public double Imbalance()
    {
        var loads = _disks.Keys.Where(IsRunning).Select(RequestsOf).ToArray();
        return loads.Max() / loads.Average();
    }

    /// <summary>The size of the replicas on a store.</summary>
    public long BytesOf(ulong store) => ReplicasOf(store).Sum(region => region.Bytes);

    /// <summary>The number of replicas on a store.</summary>
    public int CountReplicas(ulong store) => ReplicasOf(store).Count();

    /// <summary>Runs a number of rounds.</summary>
    public void Run(int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            _placement.Time += _round;
            foreach (var store in _silence.Keys.ToArray())
            {
                _silence[store] += _round;
            }

            Elect();
            Report();
            Lag();
            Decide();
            foreach (var region in _regions.Values.Where(IsLed).ToArray())
            {
                region.Bytes += region.Start == region.End ? 0 : GrowthBytes;
                Work(region);
            }

            foreach (var (store, bytes) in _disks)
            {
                Assert.True(BytesOf(store) <= bytes, $"the disk of store {store} is full");
            }

            Assert.DoesNotContain(Regions, region => region.IsQueue && region.Range is not null);
        }
    }

    /// <summary>The stores create their new regions, and report.</summary>
    public void Report()
    {
        foreach (var store in _disks.Keys.Where(IsRunning))
        {
            foreach (var region in StateAt(store).FindRegionsToCreate(store, IncarnationOf(store).ToString()))
            {
                Create(store, region);
            }

            if (Faults?.Chance(1, 4) != true)
            {
                Report(store);
            }
        }
    }

    private PlacementState StateAt(ulong store) => _lagging.Contains(store) ? _before : State;

    private void Lag()
    {
        _lagging.Clear();
        if (Faults is { } prng && prng.Chance(1, 4))
        {
            _before = JsonSerializer.Deserialize<PlacementState>(JsonSerializer.SerializeToUtf8Bytes(State)) ?? State;
            _lagging.UnionWith(_disks.Keys.Where(_ => prng.Chance(1, 2)));
        }
    }

    private Incarnation IncarnationOf(ulong store) => new(store, _wipes.GetValueOrDefault(store));

    // The stores of the voters that have the log.
    private IEnumerable<ulong> VotersOf(SimulatedRegion region) => region.Members.Members.ToArray()
        .Where(member => member.Incarnation == IncarnationOf(member.Store.Value))
        .Select(member => member.Store.Value).Order();

    private bool HasMajority(SimulatedRegion region, Func<ulong, bool> counts) =>
        VotersOf(region).Count(counts) > region.Members.Voters.Length / 2;

    private bool IsLed(SimulatedRegion region) =>
        IsRunning(region.Leader) && Has(region, region.Leader) && HasMajority(region, IsRunning);

    private IEnumerable<SimulatedRegion> ReplicasOf(ulong store) =>
        _regions.Values.Where(region => Has(region, store));

    private Member NewMember(ulong store) =>
        new(new ReplicaId(++_lastReplica), new StoreId(store), IncarnationOf(store), Member.DefaultPriority);

    private void Elect()
    {
        foreach (var region in _regions.Values.Where(region => !IsLed(region)))
        {
            region.Leader = VotersOf(region).FirstOrDefault(IsRunning, region.Leader);
        }
    }

    private void Create(ulong store, ulong region)
    {
        if (_creators.TryAdd(region, IncarnationOf(store)))
        {
            _regions.Add(region, new SimulatedRegion
            {
                Region = region,
                Members = Configuration.Of([NewMember(store)], []),
                Leader = store,
            });
        }

        Assert.True(
            _creators[region] == IncarnationOf(store),
            $"two stores created region {region}, so it has two leaders in its first term (I-01)");
    }

    private void Report(ulong store) => _placement.Apply(new Report
    {
        Store = TestPlacement.Store(store, freeBytes: _disks[store] - BytesOf(store)) with
        {
            TotalBytes = _disks[store],
            Incarnation = IncarnationOf(store).ToString(),
            HasKafkaAddress = StateAt(store).HasQueue ? !WithoutKafka.Contains(store) : null,
        },
        Regions =
        [
            .. _regions.Values.Where(region => region.Leader == store && IsLed(region)).Select(ReportOf).Where(
                report => report.IsWorthReporting(State.Regions.GetValueOrDefault(report.Region)?.Report)),
        ],
    });

    private ReportedRegion ReportOf(SimulatedRegion region)
    {
        var stores = MemberStores.Of(region.Members, State);
        return new ReportedRegion
        {
            Region = region.Region,
            Term = 1,
            Version = region.Version,
            Keys = KeyBounds.Of(region.Range),
            Leader = region.Leader,
            Voters = stores.Voters,
            Learners = stores.Learners,
            Bytes = region.Bytes,
            RequestsPerSecond = region.Requests,
        };
    }

    private void Decide()
    {
        var measured = _disks.Keys.Where(IsRunning).ToDictionary(
            store => store, store => new StoreUsage((double)RequestsOf(store) / Capacity, Cores: 1));
        _usage = _usage.After(measured, State, _placement.Time);
        for (var decisions = 0; decisions < 20; decisions++)
        {
            var overview = new ClusterOverview(State, _silence, _placement.Time, new PlacementOptions())
            {
                Usage = _usage,
            };
            var queue = State.HasQueue
                ? new ClusterOverview(State, _silence, _placement.Time, new PlacementOptions(), isQueue: true)
                : null;
            if (PlacementScheduler.FindNext(overview, queue) is not { } decision)
            {
                if (queue is not null && QueueScheduler.FindNext(queue) is { } added)
                {
                    _placement.Apply(added);
                }

                return;
            }

            if (decision.Goal.Voters is { } voters)
            {
                CheckSilence(decision, voters);
            }

            _placement.Apply(decision);
        }
    }

    // A store that is draining loses its replicas in any case, and so does one of too many voters.
    private void CheckSilence(Decide decision, ulong[] voters)
    {
        var options = new PlacementOptions();
        foreach (var store in decision.Voters.Except(voters).Where(store => !State.Stores[store].IsDraining))
        {
            var silence = _silence.GetValueOrDefault(store);
            Assert.False(
                decision.Voters.Length <= Voters && silence >= options.SilentAfter && silence < options.ReplaceAfter,
                $"store {store} is replaced after a measured silence of {silence}: {decision.Reason} (I-90)");
        }
    }

    private void Work(SimulatedRegion region)
    {
        var state = StateAt(region.Leader);
        for (var steps = 0; steps < 20 && state.Regions.GetValueOrDefault(region.Region)?.Goal is { } goal; steps++)
        {
            var target = _regions.GetValueOrDefault(goal.Target);
            var step = GoalSteps.FindNext(
                state, Present(region), goal, target is null || !Has(target, region.Leader) ? null : Present(target));
            switch (step.Kind)
            {
                case StepKind.Reached or StepKind.Impossible:
                    var failure = step.Kind == StepKind.Reached ? null : step.Reason;
                    Report(region.Leader);
                    _placement.Apply(new EndGoal(region.Region, goal.Decision, failure));
                    return;
                case StepKind.ChangeMembers when step.Change?.Steps.Any(IsImpossible) == true:
                case StepKind.TransferLeadership when NextLeader(region, step) == 0:
                    _placement.Apply(new EndGoal(region.Region, goal.Decision, "the store does not answer"));
                    return;
                case StepKind.ChangeMembers:
                    var before = CountCopies(region, state);
                    region.Members = Change(region.Members, step.Change?.Steps ?? []);
                    Assert.True(
                        HasMajority(region, IsRunning),
                        $"decision {goal.Decision} leaves region {region.Region} without a majority (I-90)");
                    if ((region.Range is not null || region.IsQueue)
                        && CountCopies(region, state) < Math.Min(before, Voters))
                    {
                        Assert.Fail($"decision {goal.Decision} leaves region {region.Region} with fewer voters (I-90)\n"
                            + string.Join('\n', State.Decisions.TakeLast(10).Select(
                                one => $"{one.Number}: region {one.Region}: {one.Text}: {one.Reason} {one.Failure}")));
                    }

                    return;
                case StepKind.TransferLeadership:
                    region.Leader = NextLeader(region, step);
                    return;
                case StepKind.MoveChunk when target is not null && IsLed(target):
                    var share = Math.Min(1, (double)ChunkBytes / Math.Max(1, region.Bytes));
                    region.MoveTo(target, step.IsAtEnd, Math.Max(1, (int)((region.End - region.Start) * share)));
                    break;
                default:
                    return;
            }
        }
    }

    // Until a store reports the loss of its disk, no leader can tell it from a store that is down and has its copy.
    private int CountCopies(SimulatedRegion region, PlacementState state) => region.Members.Members.ToArray().Count(
        member => member.Incarnation == IncarnationOf(member.Store.Value) || string.Equals(
            state.Stores.GetValueOrDefault(member.Store.Value)?.Report.Incarnation,
            member.Incarnation.ToString(),
            StringComparison.Ordinal));

    // Returns 0 if no store can become the leader.
    private ulong NextLeader(SimulatedRegion region, RegionStep step) => VotersOf(region).FirstOrDefault(
        store => store != region.Leader && IsRunning(store)
            && (!region.Members.TryGetMember(step.NextLeader, out var next) || next.Store.Value == store));

    private bool IsImpossible(MemberChange step) =>
        step.Kind != MemberChangeKind.Remove && !IsRunning(step.Member.Store.Value);

    private bool Has(SimulatedRegion region, ulong store) => VotersOf(region).Contains(store);

    // A store that has lost its data counts as disconnected until the region has a new member on it.
    private PresentRegion Present(SimulatedRegion region) => new()
    {
        Region = region.Region,
        Store = region.Leader,
        Members = region.Members,
        Range = region.Range,
        Bytes = region.Bytes,
        IsConnected = store => IsRunning(store) && Has(region, store),
    };

    private Configuration Change(Configuration configuration, IReadOnlyList<MemberChange> steps)
    {
        var voters = configuration.Members.ToArray().ToList();
        foreach (var step in steps)
        {
            if (step.Kind == MemberChangeKind.Remove)
            {
                voters.RemoveAll(member => member.Store == step.Member.Store);
            }
            else
            {
                Assert.Equal(MemberChangeKind.AddVoter, step.Kind);
                voters.Add(NewMember(step.Member.Store.Value));
            }
        }

        return Configuration.Of(voters, []);
    }
}
