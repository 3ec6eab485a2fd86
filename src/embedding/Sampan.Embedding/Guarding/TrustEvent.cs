namespace Sampan.Guarding;

/// <summary>What can change the <see cref="Trust"/> of a replica.</summary>
internal enum TrustEvent
{
    /// <summary>A new build has applied the first command that the record covers.</summary>
    ReplayBegan,

    /// <summary>The replay has reached the record.</summary>
    ReplayEnded,

    /// <summary>The replica has found a cause of doubt, which comes with the event.</summary>
    Found,

    /// <summary>The replica has installed the snapshot of another store.</summary>
    CopyInstalled,

    /// <summary>A serving replica had the same state at a check entry.</summary>
    PeerAgrees,

    /// <summary>A voter serves, but the leader does not.</summary>
    PeerServes,

    /// <summary>The leader serves.</summary>
    LeaderServes,

    /// <summary>
    /// All members have answered, and none serves. The doubts of those with the same build come along.
    /// </summary>
    NoPeerServes,

    /// <summary>The same, but a member is missing.</summary>
    PeerMissing,

    /// <summary>The replica has had no leader since it began to doubt.</summary>
    NoLeader,

    /// <summary>A majority has the state of this replica, or an operator has chosen it.</summary>
    Settled,
}
