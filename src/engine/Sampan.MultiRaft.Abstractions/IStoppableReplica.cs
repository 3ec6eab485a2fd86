namespace Sampan.MultiRaft.Abstractions;

/// <summary>A replica that its store can stop, because the state is known to be wrong. Any thread.</summary>
internal interface IStoppableReplica
{
    /// <summary>
    /// Begins to stop the replica, as after an exception of its state machine. It then neither leads nor votes, sends
    /// no snapshot, and refuses all requests with this reason, until the next start of the store.
    /// </summary>
    void Fail(string reason);
}
