using System.Diagnostics.CodeAnalysis;
using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>The groups of a store. Can be used from any thread.</summary>
public interface IGroupDirectory
{
    /// <summary>Returns the groups that have a replica on this store, by ascending ID.</summary>
    IReadOnlyList<IRaftGroup> List();

    /// <summary>Finds a group that has a replica on this store.</summary>
    bool TryGet(GroupId group, [NotNullWhen(true)] out IRaftGroup? found);

    /// <summary>
    /// Bootstraps a group whose initial configuration contains a replica on this store. Every initial member must do
    /// this with the same configuration. Returns when the bootstrap marker is durable, and does nothing if the group
    /// was bootstrapped before. Fails with <see cref="RaftErrorCode.Busy"/> if the log has no capacity for another
    /// group.
    /// </summary>
    ValueTask CreateAsync(GroupId group, Configuration initial, CancellationToken cancellation);

    /// <summary>
    /// Deletes this store's replica permanently: first it writes a tombstone, then it deletes the data. The replica
    /// must have been removed from the group before. Does nothing if it was deleted before.
    /// </summary>
    ValueTask RemoveAsync(GroupId group, CancellationToken cancellation);

    /// <summary>
    /// Sends a command, or a query for a linearizable read, to a group without a replica on this store, through one of
    /// these stores, which have one. The likely leader should be the first; others forward the request. The next one is
    /// tried only if the request was certainly not applied. Fails as <see cref="IRaftGroup"/>. If the state machine
    /// answers with a view, this must be an <see cref="IAnswer"/>.
    /// </summary>
    ValueTask<ReadResult> SendThroughAsync(
        IReadOnlyList<StoreId> stores,
        GroupId group,
        ReadOnlyMemory<byte> request,
        bool isCommand,
        CancellationToken cancellation) =>
        throw new NotSupportedException("this implementation of IGroupDirectory cannot reach other stores");

    /// <summary>
    /// Reads the replica on one store, which may be this one, without a quorum. Returns the newest configuration that
    /// the replica has, and its answer. Fails with <see cref="RaftErrorCode.UnknownGroup"/> only if that store has
    /// answered that it has no replica, or one without a state.
    /// </summary>
    ValueTask<(Configuration Members, ReadResult Read)> ReadReplicaAsync(
        StoreId store, GroupId group, ReadOnlyMemory<byte> query, CancellationToken cancellation) =>
        throw new NotSupportedException("this implementation of IGroupDirectory cannot reach other stores");

    /// <summary>
    /// Deletes this store's replica permanently, although it is a member. Only for a group that has lost its majority
    /// for good, or whose replicas are all deleted: any other one would wait for the replica.
    /// </summary>
    ValueTask AbandonAsync(GroupId group, CancellationToken cancellation) =>
        throw new NotSupportedException("this implementation of IGroupDirectory cannot delete members");

    /// <summary>
    /// Makes this store's replica the only member of a group that has lost its majority for good. Call it on one store
    /// only: two replicas would become two groups with one ID. The change is durable when the replica leads, which is
    /// after the call has returned. Fails with <see cref="RaftErrorCode.InvalidChange"/> if the replica already leads.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="latestTerm">
    /// The term of the latest known leader. If the replica has no entry of that term, it only keeps the entries that it
    /// knows to be committed, because that leader may have replaced the others.
    /// </param>
    /// <param name="command">Is applied after the entries that the replica keeps, unless it is empty.</param>
    /// <param name="cancellation">Ends the wait.</param>
    ValueTask ContinueAloneAsync(
        GroupId group, ulong latestTerm, ReadOnlyMemory<byte> command, CancellationToken cancellation) =>
        throw new NotSupportedException("this implementation of IGroupDirectory cannot give up members");
}
