namespace Sampan.Raft;

/// <summary>Result of a proposal. Every status except <see cref="Accepted"/> means that nothing changed.</summary>
internal enum ProposeStatus : byte
{
    /// <summary>It is in the leader's log; that is neither durable nor committed yet.</summary>
    Accepted = 0,

    /// <summary>This replica does not lead.</summary>
    NotLeader = 1,

    /// <summary>The limit of uncommitted bytes is reached. Retry later.</summary>
    Busy = 2,

    /// <summary>A leadership transfer is in progress. It takes one election timeout at most.</summary>
    Transferring = 3,

    /// <summary>Another membership change is uncommitted, or no entry of this leader's term is committed yet.</summary>
    ChangeInProgress = 4,

    /// <summary>
    /// The learner to promote has not caught up, or no voter that remains after the change has a usable state yet.
    /// </summary>
    LearnerNotReady = 5,

    /// <summary>
    /// The change is impossible: it leaves no voter, or none that may lead, names an unknown member, gives a member
    /// another store or incarnation, or has no effect.
    /// </summary>
    InvalidChange = 6,
}
