using Sampan.MultiRaft.Abstractions;

namespace Sampan.Machine;

/// <summary>A typed state machine, for readers that do not know the class of its state.</summary>
internal interface IGuardedMachine
{
    /// <summary>Checks a state that has changed, if the state is so small that callers notice no pause.</summary>
    void CheckIfSmall();

    /// <summary>Freezes the state for a backup, from which all replicas will start together.</summary>
    ISnapshotWriter BeginBackup();
}
