using System.Diagnostics;
using System.Globalization;
using Sampan.Base;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Transactions;
using Sampan.TestSupport.Levels;
using Xunit.Abstractions;

namespace Sampan.Simulation.Tests;

/// <summary>Tests that whole stores keep their guarantees for every seed, with random clusters and faults.</summary>
public sealed class SeedTests
{
    private const int ShortRunSeeds = 4;
    private const int SeedsMax = 400;
    private const int EtcdSeedsMax = 40;

    // Each also sends alarms after the faults of the cluster, so it takes several times as long.
    private const int AlarmSeedsMax = 12;

    private const int RegionSeedsMax = 20;
    private const int QueueSeedsMax = 6;

    private readonly ITestOutputHelper _output;

    /// <summary>Prints what was run.</summary>
    public SeedTests(ITestOutputHelper output) => _output = output;

    /// <summary>All workloads, so that a new one is simulated without a change here.</summary>
    public static TheoryData<string> Workloads() => [.. Enum.GetNames<SimulatedWorkload>()];

    [Theory]
    [MemberData(nameof(Workloads))]
    [Trait("Level", "Sweep")]
    public void A_short_run_of_each_workload_keeps_every_promise(string workload) =>
        RunAll(
            (ulong)TestLevel.Cases(ShortRunSeeds),
            seed => new SimulationOptions { Seed = 1000 + seed, Workload = Enum.Parse<SimulatedWorkload>(workload) });

    /// <summary>Each seed runs at least 5,000 events. <c>SAMPAN_SEEDS</c> sets the number of seeds.</summary>
    [Fact]
    [Trait("Level", "Nightly")]
    [Trait("Part", "seeds")]
    public void Hundreds_of_seeds_keep_every_promise()
    {
        var seeds = Environment.GetEnvironmentVariable("SAMPAN_SEEDS") is { Length: > 0 } wanted
            ? ulong.Parse(wanted, CultureInfo.InvariantCulture)
            : SeedsMax;
        var total = RunAll(seeds, seed => new SimulationOptions { Seed = seed });
        foreach (var kind in seeds < SeedsMax ? [] : Enum.GetValues<FaultKind>())
        {
            // The rarest kinds happen about once in these seeds, and any change of the store changes the runs.
            while (!total.Faults.ContainsKey(kind))
            {
                Assert.True(++seeds <= SeedsMax * 5, $"{kind} never happened");
                total.Add(Run(new SimulationOptions { Seed = seeds }));
            }
        }
    }

    [Fact]
    [Trait("Level", "Nightly")]
    [Trait("Part", "seeds")]
    public void Etcds_state_machine_stays_equal_on_all_replicas() => RunAll(
        EtcdSeedsMax, seed => new SimulationOptions { Seed = seed, Workload = SimulatedWorkload.Etcd });

