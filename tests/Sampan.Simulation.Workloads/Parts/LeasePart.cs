using Sampan.Base;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Parts;

/// <summary>Leases, whose holders use locks and elections, or raise alarms.</summary>
internal sealed class LeasePart(SimulationWorld world) : ProductPart(world)
{
    // Null in the workload without alarms.
    private readonly AlarmChecker? _alarms = world.Shape.Workload == SimulatedWorkload.Alarms
        ? new AlarmChecker(world.Checkers[AlarmChecker.Group].History, world.Timeline)
        : null;

    /// <inheritdoc/>
    public override MachineUnderTest NewMachine() => LeaseHolders.NewMachine(World, _alarms);

    /// <inheritdoc/>
    public override IPartClients NewClients(RegisterClients clients, Prng prng) =>
        new LeaseHolders(World, clients, _alarms, prng);
}
