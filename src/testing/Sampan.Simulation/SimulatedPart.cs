using Sampan.Base;
using Sampan.Model;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;
using Sampan.Testing.Files;

namespace Sampan.Simulation;

/// <summary>
/// A part of Sampan in one run, such as the queue: its state machines, clients and checks. The parts are in
/// <c>tests/Sampan.Simulation.Workloads</c>, because they depend on most of Sampan.
/// </summary>
internal abstract class SimulatedPart
{
    private const string FactoryName = "Sampan.Simulation.Parts.ProductPart, Sampan.Simulation.Workloads";

    /// <summary>Creates the part for the workload of a run; null outside of Sampan's own tests.</summary>
    public static Func<SimulationWorld, SimulatedPart>? Factory { get; } =
        Type.GetType(FactoryName)?.GetMethod("Create")?.CreateDelegate<Func<SimulationWorld, SimulatedPart>>();

    /// <summary>Whether a workload can run in this process.</summary>
    public static bool IsAvailable(SimulatedWorkload workload) =>
        Factory is not null || workload is SimulatedWorkload.Registers or SimulatedWorkload.Commands;

    /// <summary>Creates the state machine that runs beside the registers; null if there is none.</summary>
    public virtual MachineUnderTest? NewMachine() => null;

    /// <summary>Creates the registers of a replica; null for the usual ones.</summary>
    public virtual ISimulatedMachine? NewRegisters(StoreId store, GroupId group) => null;

    /// <summary>Creates the clients, before any store runs; null if there are none.</summary>
    public virtual IPartClients? NewClients(RegisterClients clients, Prng prng) => null;

    /// <summary>Called after each event, until the faults stop.</summary>
    public abstract void AfterEvent();

    /// <summary>Whether the part is stopping a store because of an injected fault.</summary>
    public virtual bool IsEnding(SimulatedStore store) => false;

    /// <summary>Whether the machine must reboot before the store restarts, if this call has failed.</summary>
    public virtual bool NeedsReboot(FileCall call) => false;
}
