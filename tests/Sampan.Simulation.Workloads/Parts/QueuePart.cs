using Sampan.Base;
using Sampan.Simulation.Messages;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;
using Sampan.Testing.Files;

namespace Sampan.Simulation.Parts;

/// <summary>The regions of the message queue.</summary>
internal sealed class QueuePart(SimulationWorld world) : ProductPart(world)
{
    private readonly QueueStores _stores = new(world, new Prng(world.Options.Seed + 0x4E8));

    /// <inheritdoc/>
    public override MachineUnderTest NewMachine() => _stores.NewMachine();

    /// <inheritdoc/>
    public override IPartClients NewClients(RegisterClients clients, Prng prng) =>
        new QueueWorkload(World, _stores, clients, new Prng(World.Options.Seed + 0x4E9));

    /// <inheritdoc/>
    public override bool IsEnding(SimulatedStore store) => _stores.IsEnding(store);

    /// <summary>
    /// Queue regions rely on the administrator here (docs/internals/queue-format.md): until the file system is mounted
    /// again, it can show names that the disk lacks, and no later sync writes them.
    /// </summary>
    public override bool NeedsReboot(FileCall call) =>
        call.Kind == FileCallKind.SyncDirectory && QueueProcess.HasNamesIn(call.Path);
}
