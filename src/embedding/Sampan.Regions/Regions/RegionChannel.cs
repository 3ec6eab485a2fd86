using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Sessions;

namespace Sampan.Regions;

/// <summary>
/// Passes requests of clients to a region or the placement group. The first one makes the cluster create both groups,
/// if they exist only on demand. Writes are refused while the disk is nearly full.
/// </summary>
internal sealed class RegionChannel(GroupId group, StoreHost host) : IGroupChannel
{
    private readonly LocalChannel _channel = new(group, host);
    private readonly RegionStore? _store = host.Find(group)?.Shared as RegionStore;

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
    {
        if (_store?.ObjectionTo(command.Span) is { } objection)
        {
            throw objection;
        }

        await EnsureAsync(cancellation).ConfigureAwait(false);
        return await _channel.ProposeAsync(command, term, cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        await EnsureAsync(cancellation).ConfigureAwait(false);
        return await _channel.ReadAsync(query, consistency, cancellation).ConfigureAwait(false);
    }

    // If the placement group exists, both were demanded.
    private async ValueTask EnsureAsync(CancellationToken cancellation)
    {
        if (host.Groups?.TryGet(RegionNumber.Placement, out var placement) == true)
        {
            if (_store?.Replicas.ObjectionTo(group, placement.Status.Configuration.RecoveryGeneration) is { } objection)
            {
                throw objection;
            }
        }
        else if (host.Groups is not null)
        {
            await host.EnsureGroupAsync(RegionNumber.ToGroup(RegionNumber.First), cancellation).ConfigureAwait(false);
            await host.EnsureGroupAsync(RegionNumber.Placement, cancellation).ConfigureAwait(false);
        }
    }
}
