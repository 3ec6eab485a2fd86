using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Messages;

/// <summary>The queue regions of all stores: one beside the registers of each group.</summary>
internal sealed class QueueStores
{
    private readonly SimulationWorld _world;
    private readonly Prng _prng;
    private readonly Dictionary<StoreId, QueueProcess> _processes = [];
    private readonly Dictionary<GroupId, MessageQueueChecker> _checkers = [];

    /// <summary>Creates stores without regions.</summary>
    public QueueStores(SimulationWorld world, Prng prng)
    {
        _world = world;
        _prng = prng;
        Options = QueueOptions.Default with
        {
            FileBytes = 256 << prng.NextBelow(5),
            IndexIntervalBytes = 128 << prng.NextBelow(4),

            // The checker's model never forgets a producer, and clocks jump by hours.
            ProducerLifetime = TimeSpan.FromDays(1000),
            UploadIdleTime = world.Options.ElectionTimeout * 5,
            OpenFilesMax = prng.Chance(1, 2) ? 2 : 100,
        };
        Delays = new DelayChecker(world.Checkers[new GroupId(1)].History);
        foreach (var (group, checker) in world.Checkers)
        {
            _checkers.Add(group, new MessageQueueChecker(checker.History, Delays));
        }
    }

    /// <summary>The partitions that producers and consumers use in each region.</summary>
    public static IReadOnlyList<PartitionId> Partitions { get; } = [new(1, 0), new(1, 1), new(2, 0)];

    /// <summary>The sizes of files.</summary>
    public QueueOptions Options { get; }

    /// <summary>Checks the delayed messages of all regions.</summary>
    public DelayChecker Delays { get; }

    /// <summary>The region that a group stores.</summary>
    public static GroupId RegionOf(GroupId group) => new((1UL << 33) + group.Value);

    /// <summary>The replica of a group's region at a store; null if it has none, or is not running.</summary>
    public static SimulatedQueueRegion? Find(SimulatedStore store, GroupId group) =>
        store is { Groups: not null, Process.IsAlive: true }
            && (store.Machines?.Find(group) as CheckedMachine)?.Tested
                is SimulatedQueueRegion { Process.HasFailed: false } region
            ? region
            : null;

    /// <summary>Whether a store's process has crashed, or stops because the disk has failed in a region.</summary>
    public bool IsEnding(SimulatedStore store) => _processes.GetValueOrDefault(store.Id) is { } known
        && known.Process == store.Process && (known.HasFailed || !known.Process.IsAlive);

    /// <summary>The checker of a group's region.</summary>
    public MessageQueueChecker CheckerOf(GroupId group) => _checkers[group];

    /// <summary>The state machines of a run. Clients of the registers append without IDs, trim, and drop.</summary>
    public MachineUnderTest NewMachine() => new()
    {
        Create = () => throw new NotSupportedException("a queue region needs the disk of its store"),
        CreateReplica = (store, group) => ProcessOf(store).Create(group, _checkers[group]),
        DeleteReplica = (store, group) => ProcessOf(store).Delete(group),
        AttachedOf = ProcessOf,
        BeforeInstall = _world.Options.Provoked == RareSituation.DamagedQueueSnapshot ? PlanLoss : null,
        NextCommand = prng => prng.NextBelow(40) switch
        {
            0 => QueueCommands.Drop(DrawOther(prng).Topic),
            1 => QueueCommands.Trim(new PartitionTrim(DrawAny(prng), prng.NextBetween(-1, 200), prng.Chance(1, 2))),
            < 5 => QueueCommands.Append(DrawBatch(prng), DrawBatch(prng)),
            _ => QueueCommands.Append(DrawBatch(prng)),
        },
    };

    /// <summary>Sometimes damages a file of a running store, if the groups can do without that store.</summary>
    public void MaybeDamage()
    {
        var store = _world.Stores[_prng.NextBelow(_world.Stores.Count)];
        if (_world is { Shape.DamagesDisks: true, HaveFaultsStopped: false }
            && Find(store, _world.AnyGroup(_prng)) is { Process.IsIdle: true } region
            && DiskLossRules.CanLose(_world, [store]) && region.Process.TryDamage())
        {
            _world.Trace.Add(store.Id, "has a damaged file of the queue");
        }
    }

    /// <summary>Damages copies of the disks of all replicas of some group, and checks their repair.</summary>
    public void DamageAllReplicas()
    {
        var group = _world.AnyGroup(_prng);
        var disks = _world.Stores.Where(store => !store.IsDamaged).Select(store => Find(store, group))
            .OfType<SimulatedQueueRegion>().Select(region => region.Process.CopyDisk());
        new SharedDamage(group, Options, _checkers[group], _prng).Run(disks);
    }

    private static PartitionId DrawOther(Prng prng) => new(3 + prng.NextBelow(8), 0);

    private static PartitionId DrawAny(Prng prng) =>
        prng.Chance(1, 4) ? DrawOther(prng) : Partitions[prng.NextBelow(Partitions.Count)];

    private static PartitionBatch DrawBatch(Prng prng) =>
        new(DrawAny(prng), SimulatedBatch.Draw(prng, producer: -1, epoch: -1, sequence: -1));

    // A store has a snapshot that names files only for a short time after a transfer.
    private void PlanLoss(StoreId id) => _world.PlanAfter(_prng.NextBelow(TimeSpan.FromMilliseconds(20)), () =>
    {
        if (!_world.HaveFaultsStopped && _world.StoreOf(id) is { IsDamaged: false, Process.IsAlive: true } store
            && DiskLossRules.CanLose(_world, [store]))
        {
            _processes[id].LoseFiles();
        }
    });

    private QueueProcess ProcessOf(StoreId id)
    {
        var store = _world.StoreOf(id);
        var process = store.Process ?? throw new InvalidOperationException("the store does not run");
        if (_processes.GetValueOrDefault(id) is { } known && known.Process == process)
        {
            return known;
        }

        // The former one is not disposed: its process was killed.
        var next = _processes[id] = new QueueProcess(store, process, Options, _prng.Fork());
        PlanCheckpoints(store, next);
        foreach (var group in _world.GroupIds)
        {
            new SimulatedRepairs(_world, store, next, group, _prng.Fork()).Plan();
        }

        return next;
    }

    // Some stores write them rarely, so that a crash loses much.
    private void PlanCheckpoints(SimulatedStore store, QueueProcess process) => _world.PlanAfter(
        TimeSpan.FromMilliseconds(1 + _prng.NextBelow(store.Id.Value % 2 == 0 ? 400 : 40)),
        () =>
        {
            if (!process.Process.IsAlive)
            {
                return;
            }

            // On a slow disk, checkpoints must leave time for commands.
            foreach (var group in process.IsIdle ? _world.GroupIds : [])
            {
                if (Find(store, group) is { } region)
                {
                    region.Run("checkpoints", region.StepCheckpoint);
                }
            }

            PlanCheckpoints(store, process);
        });
}
