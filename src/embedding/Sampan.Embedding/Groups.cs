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

    /// <summary>
    /// Returns a group, on whichever stores it is. It creates nothing, so requests time out if no store has the group.
    /// </summary>
    public Group<TState> Get(ulong group)
    {
        Check(group);
        return _store.Group<TState>(group);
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
    /// Creates a group on the three stores with the fewest groups, or on all stores if there are fewer. Call it on any
    /// store. It returns when the group has started, and does nothing if the group exists, so you can repeat it. A new
    /// group needs an answer from every store, because a silent store may have a group with that number. Otherwise
    /// this throws a <see cref="RaftException"/>.
    /// </summary>
    public Task<Group<TState>> CreateAsync(ulong group, CancellationToken cancellation = default) =>
        CreateOnAsync(group, voters: null, cancellation);

    /// <summary>
    /// The same on the stores in <paramref name="voters"/>. On one of these stores, it returns when that store has
    /// recorded the group, and does not wait for silent stores. All callers must therefore name the same voters.
    /// </summary>
    public async Task<Group<TState>> CreateAsync(
        ulong group, IEnumerable<ulong> voters, CancellationToken cancellation = default)
    {
        ulong[] stores = [.. voters.Distinct().Order()];
        if (stores is [] or [0, ..] or { Length: > Configuration.MembersMax })
        {
            throw new ArgumentException(
                $"The voters are [{string.Join(", ", stores)}]; name 1 to {Configuration.MembersMax} IDs above 0.",
                nameof(voters));
        }

        return await CreateOnAsync(group, stores, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Deletes a group with its data on all stores, for good: its number cannot be used again. Call it on any one
    /// store. If a member of a group that has started is down, it throws a <see cref="RaftException"/> and deletes
    /// nothing. If the outcome of a failure is unknown, call it again. Does nothing if no store has the group.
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

    private async Task<Group<TState>> CreateOnAsync(ulong group, ulong[]? voters, CancellationToken cancellation)
    {
        Check(group);
        await RequireNoTransactionAsync().ConfigureAwait(false);
        _ = _store.Raft; // It throws before the start.
        await _store.Tenants.CreateAsync(new GroupId(group), voters, cancellation).ConfigureAwait(false);
        return _store.Group<TState>(group);
    }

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
