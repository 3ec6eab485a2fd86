namespace Sampan.Raft;

/// <summary>Result of a request to transfer leadership.</summary>
internal enum TransferStatus : byte
{
    /// <summary>The transfer started, or a transfer to this target was already in progress.</summary>
    Started = 0,

    /// <summary>This replica does not lead.</summary>
    NotLeader = 1,

    /// <summary>The target leads already.</summary>
    AlreadyLeader = 2,

    /// <summary>
    /// The target is not a voter, may never be elected, or has no usable state yet. Without a named target: no voter
    /// can take over now.
    /// </summary>
    BadTarget = 3,

    /// <summary>A transfer to another target is in progress.</summary>
    Transferring = 4,
}
