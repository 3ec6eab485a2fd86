using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Sessions;

namespace Sampan.Regions;

/// <summary>Records in the placement group that <see cref="Feature.KeyExpiry"/> is in use. Any thread.</summary>
internal sealed class RegionUpgrade(RegionReplicas replicas)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(100);

    // Guards the latest attempt, which all callers share.
    private readonly Lock _gate = new();
    private Task? _attempt;

    /// <summary>Completes when the commands are allowed, or throws a <see cref="RaftException"/>.</summary>
    public Task EnsureAsync(StoreHost host)
    {
        lock (_gate)
        {
            return _attempt = _attempt is { IsFaulted: false, IsCanceled: false } known ? known : AttemptAsync(host);
        }
    }

    private static async Task<bool?> ProbeAsync(StoreHost host, StoreId store)
    {
        using var limit = new CancellationTokenSource(_timeout, host.Time);
        var query = RequestFormat.EncodeQuery("read-upgrade"u8, "{}"u8);
        Task read = host.Groups.ReadReplicaAsync(store, RegionNumber.Placement, query, limit.Token).AsTask();
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isEarlier = read.Exception?.InnerException is RaftException { Code: RaftErrorCode.ReadFailed };
        return read.IsCompletedSuccessfully || isEarlier ? !isEarlier : null;
    }

    // A store that has just been upgraded can answer this store before it has connected to the leader.
    private static async Task ProposeAsync(CommandClient<PlacementState> client, TimeProvider time)
    {
        var begun = time.GetTimestamp();
        while (true)
        {
            try
            {
                await client.ProposeAsync(new UpgradeRegions(), term: null, default).ConfigureAwait(false);
                return;
            }
            catch (RaftException refusal)
                when (refusal.Code == RaftErrorCode.UnknownCommand && time.GetElapsedTime(begun) < _timeout)
            {
                await Task.Delay(_retryDelay, time).ConfigureAwait(false);
            }
        }
    }

    private async Task AttemptAsync(StoreHost host)
    {
        var channel = new LocalChannel(RegionNumber.Placement, host);
        var client = new CommandClient<PlacementState>(PlacementCommands.CreateSet(), channel, _timeout, host.Time);
        try
        {
            foreach (var consistency in (ReadConsistency[])[ReadConsistency.Local, ReadConsistency.Linearizable])
            {
                if (await client.ReadAsync(new ReadUpgrade(), consistency, default).ConfigureAwait(false))
                {
                    return;
                }
            }

            var members = channel.Group.Status.Configuration;
            var obstacle = await host.Features.FindObstacleAsync(
                Feature.KeyExpiry, members, replicas.State.NameOf, default, store => ProbeAsync(host, store))
                .ConfigureAwait(false);
            if (obstacle is not null)
            {
                throw obstacle;
            }

            await ProposeAsync(client, host.Time).ConfigureAwait(false);
        }
        catch (RaftException failure) when (failure.Outcome == RequestOutcome.Unknown)
        {
            // The caller's own command was not sent.
            throw new RaftException(failure.Code, RequestOutcome.NotApplied, failure.Message, failure);
        }
    }
}
