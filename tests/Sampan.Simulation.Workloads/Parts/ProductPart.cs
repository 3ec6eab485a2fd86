using Sampan.Simulation.Checks;

namespace Sampan.Simulation.Parts;

/// <summary>What all parts share: the check of which stores are safe to stop.</summary>
internal abstract class ProductPart(SimulationWorld world) : SimulatedPart
{
    private readonly StopChecker _stops = new(world);

    /// <summary>The simulation.</summary>
    protected SimulationWorld World => world;

    /// <summary>Creates the part of a run. <see cref="SimulatedPart.Factory"/> finds this method by its name.</summary>
    public static SimulatedPart Create(SimulationWorld world) => world.Shape.Workload switch
    {
        _ when world.Options.Machine is not null => new EnginePart(world),
        SimulatedWorkload.Etcd => new EtcdPart(world),
        SimulatedWorkload.Leases or SimulatedWorkload.Alarms => new LeasePart(world),
        SimulatedWorkload.Regions or SimulatedWorkload.Transactions => new RegionPart(world),
        SimulatedWorkload.Queue => new QueuePart(world),
        SimulatedWorkload.ConsumerGroups => new ConsumerPart(world),
        _ => new EnginePart(world),
    };

    /// <inheritdoc/>
    public override void AfterEvent() => _stops.MaybeCheck();

    private sealed class EnginePart(SimulationWorld world) : ProductPart(world);
}
