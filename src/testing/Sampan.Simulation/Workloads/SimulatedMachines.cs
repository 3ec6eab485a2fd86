using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Checks;

namespace Sampan.Simulation.Workloads;

/// <summary>Creates the state machines of one process run of a store.</summary>
internal sealed class SimulatedMachines : IStateMachineFactory, IAttachedFiles
{
    private readonly StoreId _store;
    private readonly SimulatedPart? _part;
    private readonly MachineUnderTest? _tested;
    private readonly IReadOnlyDictionary<GroupId, GroupChecker> _checkers;
    private readonly MachineSaves? _saves;
    private readonly SortedDictionary<GroupId, ISimulatedMachine> _machines = [];

    /// <summary>Creates the factory of a store. Its machines are durable if they can be saved.</summary>
    public SimulatedMachines(
        StoreId store,
        SimulatedPart? part,
        MachineUnderTest? tested,
        IReadOnlyDictionary<GroupId, GroupChecker> checkers,
        MachineSaves? saves)
    {
        _saves = saves;
        _store = store;
        _part = part;
        _tested = tested;
        _checkers = checkers;
    }

    /// <summary>The machine of a group; null if it has none here.</summary>
    public ISimulatedMachine? Find(GroupId group) => _machines.GetValueOrDefault(group);

    /// <inheritdoc/>
    public IStateMachine Create(GroupId group)
    {
        ISimulatedMachine machine = _tested is not null
            ? new CheckedMachine(
                _store,
                _checkers[group],
                _tested.CreateReplica?.Invoke(_store, group) ?? _tested.Create(),
                _tested)
            : _part?.NewRegisters(_store, group) ?? NewRegisters(group);
        _machines[group] = machine;
        return machine switch
        {
            RegisterMachine when _saves is { ReplaceSnapshots: true } =>
                new DurableMachine(machine, () => _saves.DurableIndex(group)),
            CheckedMachine { Tested: IPartMachine { ReplacesSnapshots: true } region } =>
                new DurableMachine(machine, () => region.DurableIndex),
            _ => machine,
        };
    }

    /// <inheritdoc/>
    public void Delete(GroupId group)
    {
        _machines.Remove(group);
        _saves?.Save(group, null);
        _tested?.DeleteReplica?.Invoke(_store, group);
    }

    /// <inheritdoc/>
    public bool HasAttached(GroupId group) => _tested?.AttachedOf is not null;

    /// <inheritdoc/>
    public IAttachedSource? OpenAttached(GroupId group, ISnapshotSource snapshot) =>
        _tested?.AttachedOf?.Invoke(_store).OpenAttached(group, new CheckedMachine.Source(snapshot));

    /// <inheritdoc/>
    public IAttachedSink? ReceiveAttached(GroupId group, ISnapshotSource snapshot) =>
        _tested?.AttachedOf?.Invoke(_store).ReceiveAttached(group, new CheckedMachine.Source(snapshot));

    private RegisterMachine NewRegisters(GroupId group) => _saves is null
        ? new RegisterMachine(_store, _checkers[group].Applies)
        : new RegisterMachine(_store, _checkers[group].Applies, group, _saves);
}
