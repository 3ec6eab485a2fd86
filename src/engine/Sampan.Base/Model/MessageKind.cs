namespace Sampan.Model;

/// <summary>The kind of a <see cref="Message"/>. The values are part of the wire format.</summary>
public enum MessageKind : byte
{
    /// <summary>
    /// Asks whether the receiver would vote for the sender in the next term. Does not change the receiver's state
    /// (dissertation, 9.6).
    /// </summary>
    PreVote = 0,

    /// <summary>The response to <see cref="PreVote"/>.</summary>
    PreVoteResponse = 1,

    /// <summary>RequestVote (dissertation, 3.4).</summary>
    Vote = 2,

    /// <summary>The response to <see cref="Vote"/>.</summary>
    VoteResponse = 3,

    /// <summary>AppendEntries (dissertation, 3.5).</summary>
    Append = 4,

    /// <summary>The response to <see cref="Append"/> and <see cref="Snapshot"/>.</summary>
    AppendResponse = 5,

    /// <summary>Shows that the leader is active, and carries the read round.</summary>
    Heartbeat = 6,

    /// <summary>The response to <see cref="Heartbeat"/>.</summary>
    HeartbeatResponse = 7,

    /// <summary>Reports a new commit index. It has no response.</summary>
    Commit = 8,

    /// <summary>
    /// As output of a core: requests that a snapshot is sent. As input: the snapshot was received completely, verified
    /// and persisted.
    /// </summary>
    Snapshot = 9,

    /// <summary>
    /// The leader transfers its leadership: the receiver starts an election immediately (dissertation, 3.10).
    /// </summary>
    TimeoutNow = 10,

    /// <summary>A follower requests a read index (dissertation, 6.4).</summary>
    ReadIndex = 11,

    /// <summary>The response to <see cref="ReadIndex"/>.</summary>
    ReadIndexResponse = 12,

    /// <summary>The receiver is no longer a member.</summary>
    Removed = 13,

    /// <summary>
    /// Asks whether the sender is a member. The response is <see cref="Removed"/> or <see cref="Member"/>.
    /// </summary>
    MembershipQuery = 14,

    /// <summary>The receiver is a member.</summary>
    Member = 15,
}
