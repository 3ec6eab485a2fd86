using Sampan.Base;

namespace Sampan.Model;

/// <summary>
/// A message between two replicas of a group. <see cref="Kind"/> defines which fields are used; the others keep their
/// default values. Immutable after it was handed over.
/// </summary>
public sealed class Message
{
    /// <summary>The kind of the message.</summary>
    public required MessageKind Kind { get; init; }

    /// <summary>The group of both replicas.</summary>
    public required GroupId Group { get; init; }

    /// <summary>The sending replica.</summary>
    public required ReplicaId From { get; init; }

    /// <summary>The receiving replica.</summary>
    public required ReplicaId To { get; init; }

    /// <summary>
    /// The sender's term. For <see cref="MessageKind.PreVote"/> and a positive response to it: the term of the planned
    /// election.
    /// </summary>
    public required ulong Term { get; init; }

    /// <summary>
    /// Append: the index of the entry before <see cref="Entries"/>. Vote, pre-vote and membership query: the sender's
    /// last index. Append response: the last index of the append; if it was rejected, the index of its previous entry.
    /// Read index response: the read index. Removed and member: the index of the configuration that lacks or contains
    /// the receiver. Heartbeat: the first entry of the leader's log that a member needs; 0 if the leader does not say.
    /// </summary>
    public ulong Index { get; init; }

    /// <summary>
    /// The term of the entry at <see cref="Index"/>, if it is known. Heartbeat, commit, removed and member: the term of
    /// the entry at <see cref="Commit"/>.
    /// </summary>
    public ulong LogTerm { get; init; }

    /// <summary>
    /// The leader's commit index, as far as the receiver may use it. Removed and member: the sender's commit index,
    /// which the receiver does not use as its own.
    /// </summary>
    public ulong Commit { get; init; }

    /// <summary>The entries of an append, by ascending index.</summary>
    public IReadOnlyList<Entry> Entries { get; init; } = [];

    /// <summary>Whether a response is a refusal.</summary>
    public bool Reject { get; init; }

    /// <summary>Rejected append: the term of the receiver's entry at the rejected index; 0 if it has none.</summary>
    public ulong ConflictTerm { get; init; }

    /// <summary>Rejected append: the first index of that term, or the index after the receiver's last entry.</summary>
    public ulong ConflictIndex { get; init; }

    /// <summary>
    /// Heartbeat and its response: the newest read round. Read index request and its response: the requester's counter.
    /// </summary>
    public ulong Round { get; init; }

    /// <summary>
    /// The leader's clock when it sent an append or heartbeat. The response returns it. Leases and contact start when a
    /// request is sent, never when its response arrives (D4). Only the leader may interpret the value.
    /// </summary>
    public Instant Stamp { get; init; }

    /// <summary>
    /// Acknowledgments: the election timeout of the sender. For this time, it refuses votes and starts no election.
    /// </summary>
    public TimeSpan ElectionTimeout { get; init; }

    /// <summary>The snapshot to send, or the received one.</summary>
    public SnapshotMeta? Snapshot { get; init; }

    /// <summary>
    /// Append and heartbeat responses: the sender needs a snapshot at or above this index; 0 if it needs none.
    /// </summary>
    public ulong NeedSnapshotIndex { get; init; }

    /// <summary>Vote, pre-vote and membership query: the index of the sender's newest configuration.</summary>
    public ulong ConfigurationIndex { get; init; }

    /// <summary>Vote: the leader requested the election, so contact with the leader is no reason to refuse.</summary>
    public bool IsTransfer { get; init; }

    /// <summary>
    /// Heartbeat: the leader asks the receiver to hibernate. Its response: the sender does. Only sent between stores
    /// that exchange heartbeats themselves.
    /// </summary>
    public bool IsHibernation { get; init; }

    /// <summary>Read index request and its response: the boot ID of the requesting store.</summary>
    public BootId Boot { get; init; }

    /// <summary>
    /// <see cref="MessageKind.Removed"/> and <see cref="MessageKind.Member"/>: the committed configuration that lacks
    /// or contains the receiver.
    /// </summary>
    public Configuration? Configuration { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"{From}->{To} {Kind} term {Term} at {LogTerm}/{Index} commit {Commit} entries {Entries.Count}"
        + (Reject ? $" rejected ({ConflictTerm}/{ConflictIndex})" : string.Empty);
}
