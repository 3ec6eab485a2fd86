using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Protocol;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;
using Sampan.Testing.Files;
using Sampan.Testing.Regions;

namespace Sampan.Simulation.Regions;

/// <summary>The regions of all stores. Those of one store share a storage, which survives its crashes.</summary>
internal sealed class RegionStores
{
    private readonly SimulationWorld _world;
    private readonly Prng _prng;
    private readonly Dictionary<StoreId, RegionProcess> _processes = [];

    /// <summary>Creates stores without regions.</summary>
    public RegionStores(SimulationWorld world, Prng prng)
    {
        _world = world;
        _prng = prng;
        Checker = new RegionChecker(RegionOf(new GroupId(1)));
    }

    /// <summary>Knows which region owns each key.</summary>
    public RegionChecker Checker { get; }

    /// <summary>The region that a group stores.</summary>
    public static GroupId RegionOf(GroupId group) => RegionNumber.ToGroup(group.Value);

    /// <summary>The group of a region.</summary>
    public static GroupId GroupOf(GroupId region) => new(RegionNumber.Of(region));

    /// <summary>The replica of a region at a store; null if it has none.</summary>
    public static SimulatedRegion? Find(SimulatedStore store, GroupId region) =>
        (store.Machines?.Find(GroupOf(region)) as CheckedMachine)?.Tested as SimulatedRegion;

    /// <summary>The state machines of a run. Clients of other machines send what no region can read.</summary>
    public MachineUnderTest NewMachine() => new()
    {
        Create = () => throw new NotSupportedException("a region needs the storage of its store"),
        BeforeInstall = store =>
        {
            if (_world is { Options.Provoked: RareSituation.UnreadableSnapshot, HaveFaultsStopped: false })
            {
                _world.StoreOf(store).AddFault(new FileFault { Kind = FileCallKind.Read });
            }
        },
        CreateReplica = (store, group) =>
            ProcessOf(store).Create(RegionOf(group), _world.Shape.CompactsToDurableStates),
        DeleteReplica = (store, group) => ProcessOf(store).Delete(RegionOf(group)),
        NextCommand = prng => prng.Chance(1, 2)
            ? RegionFormat.Write(WriteOperation.Put(ClientKeys.Any(prng), default))
            : new byte[prng.NextBelow(40)],
        NextQuery = prng => prng.Chance(1, 2)
            ? RegionFormat.Get(ClientKeys.Any(prng))
            : RegionFormat.Scan(ClientKeys.Any(prng), [], keysMax: 1 + prng.NextBelow(5)),
    };

    private RegionProcess ProcessOf(StoreId id)
    {
        var store = _world.StoreOf(id);
        var process = store.Process ?? throw new InvalidOperationException("the store does not run");
        var former = _processes.GetValueOrDefault(id);
        if (former?.Process == process)
        {
            return former;
        }

        var isSameDisk = former is not null && former.OwnDisk == store.MachineDisk;
        var next = new RegionProcess(
            process,
            store.MachineDisk,
            isSameDisk && former is not null ? former.Storage.Crash(_prng) : new SimulatedRegionStorage(),
            Checker,
            isSameDisk && former is not null ? former.Promised : []);
        _processes[id] = next;
        PlanFlush(store, next);
        return next;
    }

    // Some stores flush rarely, so that a crash loses much. A full disk delays a flush.
    private void PlanFlush(SimulatedStore store, RegionProcess process)
    {
        var most = store.Id.Value % 2 == 0 ? 2_000 : 100;
        _world.PlanAfter(TimeSpan.FromMilliseconds(1 + _prng.NextBelow(most)), () => Flush(store, process));
    }

    private void Flush(SimulatedStore store, RegionProcess process)
    {
        if (!process.Process.IsAlive)
        {
            return;
        }

        if (process.Storage.ChangedAt > _world.Timeline.Now)
        {
            _world.Plan(process.Storage.ChangedAt, () => Flush(store, process));
            return;
        }

        process.Flush(isFull: store.IsShortOfSpace || (!_world.HaveFaultsStopped && _prng.Chance(1, 10)));
        PlanFlush(store, process);
    }
}
