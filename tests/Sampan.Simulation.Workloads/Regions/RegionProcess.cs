using Sampan.Model;
using Sampan.Regions.Storage;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Workloads;
using Sampan.Testing.Regions;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Regions;

/// <summary>The regions of a store during one process run.</summary>
internal sealed class RegionProcess
{
    // So small that rows are evicted during a run.
    private const int RowCacheBytes = 8 << 10;

    private readonly RegionChecker _checker;
    private readonly DurableRegions _machines;
    private readonly SortedDictionary<GroupId, SimulatedRegion> _regions = [];

    /// <summary>
    /// Opens the storage that the former process run has left, and the indexes up to which it was durable.
    /// </summary>
    public RegionProcess(
        SimulatedProcess process,
        MachineDisk disk,
        SimulatedRegionStorage found,
        RegionChecker checker,
        Dictionary<GroupId, ulong> promised)
    {
        Process = process;
        OwnDisk = disk;
        Storage = new RegionDisk(process, found);
        Promised = promised;
        _checker = checker;
        _machines = new DurableRegions(new CachedStorage(Storage, RowCacheBytes));
    }

    /// <summary>The process.</summary>
    public SimulatedProcess Process { get; }

    /// <summary>Identifies the disk, which can be replaced by an empty one.</summary>
    public MachineDisk OwnDisk { get; }

    /// <summary>The storage.</summary>
    public RegionDisk Storage { get; }

    /// <summary>The last durable index of each region, up to which its log may have been deleted.</summary>
    public Dictionary<GroupId, ulong> Promised { get; }

    /// <summary>Opens a region, whose log is compacted with or without snapshots.</summary>
    public SimulatedRegion Create(GroupId region, bool replacesSnapshots)
    {
        var machine = (DurableRegion)_machines.Create(region);
        var promised = Promised.GetValueOrDefault(region);
        if (machine.AppliedIndex < promised)
        {
            RegionChecker.Fail(
                "I-89",
                region,
                $"its storage has index {machine.AppliedIndex} after a crash, but {promised} was durable");
        }

        return _regions[region] = new SimulatedRegion(region, machine, Storage, _checker)
        {
            ReplacesSnapshots = replacesSnapshots,
        };
    }

    /// <summary>Deletes a replica that was removed.</summary>
    public void Delete(GroupId region)
    {
        _regions.Remove(region);
        Promised.Remove(region);
        _machines.Delete(region);
    }

    /// <summary>Makes all regions durable, unless the disk is full.</summary>
    public void Flush(bool isFull)
    {
        Storage.IsFull = isFull;
        if (_machines.TryFlush())
        {
            Storage.Settle();
        }

        Storage.IsFull = false;
        foreach (var (id, region) in _regions)
        {
            Promised[id] = region.DurableIndex;
        }
    }
}
