using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Network;
using Sampan.Simulation.Workloads;
using Sampan.Storage.Identity;
using Sampan.Store;
using Sampan.Testing.Files;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Stores;

/// <summary>The parts of one process run of a store.</summary>
internal sealed class StoreLifecycle : IWorkerAlarm
{
    /// <summary>The data directory.</summary>
    public const string DataPath = "/store";

    // In one of so many seeds, new stores start before their log segments are preallocated. A loss of power then leaves
    // files of unsynced zeros, which take long to simulate.
    private const ulong SeedsPerEarlyStart = 16;

    private static readonly string[] _threadNames =
        ["group-0", "apply-worker", "log-writer", "snapshot-worker"];

    private readonly SimulationWorld _world;
    private readonly SimulatedStore _owner;
    private readonly StoreImage _image;
    private readonly SimulatedTransport _transport;
    private readonly StoreOptions _options;
    private readonly StoreThreads _threads;
    private readonly Prng _prng;
    private readonly SimulatedFileSystem _files;
    private readonly Dictionary<GroupId, GroupStatus> _seen = [];

    /// <summary>Creates the parts of a new process run.</summary>
    public StoreLifecycle(SimulationWorld world, SimulatedStore owner, Prng prng, SimulatedFileSystem files)
    {
        _world = world;
        _owner = owner;
        _image = owner.Image;
        _files = files;
        var heartbeat = owner.Timeout / 6;
        Process = world.Timeline.Launch(
            $"store {owner.Id}",
            owner.Speed.Latencies,
            new WorkerThreadOptions { SlowCallLimit = heartbeat / 2, StallLimit = owner.Timeout },
            this);
        Process.DiskHangsUntil = owner.Speed.HangsUntil;
        Process.Clock.RatePpm = DrawRate(world.Shape.ClockRatePpmMax, prng);
        if (Process.Clock.RatePpm != 0)
        {
            world.FaultCounts.Count(FaultKind.ClockDrifts, owner.Id);
        }

        Process.RoundEnded = LookAtGroups;
        files.Time = Process.FileTime;
        _transport = new SimulatedTransport(world.Network, owner.Id, Process) { Leaving = CheckLeaving };
        var saves = world.Shape.HasDurableMachines
            ? new MachineSaves(
                owner.MachineDisk,
                Process,
                every: owner.Id.Value % 2 == 0 ? 8UL : 1UL,
                world.Shape.CompactsToDurableStates)
            : null;
        Machines = new SimulatedMachines(owner.Id, world.Part, world.Machine, world.Checkers, saves);
        Events = new CheckedStoreEvents(world, owner.Id, _image, Process);
        _options = DrawOptions(world, owner, prng);
        var workers = prng.Chance(1, 4)
            ? StoreThreads.For(processors: 16)
            : new() { GroupWorkers = prng.Chance(1, 8) ? 2 : 1, ApplyWorkers = (int)(owner.Id.Value % 2) + 1 };
        _threads = workers with
        {
            DiskApplyWorkers = world.Shape.HasDurableMachines || world.Shape.HasQueue ? 2 : 0,
        };
        _prng = prng.Fork();
    }

    /// <summary>Its threads, clock and pending completions.</summary>
    public SimulatedProcess Process { get; }

    /// <summary>Its state machines.</summary>
    public SimulatedMachines Machines { get; }

    /// <summary>Its events.</summary>
    public CheckedStoreEvents Events { get; }

    /// <summary>Its groups, once it runs.</summary>
    public IGroupDirectory? Groups { get; private set; }

    /// <summary>
    /// Builds the store, which takes simulated time, and then starts it. It may lose power before it runs, or be unable
    /// to start with its disk.
    /// </summary>
    public void Begin(Action started) => Process.Run("start", () =>
    {
        if (TryBuild() is not { } built)
        {
            return;
        }

        // The log does not notify when segments become free, so the preallocation worker polls.
        Process.Runner.RunAfter("log-spares", "log-writer");
        _image.Incarnation = built.Identity.Incarnation;
        Process.Post(() =>
        {
            Groups = built.Groups;
            foreach (var raftGroup in Groups.List())
            {
                if (raftGroup is RaftGroup { Core: { } core }
                    && _world.Checkers.TryGetValue(raftGroup.Id, out var checker))
                {
                    checker.Started(_image, _owner.Id, core, isDamaged: _owner.IsDamaged);
                }
            }

            built.Start();
            started();
            LookAtGroups();
        });
    });

    /// <summary>Ends the process run.</summary>
    public void End() => _transport.Die();

    /// <summary>Sets its speed.</summary>
    public void Adopt(StoreSpeed speed)
    {
        Process.Latencies = speed.Latencies;
        Process.DiskHangsUntil = speed.HangsUntil;
    }

    /// <summary>Sets the error of its wall clock.</summary>
    public void SetWall(TimeSpan skew) => Process.Clock.WallOffset = skew;

    /// <summary>Pauses one of its threads.</summary>
    public void PauseThread(Prng prng, TimeSpan duration) =>
        Process.PauseThread(_threadNames[prng.NextBelow(_threadNames.Length)], duration);

    /// <inheritdoc/>
    public void WorkerFailed(string worker, Exception cause) => _owner.WorkerFailed(this, worker, cause);

    /// <inheritdoc/>
    public void WorkerSlow(string worker)
    {
    }

    /// <inheritdoc/>
    public void WorkerStalled(string worker)
    {
    }

