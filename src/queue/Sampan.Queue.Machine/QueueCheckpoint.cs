using Sampan.Queue.Machine.Files;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine;

/// <summary>A prepared checkpoint. The region prepares no other one until <see cref="Write"/> has returned.</summary>
internal sealed class QueueCheckpoint
{
    private readonly QueueCheckpoints _checkpoints;
    private readonly FrozenState _state;
    private readonly List<string> _obsolete;

    /// <summary>Use <see cref="QueueMachine.PrepareCheckpoint"/>.</summary>
    public QueueCheckpoint(QueueCheckpoints checkpoints, FrozenState state, List<string> obsolete) =>
        (_checkpoints, _state, _obsolete) = (checkpoints, state, obsolete);

    /// <summary>
    /// Syncs the changed files, replaces the stored state, and deletes obsolete files. Call it once, on a thread that
    /// may wait for the disk. Returns false if the disk is full; a later checkpoint then does the work. It also returns
    /// false for a closed region, and after a failure, which goes to the factory's callback.
    /// </summary>
    public bool Write() => _checkpoints.Write(_state, _obsolete);
}
