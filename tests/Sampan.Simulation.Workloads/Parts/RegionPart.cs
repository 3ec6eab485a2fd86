using Sampan.Base;
using Sampan.Simulation.Regions;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Parts;

/// <summary>The key-value store.</summary>
internal sealed class RegionPart(SimulationWorld world) : ProductPart(world)
{
    private readonly RegionStores _stores = new(world, new Prng(world.Options.Seed + 0x4E6));

    /// <inheritdoc/>
    public override MachineUnderTest NewMachine() => _stores.NewMachine();

    /// <inheritdoc/>
    public override IPartClients NewClients(RegisterClients clients, Prng prng) =>
        new RegionWorkload(World, _stores, clients, new Prng(World.Options.Seed + 0x4E7));
}
