using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft;
using Sampan.MultiRaft.Abstractions;
using Sampan.Raft.Events;
using Sampan.Storage.Identity;
using Sampan.Storage.Recovery;
using Sampan.Store;
using Sampan.Testing.Files;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Tests.Scenarios;

/// <summary>A whole store on a simulated disk, which can fail, be recovered and restart.</summary>
internal sealed class ScenarioStore : IStateMachineFactory, IStoreEvents, IWorkerAlarm
{
    /// <summary>The group.</summary>
    public static readonly GroupId GroupId = new(1);

    /// <summary>The election timeout of the group.</summary>
    public static readonly TimeSpan ElectionTimeout = TimeSpan.FromMilliseconds(300);

    /// <summary>The data directory.</summary>
    public const string DataPath = "/store";

    private readonly SimulatedTimeline _timeline;
    private readonly ScenarioNetwork _network;
    private readonly Prng _prng;
    private SimulatedProcess? _process;
    private ScenarioTransport? _transport;
    private IGroupDirectory? _groups;

    /// <summary>Creates a store with an empty disk.</summary>
    public ScenarioStore(SimulatedTimeline timeline, ScenarioNetwork network, Prng prng, ulong id)
    {
        _timeline = timeline;
        _network = network;
        _prng = prng;
        Id = new StoreId(id);
        Files = new SimulatedFileSystem(prng.Fork());
    }

    /// <summary>The store.</summary>
    public StoreId Id { get; }

    /// <summary>Its disk.</summary>
    public SimulatedFileSystem Files { get; private set; }

    /// <summary>The state machine of the current or last process run.</summary>
    public HistoryMachine Machine { get; private set; } = new();

    /// <summary>Creates other state machines than <see cref="Machine"/>, if it is set.</summary>
    public IStateMachineFactory? Machines { get; set; }

    /// <summary>The warnings of this process run.</summary>
    public List<string> Remarks { get; } = [];

    /// <summary>Whether it is running.</summary>
    public bool IsUp => _process is not null;

    /// <summary>Whether a disk failure may stop it. Otherwise, the test fails.</summary>
    public bool MayFail { get; set; }

    /// <summary>
    /// Whether its program passes the same boot ID and random numbers to every process run, instead of new ones.
    /// </summary>
    public bool RepeatsItself { get; set; }

    /// <summary>Why this process run did not start, or why it ended; null if neither happened.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>The number of messages that it sent in this process run.</summary>
    public long Sent => _transport?.Sent ?? 0;

    /// <summary>Why it refused other stores in this process run.</summary>
    public IReadOnlyList<string> Refusals => _transport?.Refusals ?? [];

    /// <summary>The group, if it has a replica on this store.</summary>
    public IRaftGroup? Group =>
        _groups is not null && _groups.TryGet(GroupId, out var group) ? group : null;

    /// <summary>
    /// Starts the store. If a configuration is given and the group does not exist, bootstraps the group with it.
    /// </summary>
    public void Start(Configuration? initial)
    {
        Assert.Null(_process);
        Remarks.Clear();
        Failure = null;
        var process = _timeline.Launch($"store {Id}", new SimulatedLatencies(), Watch(), this);
        process.Clock.RatePpm = _prng.NextBetween(-20_000, 20_000);
        var transport = new ScenarioTransport(_network, Id, process);
        Files.Time = process.FileTime;
        (_process, _transport) = (process, transport);
        process.Run("start", () =>
        {
            if (Build(process, transport) is not { } built)
            {
                return;
            }

            // Otherwise it could recycle a segment that the writer frees at a later simulated time.
            process.Runner.RunAfter("log-spares", "log-writer");
            process.Post(() =>
            {
                _groups = built.Groups;
                built.Start();
            });

            // This may be before or after the first connection to another store.
            var delay = TimeSpan.FromMilliseconds(_prng.NextBelow(40));
            _timeline.Schedule(_timeline.Now.After(delay), () => process.Post(() =>
            {
                if (_process == process && initial is not null && Group is null)
                {
                    _ = built.Groups.CreateAsync(GroupId, initial, CancellationToken.None).AsTask();
                }
            }));
        });
    }

    /// <summary>Stops the store by a power failure. Unsynced data may be lost.</summary>
    public void LosePower() => Die(at => Files.Crash(_prng.Fork(), at));

    /// <summary>Kills the process. All its writes remain.</summary>
    public void Kill() => Die(Files.Kill);

    /// <summary>Replaces its disk, by default with an empty one.</summary>
    public void LoseDisk(SimulatedFileSystem? other = null)
    {
        Assert.Null(_process);
        Files = other ?? new SimulatedFileSystem(_prng.Fork());
    }

