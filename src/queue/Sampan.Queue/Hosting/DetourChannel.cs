using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Reaches a group through its other members if this member's replica does not reach the leader, as when only the link
/// between the two is broken. Commands can overtake each other, so each must be safe in any order.
/// </summary>
internal sealed class DetourChannel(GroupId group, StoreHost host) : IGroupChannel
{
    private readonly LocalChannel _direct = new(group, host);

    /// <summary>Whether this member has a replica, and no connection to a leader.</summary>
    public bool IsNeeded => FindDetours().Length > 0;

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation) =>
        term is null && FindDetours() is [_, ..] stores && host.Groups is { } groups
            ? (await groups.SendThroughAsync(stores, group, command, isCommand: true, cancellation)
                .ConfigureAwait(false)).Answer
            : await _direct.ProposeAsync(command, term, cancellation).ConfigureAwait(false);

    /// <inheritdoc/>
    public ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation) =>
        FindDetours() is [_, ..] stores && host.Groups is { } groups
            ? groups.SendThroughAsync(stores, group, query, isCommand: false, cancellation)
            : _direct.ReadAsync(query, consistency, cancellation);

    private StoreId[] FindDetours() => host.StatusOf(group) is not { IsLeader: false } status
        || (status.Configuration.TryGetMember(status.Leader, out var leader) && IsConnected(leader.Store))
            ? []
            : [.. status.Configuration.Members.ToArray().Select(member => member.Store).Where(IsConnected)];

    private bool IsConnected(StoreId store) => store != host.Self && host.Transport?.IsConnected(store) == true;
}
