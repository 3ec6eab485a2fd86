using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Outbox;
using Sampan.Regions.Protocol;
using Sampan.Regions.Transactions;
using Sampan.Sessions;
using Sampan.Watches;

namespace Sampan.Regions;

/// <summary>
/// Passes requests of clients to a region or the placement group. The first one makes the cluster create both groups,
/// if they exist only on demand. Writes are refused while the disk is nearly full.
/// </summary>
internal sealed class RegionChannel(GroupId group, StoreHost host) : IGroupChannel
{
    private readonly LocalChannel _channel = new(group, host);
    private readonly RegionStore? _store = host.Find(group)?.Shared as RegionStore;
    private readonly RegionStore? _regions = host.Find(RegionNumber.ToGroup(RegionNumber.First))?.Shared as RegionStore;

    /// <summary>Opens a channel. Requests to a region are measured.</summary>
    public static IGroupChannel Open(GroupId group, StoreHost host) =>
        new RegionChannel(group, host) is var channel && channel._store?.Measured is { } report
            ? new MeasuredChannel(channel, report, host.Time)
            : channel;

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
    {
        if (_store?.ObjectionTo(command.Span) is { } objection)
        {
            throw objection;
        }

        RequireLibrary(needsMajority: true);
        await EnsureAsync(needsMajority: true, cancellation).ConfigureAwait(false);
        if (_store is not null && host.Time is StoreClock { Doubt.Ticks: > 0 } clock)
        {
            RequireTime(clock, command);
        }

        if (_store is not null && RegionFormat.HasMessages(RegionFormat.SplitCommand(command).Kind))
        {
            await AdmitMessagesAsync(_store, command, cancellation).ConfigureAwait(false);
        }

        return await _channel.ProposeAsync(command, term, cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        RequireLibrary(needsMajority: consistency != ReadConsistency.Local);
        await EnsureAsync(needsMajority: consistency != ReadConsistency.Local, cancellation).ConfigureAwait(false);
        try
        {
            return _store is null
                ? await _channel.ReadAsync(query, consistency, cancellation).ConfigureAwait(false)
                : await IntentReads.ReadAsync(_channel, query, consistency, host.Time, cancellation)
                    .ConfigureAwait(false);
        }
        catch (RaftException failure) when (failure.InnerException is FileSystemException cause)
        {
            // Another store can have an intact copy.
            throw new RaftException(RaftErrorCode.Stopped, RequestOutcome.NotApplied, cause.Message, cause);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<PollAnswer> PollAsync(WatchPoll poll, CancellationToken cancellation)
    {
        RequireLibrary(needsMajority: true);
        await EnsureAsync(needsMajority: true, cancellation).ConfigureAwait(false);
        return await _channel.PollAsync(poll, cancellation).ConfigureAwait(false);
    }

    private static void RequireTime(StoreClock clock, ReadOnlyMemory<byte> command)
    {
        foreach (var operation in RegionFormat.OperationsOf(command) ?? [])
        {
            if (clock.ObjectionTo(operation.LifeMilliseconds) is { } objection)
            {
                throw objection;
            }
        }
    }

    private static RaftException Refuse(string reason) =>
        new(RaftErrorCode.InvalidRequest, RequestOutcome.NotApplied, reason) { IsFinal = true };

    private static async ValueTask AdmitMessagesAsync(
        RegionStore store, ReadOnlyMemory<byte> command, CancellationToken cancellation)
    {
        var topics = store.Topics ?? throw Refuse(
            "an embedded key-value store has no message queue, so a write cannot send a message: keep these keys in "
            + "`sampan server`");
        var messages = SentMessages.Of(command) ?? throw Refuse("a message of the write cannot be read");
        await topics.AdmitAsync(messages, cancellation).ConfigureAwait(false);
    }

    private void RequireLibrary(bool needsMajority)
    {
        // The placement group needs no RocksDB, but a store without it does not make the cluster create the groups.
        var isRegion = group != RegionNumber.Placement;
        if (_regions?.Problem is { } own && (isRegion || host.ReplicaOf(group) is null))
        {
            // After this code, a client asks its other endpoints, and does not wait for its time limit.
            throw new RaftException(RaftErrorCode.Poisoned, RequestOutcome.NotApplied, own);
        }

        // The caller retries, because the reports of other stores are outdated for a moment after their restart.
        if (isRegion && needsMajority && _regions?.Replicas.FindProblem(group, host) is { } others)
        {
            throw new RaftException(RaftErrorCode.NoLeader, RequestOutcome.NotApplied, others);
        }
    }

    private bool Exists(PlacementState state) =>
        RegionNumber.Of(group) is var region && (region <= RegionNumber.First || state.Regions.ContainsKey(region));

    // A client from before a restore would otherwise wait for a region that the backup lacks.
    private async Task RequireRegionAsync(IRaftGroup placement, CancellationToken cancellation)
    {
        var exists = new StateReader<PlacementState, bool>(Exists);
        await placement.ReadAsync(exists, ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
        if (!exists.Result)
        {
            var reason = $"the cluster has no region {RegionNumber.Of(group)}";
            throw new RaftException(RaftErrorCode.UnknownGroup, RequestOutcome.NotApplied, reason) { IsFinal = true };
        }
    }

    private async ValueTask EnsureAsync(bool needsMajority, CancellationToken cancellation)
    {
        if (host.ReplicaOf(RegionNumber.Placement) is { } placement)
        {
            if (_store?.Replicas.ObjectionTo(group, _store.Replicas.GenerationOf(host, placement.Status))
                is { } objection)
            {
                throw objection;
            }

            if (needsMajority && _store is not null && !host.Groups.TryGet(group, out _)
                && !Exists(_store.Replicas.State))
            {
                await RequireRegionAsync(placement, cancellation).ConfigureAwait(false);
            }

            // The message queue demands the placement group alone.
            if (_store is not null && !host.Groups.TryGet(group, out _)
                && !RegionReplicas.HasKeys(_store.Replicas.State, host))
            {
                await host.EnsureGroupAsync(RegionNumber.ToGroup(RegionNumber.First), cancellation)
                    .ConfigureAwait(false);
            }
        }
        else if (host.IsOpen)
        {
            await host.EnsureGroupAsync(RegionNumber.ToGroup(RegionNumber.First), cancellation).ConfigureAwait(false);
            await host.EnsureGroupAsync(RegionNumber.Placement, cancellation).ConfigureAwait(false);
        }

        if (needsMajority && _store is not null)
        {
            await _store.FirstRevisions.EnsureAsync(group, _channel, host.Time, cancellation).ConfigureAwait(false);
        }
    }
}