    /// <summary>
    /// Recovers the store, which gives up the others. The power fails several times at random file system calls. After
    /// each failure, the store must have either the old or the new state. In the end, the recovery succeeds.
    /// </summary>
    public RecoveryPlan Recover()
    {
        Assert.Null(_process);
        var before = Assert.Single(Look().Groups).Last;
        for (var attempt = _prng.NextBelow(4); attempt > 0; attempt--)
        {
            Files.CrashAt(Files.CallCount + 1 + _prng.NextBelow(60), (CrashPoint)_prng.NextBelow(3));
            try
            {
                new MajorityRecovery(Files, DataPath).Run();
            }
            catch (SimulatedCrashException)
            {
                Files = Files.Crash(_prng.Fork());
            }

            if (!Files.HasCrashed)
            {
                Files = Files.Crash(_prng.Fork());
            }

            var found = Assert.Single(Look().Groups);
            var isOld = found.Outcome == RecoveryOutcome.Recovered && found.Last == before;
            var isNew = found.Outcome == RecoveryOutcome.Alone && found.Last.Index == before.Index + 1;
            Assert.True(isOld || isNew, $"{found.Outcome} {found.Last}, before {before}");
        }

        new MajorityRecovery(Files, DataPath).Run();
        var plan = Look();
        Assert.Equal(RecoveryOutcome.Alone, Assert.Single(plan.Groups).Outcome);
        return plan;
    }

    /// <summary>Returns the plan of a recovery without executing it.</summary>
    public RecoveryPlan Look() => new MajorityRecovery(Files, DataPath).Look();

    /// <inheritdoc/>
    public IStateMachine Create(GroupId group) => Machine = new HistoryMachine();

    /// <inheritdoc/>
    public void Delete(GroupId group) => Machine = new HistoryMachine();

    /// <inheritdoc/>
    public void OnRaftEvent(GroupId group, RaftEvent happened)
    {
    }

    /// <inheritdoc/>
    public void OnRemark(string remark) => Remarks.Add(remark);

    /// <inheritdoc/>
    public void WorkerFailed(string worker, Exception cause) => Failure = MayFail
        ? cause
        : throw new InvalidOperationException($"store {Id}: {worker} failed: {cause}", cause);

    /// <inheritdoc/>
    public void WorkerSlow(string worker)
    {
    }

    /// <inheritdoc/>
    public void WorkerStalled(string worker)
    {
    }

    private void Die(Func<Instant, SimulatedFileSystem> left)
    {
        if (_process is not null)
        {
            _process.Crash();
            _transport?.Stop();
            Files = left(_process.DiedAt);
            (_process, _groups) = (null, null);
        }
    }

    private BuiltStore? Build(SimulatedProcess process, ScenarioTransport transport)
    {
        try
        {
            return StoreBuilder.Build(Parts(process, transport));
        }
        catch (Exception refusal) when (MayFail
            && refusal is FileSystemException or StorageDamagedException or StoreRefusedException)
        {
            Failure = refusal;
            return null;
        }
    }

    private StoreParts Parts(SimulatedProcess process, ScenarioTransport transport) => new()
    {
        Options = new StoreOptions
        {
            Store = Id,
            ClusterId = 1,
            Incarnation = new Incarnation(_prng.Next() | 1, _prng.Next()),
            Boot = RepeatsItself ? new BootId(7) : new BootId(_prng.Next()),
            ElectionTimeout = ElectionTimeout,
            HeartbeatInterval = ElectionTimeout / 6,
            ElectionRoundTrip = TimeSpan.FromMilliseconds(10),
            SnapshotEntries = (ulong)_prng.NextBetween(20, 100),
            SnapshotGrowthPercent = 0,
            CompactionMarginEntries = (ulong)_prng.NextBelow(20),
            CommandBytesMax = 1024,
        },
        Threads = new StoreThreads { GroupWorkers = _prng.Chance(1, 2) ? 1 : 4 },
        Files = Files,
        DataPath = DataPath,
        SegmentBytes = 128 * 1024,
        Transport = transport,
        Machines = Machines ?? this,
        Runner = process.Runner,
        Completions = process.Completions,
        Time = process.Clock,
        Prng = RepeatsItself ? new Prng(7) : _prng.Fork(),
        Events = this,
    };

    private static WorkerThreadOptions Watch() => new()
    {
        SlowCallLimit = TimeSpan.FromSeconds(10),
        StallLimit = TimeSpan.FromSeconds(60),
    };
}
