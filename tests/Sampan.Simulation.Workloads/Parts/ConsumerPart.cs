using Sampan.Base;
using Sampan.Model;
using Sampan.Queue.Catalog;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Consumers;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Parts;

/// <summary>The catalog of the message queue, and a consumer group.</summary>
internal sealed class ConsumerPart(SimulationWorld world) : ProductPart(world)
{
    private readonly Dictionary<GroupId, GenerationChecker> _checkers =
        world.Checkers.ToDictionary(pair => pair.Key, pair => new GenerationChecker(pair.Value.History));

    /// <inheritdoc/>
    public override MachineUnderTest NewMachine() =>
        SimulatedCatalog.NewMachine(_checkers, CatalogCommands.CreateSet());

    /// <inheritdoc/>
    public override IPartClients NewClients(RegisterClients clients, Prng prng) =>
        new ConsumerWorkload(World, clients, _checkers[ConsumerWorkload.Group], new Prng(World.Options.Seed + 0x4E9));
}
