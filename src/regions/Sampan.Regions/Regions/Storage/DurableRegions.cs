using System.Collections.Concurrent;
using Sampan.Composition;
using Sampan.Engine;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Machine;

namespace Sampan.Regions.Storage;

/// <summary>Creates the state machines of all regions of a store, and makes their state durable.</summary>
internal sealed class DurableRegions : IStateMachineFactory
{
    private readonly IRegionStorage _storage;
    private readonly RegionMachineFactory _machines;
    private readonly ConcurrentDictionary<GroupId, DurableRegion> _regions = new();

    // Guards the conflicts of deleted regions, and their deletion.
    private readonly Lock _gate = new();
    private long _earlierConflicts;

    /// <summary>Regions in this storage.</summary>
    public DurableRegions(IRegionStorage storage)
    {
        _storage = storage;
        _machines = new RegionMachineFactory(storage, RegionNumber.ToGroup(RegionNumber.First));
    }

    /// <summary>Why the storage cannot be used, which stops each region on this store; null if it can.</summary>
    public string? Problem { get; init; }

    /// <summary>Knows the regions whose keys differ from those of the majority; null if none can.</summary>
    public RegionDatabase? Database { get; init; }

    /// <summary>Says when a region may have stored a message.</summary>
    public ChangeSignal Sent { get; } = new();

    /// <inheritdoc/>
    public IStateMachine Create(GroupId group)
    {
        if (Problem is not null)
        {
            throw new NotSupportedException(Problem);
        }

        if (Database?.FindRejection(group) is { } rejection)
        {
            // A member keeps the replica stopped until it replaces the whole database, which it then sets aside.
            if (Database.FailsAlone)
            {
                throw new InvalidDataException(rejection);
            }

            Delete(group);
        }

        return _regions[group] = new DurableRegion((RegionMachine)_machines.Create(group)) { OnMessages = Sent.Raise };
    }

    /// <summary>The regions of this store, in any order.</summary>
    public IEnumerable<KeyValuePair<GroupId, DurableRegion>> All => _regions;

    /// <summary>The <see cref="RegionDeadlines.Conflicts"/> of all regions since the start. Any thread.</summary>
    public long CountConflicts()
    {
        lock (_gate)
        {
            return _earlierConflicts + _regions.Sum(pair => pair.Value.Deadlines.Conflicts);
        }
    }

    /// <summary>Finds a region of this store.</summary>
    public DurableRegion? Find(GroupId group) => _regions.GetValueOrDefault(group);

    /// <inheritdoc/>
    public void Delete(GroupId group)
    {
        DurableRegion? region;
        lock (_gate)
        {
            _earlierConflicts += _regions.TryRemove(group, out region) ? region.Deadlines.Conflicts : 0;
        }

        region?.Close();
        _machines.Delete(group);
        Database?.ForgetRejection(group);
    }

    /// <summary>Divides the memory among the journals, and ends unused ones. Called once a second.</summary>
    public void CheckJournals()
    {
        var journals = Math.Max(1, _regions.Count(pair => pair.Value.Journal is not null));
        foreach (var (_, region) in _regions)
        {
            if (region.Journal?.Check(journals) == false)
            {
                region.EndJournal();
            }
        }
    }

    /// <summary>Whether a region has applied so many entries that are not durable yet; never for 0.</summary>
    public bool HasUnflushed(ulong entries) =>
        entries > 0 && _regions.Any(pair => pair.Value.WrittenIndex >= pair.Value.DurableIndex + entries);

    /// <summary>
    /// Makes the present state of all regions durable, so that their logs can be compacted. One thread at a time, while
    /// others apply commands. Returns false if the disk is full.
    /// </summary>
    public bool TryFlush()
    {
        // The flush includes what was written before it began, and perhaps more.
        var written = _regions.Values.Select(region => (Region: region, Index: region.WrittenIndex)).ToArray();
        try
        {
            _storage.Flush();
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            return false;
        }

        foreach (var (region, index) in written)
        {
            region.Flushed(index);
        }

        return true;
    }
}
