using Sampan.Model;
using Sampan.MultiRaft;
using Sampan.Raft.Events;
using Sampan.Simulation.Checks;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Stores;

/// <summary>Passes the events of a store to the checkers.</summary>
internal sealed class CheckedStoreEvents : IStoreEvents
{
    private readonly IReadOnlyDictionary<GroupId, GroupChecker> _checkers;
    private readonly StoreId _store;
    private readonly StoreImage _image;
    private readonly SimulatedProcess _process;
    private readonly SimulationTrace _trace;

    /// <summary>Creates it for a process run.</summary>
    public CheckedStoreEvents(
        SimulationWorld world, StoreId store, StoreImage image, SimulatedProcess process)
    {
        _checkers = world.Checkers;
        _trace = world.Trace;
        _store = store;
        _image = image;
        _process = process;
    }

    /// <summary>The last warning.</summary>
    public string LastWarning { get; private set; } = string.Empty;

    /// <inheritdoc/>
    public void OnRaftEvent(GroupId group, RaftEvent happened)
    {
        _trace.Add(_store, $"group {group}", happened);
        _checkers[group].Happened(_image, _store, happened, _process.Now);
    }

    /// <inheritdoc/>
    public void OnRemark(string warning)
    {
        _trace.Add(_store, "warning", warning);
        LastWarning = warning;
    }
}
