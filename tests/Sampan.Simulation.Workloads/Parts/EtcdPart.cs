using Sampan.Base;
using Sampan.Model;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Parts;

/// <summary>The keys and watches of etcd's state machine.</summary>
internal sealed class EtcdPart(SimulationWorld world) : ProductPart(world)
{
    private readonly Dictionary<GroupId, RevisionChecker> _checkers = world.Checkers.ToDictionary(
        pair => pair.Key,
        pair => new RevisionChecker(pair.Value.History, new Prng(world.Options.Seed + pair.Key.Value)));

    /// <inheritdoc/>
    public override ISimulatedMachine NewRegisters(StoreId store, GroupId group) =>
        new EtcdRegisterMachine(store, group, World.Checkers[group].Applies, _checkers[group]);
}