    [Fact]
    [Trait("Level", "Nightly")]
    [Trait("Part", "seeds")]
    public void Locks_and_elections_have_one_owner_at_a_time() => RunAll(
        EtcdSeedsMax, seed => new SimulationOptions { Seed = seed, Workload = SimulatedWorkload.Leases });

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "seeds")]
    public void Each_receiver_learns_of_each_alarm_and_of_its_end() => RunAll(
        AlarmSeedsMax, seed => new SimulationOptions { Seed = seed, Workload = SimulatedWorkload.Alarms });

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "seeds")]
    public void Each_key_has_one_owner_while_keys_move_between_regions()
    {
        var total = RunAll(
            RegionSeedsMax, seed => new SimulationOptions { Seed = seed, Workload = SimulatedWorkload.Regions });
        Assert.True(total.Moves >= RegionSeedsMax, $"only {total.Moves} chunks moved");
        Assert.True(total.Backups > 0 && total.Expiries > 0, $"{total.Backups} backups, {total.Expiries} expiries");
    }

    /// <summary>The fence needs too many seeds, so only the longer runs reach it.</summary>
    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "seeds")]
    public void Writes_across_regions_stay_atomic_in_each_situation()
    {
        var missing = Enum.GetNames<TransactionEvent>().ToList();
        missing.Remove(nameof(TransactionEvent.RefusedByFence));
        for (var seed = 1UL; seed <= SeedsMax && missing.Count > 0; seed++)
        {
            var report = Run(new() { Seed = seed, Events = 30_000, Workload = SimulatedWorkload.Transactions });
            missing.RemoveAll(report.Transactions.ContainsKey);
        }

        Assert.Empty(missing);
    }

    [Theory]
    [Trait("Level", "Slow")]
    [InlineData(SimulatedWorkload.Queue)]
    [InlineData(SimulatedWorkload.ConsumerGroups)]
    internal void The_message_queue_keeps_every_promise(SimulatedWorkload workload)
    {
        var total = RunAll(
            QueueSeedsMax, seed => new SimulationOptions { Seed = seed, Events = 10_000, Workload = workload });
        Assert.True(total.QueueSuccesses >= QueueSeedsMax, $"only {total.QueueSuccesses} batches or generations");
    }

    [Theory]
    [InlineData(SimulatedWorkload.Queue, 50)]
    [InlineData(SimulatedWorkload.ConsumerGroups, 3)]
    [Trait("Level", "Slow")]
    internal void Without_faults_the_clients_of_the_message_queue_succeed(SimulatedWorkload workload, int least)
    {
        var options = new SimulationOptions
        {
            Seed = 3,
            Stores = 3,
            Voters = 3,
            Clients = 1,
            HasFaults = false,
            Events = 20_000,
            Workload = workload,
        };
        Assert.InRange(Run(options).QueueSuccesses, least, int.MaxValue);
    }

    /// <summary>Damaged or unreadable snapshots, learners far behind and late moves are no violations.</summary>
    [Theory]
    [Trait("Level", "Nightly")]
    [Trait("Part", "seeds")]
    [InlineData(nameof(RareSituation.DamagedQueueSnapshot), SimulatedWorkload.Queue, 3, 10_000)]
    [InlineData(nameof(RareSituation.RepairedQueueFile), SimulatedWorkload.Queue, 3, 10_000)]
    [InlineData(nameof(RareSituation.RemovedTombstone), SimulatedWorkload.Queue, 3, 10_000)]
    [InlineData(nameof(RareSituation.LongBacklog), SimulatedWorkload.Regions, 1, 50_000)]
    [InlineData(nameof(RareSituation.UnreadableSnapshot), SimulatedWorkload.Regions, 3, 10_000)]
    [InlineData(nameof(RareSituation.LateMove), SimulatedWorkload.Regions, 3, 5_000)]
    internal void Rare_histories_are_accepted(string name, SimulatedWorkload workload, int voters, int events)
    {
        var situation = Enum.Parse<RareSituation>(name);
        var first = new SimulationOptions { Seed = 1, Events = events, Workload = workload, Provoked = situation };
        RunUntil(situation, first with { Voters = voters, Learners = 2 }, seedsMax: 500);
    }

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "seeds")]
    public void A_hundred_groups_on_three_stores_keep_every_promise()
    {
        var options = new SimulationOptions
        {
            Seed = 5,
            Stores = 3,
            Voters = 3,
            Groups = 100,
            Clients = 24,
            Events = 20_000,
        };
        Assert.True(Run(options).Writes > 0);
    }

    [Fact]
    public void Without_faults_no_store_dies_and_calls_succeed()
    {
        var report = Run(
            new SimulationOptions { Seed = 3, Stores = 3, Voters = 3, HasFaults = false, Events = 20_000 });
        Assert.Equal(0, report.Crashes);
        Assert.True(report.Writes > 100, $"{report.Writes} writes, {report.Failures} failures");
    }

    [Theory]
    [Trait("Level", "Slow")]
    [InlineData(1, null)]
    [InlineData(17, null)]
    [InlineData(99, null)]
    [InlineData(7, SimulatedWorkload.Etcd)]
    [InlineData(27, SimulatedWorkload.Leases)]
    [InlineData(13, SimulatedWorkload.Alarms)]
    [InlineData(9, SimulatedWorkload.Regions)]
    [InlineData(11, SimulatedWorkload.Queue)]
    [InlineData(3, SimulatedWorkload.Transactions)]
    [InlineData(12, SimulatedWorkload.ConsumerGroups)]
    internal void A_seed_twice_is_the_same_history(int seed, SimulatedWorkload? workload)
    {
        var options = new SimulationOptions { Seed = (ulong)seed, Workload = workload };
        var (first, second) = (Run(options), Run(options));
        Assert.Equal((first.Hash, first.Events, first.Writes), (second.Hash, second.Events, second.Writes));
        Assert.Equal(first.Faults, second.Faults);
    }

    /// <summary>
    /// After a failure, the seed is not enough. The output also contains the version of the sources, how to reproduce
    /// the failure, and the last events.
    /// </summary>
    [Fact]
    public void A_failure_says_how_to_see_it_again()
    {
        var machine = new MachineUnderTest
        {
            Create = () => throw new InvalidOperationException("never made"),
            NextCommand = _ => new byte[] { 1 },
        };
        var options = new SimulationOptions { Seed = 17, Stores = 3, Voters = 3, Machine = machine };
        var failure = Assert.Throws<SimulationFailedException>(() => ClusterSimulation.Run(options));
        Assert.StartsWith("seed 17, event ", failure.Message, StringComparison.Ordinal);
        Assert.Matches("\ncommit ([0-9a-f]{12}|unknown)", failure.Message);
        Assert.EndsWith("replay: the same SimulationOptions with Seed = 17", failure.Message, StringComparison.Ordinal);
        Assert.All(Enumerable.Range(1, 3), store => Assert.Contains($"store  {store} ", failure.LastEvents));
        Assert.True(failure.Trace.Length >= failure.LastEvents.Length);
        Assert.Equal(
            "eng/sim --seed 17 --events 5000 --stores 3 --voters 3 --workload Etcd --timeout 200 --calm --trace",
            Replay.Command(options with
            {
                Machine = null,
                Workload = SimulatedWorkload.Etcd,
                ElectionTimeout = TimeSpan.FromMilliseconds(200),
                HasFaults = false,
            }));
    }

    private SimulationReport Run(SimulationOptions options) => CheckedRun.Of(options, _output);

    // Any change of the store changes which seed reaches the situation.
    private void RunUntil(RareSituation situation, SimulationOptions first, ulong seedsMax)
    {
        for (var seed = first.Seed; seed < first.Seed + seedsMax; seed++)
        {
            if (Run(first with { Seed = seed }).Situations.Contains(situation))
            {
                _output.WriteLine($"seed {seed} has reached {situation}");
                return;
            }
        }

        Assert.Fail($"None of {seedsMax} seeds has reached {situation}. The first is: {Replay.Command(first)}");
    }

    private Total RunAll(ulong seeds, Func<ulong, SimulationOptions> draw)
    {
        var total = new Total();
        var watch = Stopwatch.StartNew();
        for (var seed = 1UL; seed <= seeds; seed++)
        {
            total.Add(Run(draw(seed)));
        }

        _output.WriteLine(
            $"{seeds} seeds, {total.Events} events, {total.Writes} writes, {total.Crashes} crashes, "
            + $"{total.Events / watch.Elapsed.TotalSeconds:F0} events a second");
        foreach (var (kind, times) in total.Faults)
        {
            _output.WriteLine($"{kind}: {times}");
        }

        Assert.True(total is { Writes: > 0, Crashes: > 0 }, "runs without writes or crashes show nothing");
        return total;
    }

    private sealed class Total
    {
        public long Events { get; private set; }

        public long Writes { get; private set; }

        public long Crashes { get; private set; }

        public long Moves { get; private set; }

        public int Backups { get; private set; }

        public int Expiries { get; private set; }

        public int QueueSuccesses { get; private set; }

        public SortedDictionary<FaultKind, long> Faults { get; } = [];

        public void Add(SimulationReport report)
        {
            Events += report.Events;
            Writes += report.Writes;
            Crashes += report.Crashes;
            QueueSuccesses += report.QueueSuccesses;
            Moves += report.Moves;
            (Backups, Expiries) = (Backups + report.Backups, Expiries + report.Expiries);
            foreach (var (kind, times) in report.Faults)
            {
                Faults[kind] = Faults.GetValueOrDefault(kind) + times;
            }
        }
    }
}
