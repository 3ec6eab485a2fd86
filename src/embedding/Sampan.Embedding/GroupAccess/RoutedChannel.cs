using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.Watches;

namespace Sampan.GroupAccess;

/// <summary>
/// Passes requests to this store's replica of an application's group, or to a member if this store is none.
/// </summary>
internal sealed class RoutedChannel(GroupId group, StoreHost host, LocalChannel local, GroupRoutes routes)
    : IGroupChannel
{
    // A thread that sees this flag late only asks the other stores once more.
    private bool _hadReplica;

    /// <summary>Whether requests need no other store to find the group, or to be refused.</summary>
    public bool IsLocal
    {
        get
        {
            if (host.ReplicaOf(group) is null)
            {
                return !host.IsOpen || local.IsClosed || host.Replicas.WasDeleted(group);
            }

            _hadReplica = true;
            return true;
        }
    }

    // Every store gets the groups of AddGroup, and a replaced replica returns soon. Callers then wait for the replica.
    private bool ExpectsReplica => _hadReplica || host.Find(group)?.IsDynamic != true;

    /// <inheritdoc/>
    public ValueTask ProposeAsync(CommandRun run) => IsLocal ? local.ProposeAsync(run) : ForwardAsync(run);

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation) =>
        IsLocal ? local.ProposeAsync(command, term, cancellation) : ForwardAsync(command, term, cancellation);

    /// <inheritdoc/>
    public ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation) =>
        IsLocal ? local.ReadAsync(query, consistency, cancellation) : ForwardAsync(query, consistency, cancellation);

    /// <inheritdoc/>
    public ValueTask<PollAnswer> PollAsync(WatchPoll poll, CancellationToken cancellation) =>
        local.PollAsync(poll, cancellation);

    /// <summary>
    /// Throws a <see cref="RaftException"/> if the group is on other stores, and this store has no reason to expect a
    /// replica. Returns whether that is decided.
    /// </summary>
    /// <param name="need">What needs a replica, and what the caller can use instead.</param>
    /// <param name="cancellation">Ends the wait for other stores.</param>
    public async ValueTask<bool> CheckReplicaAsync(string need, CancellationToken cancellation)
    {
        if (IsLocal || ExpectsReplica)
        {
            return true;
        }

        var stores = await routes.FindAsync(group, cancellation).ConfigureAwait(false);
        if (stores is [_, ..])
        {
            throw new RaftException(
                RaftErrorCode.UnknownGroup,
                RequestOutcome.NotApplied,
                $"Group {group} is on the stores {string.Join(", ", stores.Order())}, and not on store {host.Self}. "
                + need)
            {
                IsFinal = true,
            };
        }

        return host.WasRemoved(group) || host.Replicas.HasLeft(group);
    }

    /// <summary>Repeats <see cref="CheckReplicaAsync"/> until that is decided.</summary>
    public async Task RequireReplicaAsync(string need, CancellationToken cancellation)
    {
        while (!await CheckReplicaAsync(need, cancellation).ConfigureAwait(false))
        {
            await ChangeSignal.WaitAsync(host.Events.Leaders.Next, TimeSpan.FromSeconds(1), host.Time, cancellation)
                .ConfigureAwait(false);
        }
    }

    private async ValueTask ForwardAsync(CommandRun run)
    {
        var request = new ForwardedRequest(group, ForwardedKind.Run, run.Commands, run.Term);
        if (await SendAsync(request, CancellationToken.None).ConfigureAwait(false) is not { } answer)
        {
            await local.ProposeAsync(run).ConfigureAwait(false);
            return;
        }

        for (var i = 0; i < answer.Refusals.Length; i++)
        {
            if (answer.Refusals[i] is { } refusal)
            {
                run.Refuse(i, refusal);
            }
        }

        ResultsOf(answer).CopyTo(run.Results, 0);
    }

    private async ValueTask<ReadOnlyMemory<byte>> ForwardAsync(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
    {
        var request = new ForwardedRequest(group, ForwardedKind.Command, [command], term);
        return await SendAsync(request, cancellation).ConfigureAwait(false) is { } answer
            ? ResultsOf(answer)[0]
            : await local.ProposeAsync(command, term, cancellation).ConfigureAwait(false);
    }

    private async ValueTask<ReadResult> ForwardAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        var kind = consistency == ReadConsistency.Local ? ForwardedKind.LocalQuery : ForwardedKind.Query;
        return await SendAsync(new(group, kind, [query], term: null), cancellation).ConfigureAwait(false) is { } answer
            ? new ReadResult(answer.Applied, ResultsOf(answer)[0], View: null)
            : await local.ReadAsync(query, consistency, cancellation).ConfigureAwait(false);
    }

    private static ReadOnlyMemory<byte>[] ResultsOf(ForwardedAnswer answer) =>
        answer.Failure is { } failure ? throw failure : answer.Results;

    // Returns null if there is no other store to send it to.
    private async Task<ForwardedAnswer?> SendAsync(ForwardedRequest request, CancellationToken cancellation)
    {
        var stores = await routes.FindAsync(group, cancellation).ConfigureAwait(false) ?? throw new RaftException(
            RaftErrorCode.UnknownGroup,
            RequestOutcome.NotApplied,
            $"Group {group} has no replica on this store, or on any other store that answers. The group was deleted "
            + "or has not been created, or this store is not connected to its members.");
        return stores is [] ? null : await routes.SendAsync(stores, request, cancellation).ConfigureAwait(false);
    }
}
