using Sampan.MultiRaft.Abstractions;

namespace Sampan.Simulation.Workloads;

/// <summary>A state machine of a <see cref="SimulatedPart"/> that has its state on the simulated disk.</summary>
internal interface IPartMachine : IDurableStateMachine
{
    /// <summary>Whether the log is compacted to the durable state, without snapshots.</summary>
    bool ReplacesSnapshots => true;

    /// <summary>A hash of the state; null to use the hash of a snapshot.</summary>
    ulong? Digest => null;

    /// <summary>Whether all replicas must give the same answer to a query.</summary>
    bool IsCompared(ReadOnlyMemory<byte> query) => true;

    /// <summary>Whether an injected fault has caused an exception of the state machine.</summary>
    bool IsInjected(Exception cause, bool isInstalling) => false;
}
