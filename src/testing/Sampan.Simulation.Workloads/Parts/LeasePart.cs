using Sampan.Base;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Parts;

/// <summary>Leases, whose holders use locks and elections, or execute sagas.</summary>
internal sealed class LeasePart(SimulationWorld world) : ProductPart(world)
{
    /// <summary>Checks the sagas; null if there are none.</summary>
    public SagaChecker? Sagas { get; } = world.Shape.Workload == SimulatedWorkload.Sagas
        && world.Checkers[SagaChecker.Group].History is var history
        ? new SagaChecker(history, new AlarmChecker(history, world.Timeline))
        : null;

    /// <inheritdoc/>
    public override MachineUnderTest NewMachine() => LeaseHolders.NewMachine(World, Sagas);

    /// <inheritdoc/>
    public override IPartClients NewClients(RegisterClients clients, Prng prng) =>
        new LeaseHolders(World, clients, Sagas, prng);
}