    private BuiltStore? TryBuild()
    {
        try
        {
            return StoreBuilder.Build(new StoreParts
            {
                Options = _options,
                Threads = _threads,
                Files = _files,
                DataPath = DataPath,
                SegmentBytes = _world.Shape.SegmentBytes,
                PreallocatesFirst = _world.Options.Seed % SeedsPerEarlyStart != 0,
                Transport = _transport,
                Machines = Machines,
                Runner = Process.Runner,
                Completions = Process.Completions,
                Time = Process.Clock,
                Prng = _prng,
                Events = Events,
                LogTap = new LogTap(_world, _owner.Id, _image, Process),
            });
        }
        catch (Exception cause) when (cause is StorageDamagedException or StorageFullException or StoreRefusedException
            or FileSystemException)
        {
            var at = Process.Now;
            _world.Plan(at, () => _owner.StartFailed(this, cause));
            return null;
        }
    }

    // The claims of a message are checked against the disk at the time it is sent.
    private void CheckLeaving(StoreMessage message)
    {
        _world.Trace.Add(_owner.Id, "sends", message.Raft ?? message.Snapshot?.Kind ?? (object)message.Kind);
        if (message.Raft is { } raft && _world.Checkers.TryGetValue(message.Group, out var checker))
        {
            checker.Leaving(_image, _owner.Id, raft, Process.Now);
        }
    }

    // After a worker's round, its changes in a group are published.
    private void LookAtGroups()
    {
        if (Groups is null)
        {
            return;
        }

        // This runs after each round, and List sorts.
        foreach (var group in _world.GroupIds)
        {
            if (!Groups.TryGet(group, out var raftGroup))
            {
                continue;
            }

            var status = raftGroup.Status;
            if (_seen.TryGetValue(raftGroup.Id, out var seen) && ReferenceEquals(seen, status))
            {
                continue;
            }

            _seen[raftGroup.Id] = status;
            var checker = _world.Checkers[raftGroup.Id];
            if (status.Failure is { } failure)
            {
                JudgeEnd(checker, raftGroup.Id, failure);
            }
            else if (raftGroup is RaftGroup { Core: { } core })
            {
                checker.Look(_image, _owner.Id, core, Process);
            }
        }
    }

    // A replica may stop only because it was removed or its store failed.
    private void JudgeEnd(GroupChecker checker, GroupId group, string failure)
    {
        if (checker.History.Failure is { } contradiction)
        {
            throw contradiction;
        }

        if (!failure.Contains("was removed", StringComparison.Ordinal) && _world.Part?.IsEnding(_owner) != true
            && !failure.StartsWith("the store has failed", StringComparison.Ordinal))
        {
            throw new SimulationFailedException($"group {group} at store {_owner.Id} stopped: {failure}");
        }
    }

    // Often the maximum drift, so that two clocks differ as much as allowed.
    private static int DrawRate(int ppmMax, Prng prng) => prng.NextBelow(4) switch
    {
        0 => 0,
        1 => ppmMax,
        2 => -ppmMax,
        _ => prng.NextBetween(-ppmMax, ppmMax),
    };

    // An entry has all keys that move, two batches of messages, the members of a consumer group, or all alarms.
    private static int CommandBytesOf(SimulationWorld world) => world.Shape.Workload switch
    {
        SimulatedWorkload.Regions or SimulatedWorkload.Transactions or SimulatedWorkload.Alarms => 8192,
        SimulatedWorkload.ConsumerGroups => 14_000,
        SimulatedWorkload.Queue => 4096,
        _ => 1024,
    };

    private static StoreOptions DrawOptions(SimulationWorld world, SimulatedStore owner, Prng prng) => new()
    {
        Store = owner.Id,
        ClusterId = 1,
        Incarnation = new Incarnation(prng.Next() | 1, prng.Next()),
        Boot = new BootId(prng.Next()),
        Peers = world.Shape.ListsPeers
            ? [.. world.Stores.Select(store => store.Id).Where(id => world.Network.IsListed(owner.Id, id))]
            : [],
        ElectionTimeout = owner.Timeout,
        HeartbeatInterval = world.Options.ElectionTimeout / 6,
        HibernateAfter = world.Shape.HibernateAfter,
        ElectionRoundTrip = TimeSpan.FromMilliseconds(10),
        LeaseReads = world.Shape.LeaseReads && !(world.Shape.HasMixedSettings && owner.Id.Value % 2 == 1),
        AppendBytesMax = world.Shape.AppendBytesMax,
        InflightMessagesMax = world.Shape.InflightMessagesMax,
        CatchUpEntriesMax = world.Shape.CatchUpEntriesMax,
        SnapshotEntries = (ulong)prng.NextBetween(1, prng.Chance(1, 2) ? 10 : 100),
        SnapshotLogBytes = owner.Id.Value % 3 == 0 ? 2048 : 256 * 1024 * 1024,
        SnapshotGrowthPercent = owner.Id.Value % 2 == 0 ? 0 : 100,
        CompactionMarginEntries = (ulong)prng.NextBelow(prng.Chance(1, 2) ? 2 : 20),
        EntryCacheBytesMax = prng.Chance(1, 2) ? 1 : 64 * 1024 * 1024,
        PendingProposalsMax = prng.Chance(1, 8) ? 2 : 1024,
        CommandBytesMax = CommandBytesOf(world),
        SnapshotReceivesMax = owner.Id.Value % 2 == 0 ? 1 : 16,
        LogQueueBytesMax = owner.Id.Value % 3 == 0 ? 2 * CommandBytesOf(world) : 32 * 1024 * 1024,
        ApplyBytesMax = owner.Id.Value % 2 == 0 ? 1 : 64 * 1024 * 1024,
    };
}
