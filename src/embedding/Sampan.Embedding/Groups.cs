using Sampan.Ambient;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan;

/// <summary>
/// Groups with the same kind of state that are created and removed at run time, for example one per tenant. Any thread.
/// </summary>
public sealed class Groups<TState>
    where TState : class, new()
{
    private readonly SampanStore _store;
    private readonly GroupRange _range;

    internal Groups(SampanStore store, GroupRange range)
    {
        _store = store;
        _range = range;
    }

    /// <summary>Returns a group if this store has a replica of it; otherwise null.</summary>
    public Group<TState>? Find(ulong group)
    {
        Check(group);
        return _store.Raft.TryGet(new GroupId(group), out _) ? _store.Group<TState>(group) : null;
    }

    /// <summary>The groups of which this store has a replica, by ascending number.</summary>
    public IReadOnlyList<ulong> List() =>
    [
        .. _store.Raft.List().Select(group => group.Id.Value)
            .Where(group => group >= _range.First && group <= _range.Last),
    ];

    /// <summary>
    /// Creates a group on this store. Every store in <paramref name="voters"/> calls this with the same stores. Returns
    /// when this store has recorded the group, and does nothing if it exists. Throws a <see cref="RaftException"/> if
    /// this could create a second group with that number, for example after the only voter has lost its disk.
    /// </summary>
    public async Task<Group<TState>> CreateAsync(
        ulong group, IEnumerable<ulong> voters, CancellationToken cancellation = default)
    {
        Check(group);
        await RequireNoTransactionAsync().ConfigureAwait(false);
        _ = _store.Raft; // It throws before the start.
        await _store.Creation.CreateAsync(new GroupId(group), [.. voters], cancellation).ConfigureAwait(false);
        return _store.Group<TState>(group);
    }

    /// <summary>
    /// Deletes a group with its data on all stores, for good: its number cannot be used again. Call it on any one
    /// store. If a member is down, it throws a <see cref="RaftException"/> and deletes nothing. If the outcome of a
    /// failure is unknown, call it again. Does nothing if no store has the group.
    /// </summary>
    public async Task DeleteAsync(ulong group, CancellationToken cancellation = default)
    {
        Check(group);
        await RequireNoTransactionAsync().ConfigureAwait(false);
        var retries = new RequestRetries(_store.Options.RequestTimeout, _store.Time);
        await _store.Host.Replicas.DeleteAsync(new GroupId(group), retries, cancellation).ConfigureAwait(false);
        _store.Forget(group);
    }

    /// <summary>
    /// Deletes this store's replica of a group for good. Remove the store from the group first, unless it is the only
    /// member. Does nothing if the replica was deleted before.
    /// </summary>
    public async Task RemoveAsync(ulong group, CancellationToken cancellation = default)
    {
        Check(group);
        await RequireNoTransactionAsync().ConfigureAwait(false);
        var id = new GroupId(group);
        try
        {
            await _store.Raft.RemoveAsync(id, cancellation).ConfigureAwait(false);
        }
        catch (RaftException refusal) when (refusal.Code == RaftErrorCode.InvalidChange
            && _store.Raft.TryGet(id, out var own)
            && own.Status is { IsLeader: true, Configuration.Members: [var only] }
            && only.Store.Value == _store.Options.Store)
        {
            await _store.Raft.AbandonAsync(id, cancellation).ConfigureAwait(false);
        }

        _store.Host.Replicas.OnLeft(id);
    }

    private static ValueTask RequireNoTransactionAsync() =>
        CurrentTransaction.RequireNoneAsync($"The creation or removal of a group {RunningTransaction.CannotJoin}");

    private void Check(ulong group)
    {
        if (group < _range.First || group > _range.Last)
        {
            throw new ArgumentOutOfRangeException(
                nameof(group),
                group,
                $"Groups of {typeof(TState).Name} have numbers from {_range.First} to {_range.Last}.");
        }
    }
}
