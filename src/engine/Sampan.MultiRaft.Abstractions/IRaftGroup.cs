using System.Runtime.CompilerServices;
using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// One group, for API layers and embedding programs. The local replica need not be the leader. Can be used from any
/// thread. Failures are <see cref="RaftException"/>s; their <see cref="RaftException.Outcome"/> shows whether the
/// request may still take effect. Cancellation ends the wait, not the request. Commands and queries are copied before a
/// call returns, so the caller may reuse their memory at once.
/// </summary>
public interface IRaftGroup
{
    /// <summary>The group.</summary>
    GroupId Id { get; }

    /// <summary>A copy of the group's current state on this store.</summary>
    GroupStatus Status { get; }

    /// <summary>
    /// Replicates a command and returns the result of this store's state machine. Then the command is durable on a
    /// quorum and applied on this store. A follower forwards it to the leader, at most once.
    /// </summary>
    ValueTask<ApplyResult> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation);

    /// <summary>
    /// Replicates a command only if the leader appends it in exactly this term, which it knows from
    /// <see cref="GroupStatus.Term"/>. Otherwise the command is refused with <see cref="RaftErrorCode.LeaderChanged"/>
    /// and never applied, and repeating it for the same term is useless. So a former leader can never write as if it
    /// still led.
    /// </summary>
    ValueTask<ApplyResult> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong term, CancellationToken cancellation) =>
        throw new NotSupportedException("this implementation of IRaftGroup cannot restrict a command to a term");

    /// <summary>Reads this store's state machine with the requested consistency.</summary>
    ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation);

    /// <summary>
    /// Passes an object to this store's state machine, with the requested consistency. An exception of the reader fails
    /// this read with <see cref="RaftErrorCode.ReadFailed"/>, and is the inner exception. After a cancellation the
    /// reader may still be called.
    /// </summary>
    // A call with a constant, such as ReadAsync(default, ...), means the bytes of a query.
    [OverloadResolutionPriority(-1)]
    ValueTask ReadAsync(IStateReader reader, ReadConsistency consistency, CancellationToken cancellation) =>
        throw new NotSupportedException("this implementation of IRaftGroup cannot pass objects to a state machine");

    /// <summary>
    /// Reads the leader's state machine linearizably: for what only the leader knows, such as times. A follower
    /// forwards the query to the leader, at most once. The answer must be a value.
    /// </summary>
    ValueTask<ReadResult> ReadFromLeaderAsync(ReadOnlyMemory<byte> query, CancellationToken cancellation) =>
        throw new NotSupportedException("this implementation of IRaftGroup cannot read from the leader");

    /// <summary>
    /// Waits until the leader, the term, the members, the failure or the free space differ from those in
    /// <paramref name="seen"/>, and returns the new status; at once if they already do. Fails with
    /// <see cref="RaftErrorCode.Stopped"/> when the store stops.
    /// </summary>
    ValueTask<GroupStatus> WaitForChangeAsync(GroupStatus seen, CancellationToken cancellation) =>
        throw new NotSupportedException("this implementation of IRaftGroup cannot report changes");

    /// <summary>
    /// Changes the membership. Returns when the whole change is committed, including the end of the joint state. A
    /// follower forwards it to the leader, at most once.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A voter on a store without a replica is first added as a learner. When it has caught up, the whole change is
    /// made at once, so a member is removed only when its successor votes. Meanwhile, other changes are possible. If
    /// the learner makes no progress for 60 election timeouts, the change fails with
    /// <see cref="RaftErrorCode.LearnerNotReady"/>. It also ends if the leader changes. In both cases the new member
    /// may stay a learner, although the outcome is <see cref="RequestOutcome.NotApplied"/>. After a cancellation the
    /// change continues.
    /// </para>
    /// <para>
    /// The promotion of an existing learner fails at once with <see cref="RaftErrorCode.LearnerNotReady"/> if it has
    /// not caught up. If a store replaces its own replica and still has it, the former one is removed first.
    /// </para>
    /// </remarks>
    ValueTask ChangeMembershipAsync(MembershipChange change, CancellationToken cancellation);

    /// <summary>
    /// Transfers the leadership to a replica or, if <paramref name="target"/> is none, to the most suitable one.
    /// Returns when another replica is the leader. A follower forwards the request to the leader, at most once.
    /// </summary>
    ValueTask TransferLeadershipAsync(ReplicaId target, CancellationToken cancellation);

    /// <summary>Takes a snapshot now, and compacts the log as far as the compaction rules allow.</summary>
    ValueTask TakeSnapshotAsync(CancellationToken cancellation);
}
