namespace Sampan.MultiRaft.Abstractions;

/// <summary>Why a request failed.</summary>
public enum RaftErrorCode : byte
{
    /// <summary>No leader is known.</summary>
    NoLeader = 0,

    /// <summary>A limit of this store or of the leader is reached. Try again later.</summary>
    Busy = 1,

    /// <summary>A leadership transfer is in progress.</summary>
    Transferring = 2,

    /// <summary>The leader changed before the request was added to its log.</summary>
    LeaderChanged = 3,

    /// <summary>The leader, or the connection to it, was lost before it answered.</summary>
    ConnectionLost = 4,

    /// <summary>A snapshot replaced the request's log entry on this store, so its result is not known here.</summary>
    CoveredBySnapshot = 5,

    /// <summary>Another membership change is in progress.</summary>
    ChangeInProgress = 6,

    /// <summary>The learner has not caught up, so it cannot be promoted.</summary>
    LearnerNotReady = 7,

    /// <summary>The change is invalid for the current configuration.</summary>
    InvalidChange = 8,

    /// <summary>The target cannot become the leader.</summary>
    BadTarget = 9,

    /// <summary>The store, or this group on it, is stopped.</summary>
    Stopped = 10,

    /// <summary>The group's state machine failed, and the group is stopped on this store.</summary>
    Poisoned = 11,

    /// <summary>The request is larger than the maximum size of an entry.</summary>
    TooLarge = 12,

    /// <summary>This store has no replica of the group.</summary>
    UnknownGroup = 13,

    /// <summary>The disk is full. Proposals are refused until there is space.</summary>
    NoSpace = 14,

    /// <summary>The request took longer than the request timeout.</summary>
    TimedOut = 15,

    /// <summary>This replica has no usable state yet.</summary>
    Unavailable = 16,

    /// <summary>Only the leader can execute this request, and this store is not the leader.</summary>
    NotLeader = 17,

    /// <summary>The state machine threw an exception for this read. The group continues.</summary>
    ReadFailed = 18,

    /// <summary>
    /// The group no longer knows the caller's session, so it cannot recognize a command that arrives again.
    /// </summary>
    SessionEnded = 19,

    /// <summary>
    /// The stores do not know the command or query, or cannot read it. It was not proposed. All stores need its code
    /// before a client uses it.
    /// </summary>
    InvalidRequest = 20,

    /// <summary>The store's endpoint refuses the caller: its credentials are missing or do not suffice.</summary>
    AccessDenied = 21,

    /// <summary>The address leads to something else than the gRPC endpoint of a store.</summary>
    NoEndpoint = 22,

    /// <summary>
    /// The program of a voter does not know the command, as during a rolling upgrade. It was not proposed. Repeat it
    /// when all stores run the version that has it.
    /// </summary>
    UnknownCommand = 23,

    /// <summary>The group has applied a different command with the same ID. This command was not applied.</summary>
    IdConflict = 24,
}
