using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Machine;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Storage;
using Sampan.Regions.Transactions;
using Sampan.Routing;

namespace Sampan.Regions.Agents;

/// <summary>
/// The jobs that propose what is due by the clock: they delete expired keys, clean up after abandoned backups and
/// writes, and upgrade the regions. An attempt that fails is repeated a second later.
/// </summary>
internal sealed class RegionTimers(StoreHost host, RegionStore store, TimeSpan requestTimeout)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    /// <summary>Declares the jobs. Abandoned writes block keys, so they are searched more often.</summary>
    public StoreJob[] DeclareJobs(AbandonedWrites abandoned) =>
    [
        StoreJob.Every(_interval, "find expired keys", _ => CheckAsync()) with { Needs = RegionNumber.Placement },
        StoreJob.Every(_interval / 2, "complete abandoned writes", _ =>
        {
            abandoned.Check(store.Machines.All.Select(pair => (pair.Key, pair.Value.Deadlines)), Leads);
            return Task.CompletedTask;
        }) with { Needs = RegionNumber.Placement },
    ];

    private static bool IsDue(long ticks, long nowTicks) => ticks != 0 && ticks <= nowTicks;

    private Task CheckAsync()
    {
        if (store.Replicas.State is { AreRegionsUpgraded: false } state && Leads(RegionNumber.Placement)
            && RegionReplicas.HasKeys(state, host))
        {
            host.Jobs.Begin("upgrade the regions", key: 0, _ => TryUpgradeAsync());
        }

        if (host.StatusOf(RegionNumber.Placement)?.Configuration is { } members)
        {
            // The first write across regions can come while a member is down.
            Feature[] features =
            [
                Feature.Transactions, Feature.IfPresent, Feature.SharedKeys, Feature.SharedNumbers, Feature.Ranges,
                Feature.KeyMessages,
            ];
            host.Jobs.Begin("ask for features", key: 0, ended => host.Features.PrepareAsync(members, ended, features));
        }

        var now = host.Time.GetUtcNow().UtcTicks;
        foreach (var (group, region) in store.Machines.All)
        {
            Share(group, region.Deadlines);

            // Only this replica knows of its view, so a follower proposes the command too.
            var (expiry, view, hold, _, _) = region.Deadlines;
            if (IsDue(view, now) || ((IsDue(expiry, now) || (hold.IsOpen && hold.EndTicks > now)) && Leads(group)))
            {
                host.Jobs.Begin("delete expired keys", group.Value, stopping => WorkAsync(group, region, stopping));
            }
        }

        return Task.CompletedTask;
    }

    private async Task TryUpgradeAsync()
    {
        try
        {
            await store.Upgrade.EnsureAsync(host).ConfigureAwait(false);
        }
        catch (RaftException)
        {
            // A member is not upgraded yet, which is no failure.
        }
    }

    // A format prevents a rollback, so a cluster begins to use it only when it has had a conflict.
    private void Share(GroupId group, RegionDeadlines region)
    {
        if (!region.SharesNumbers && IsWanted(store.Numbers))
        {
            Begin("let numeric operations share keys", store.Numbers, RegionFormat.ShareNumbers());
        }

        if (!region.SharesKeys && IsWanted(store.Sharing))
        {
            Begin("let additions share keys", store.Sharing, RegionFormat.ShareKeys());
        }

        bool IsWanted(TransactionUpgrade upgrade) =>
            region.LastRow > 0 && (region.Conflicts > 0 || (Leads(group) && upgrade.IsInUse));

        void Begin(string name, TransactionUpgrade upgrade, byte[] command) =>
            host.Jobs.Begin(name, group.Value, stopping => TryShareAsync(group, upgrade, command, stopping));
    }

    private async Task TryShareAsync(
        GroupId group, TransactionUpgrade upgrade, byte[] command, CancellationToken stopping)
    {
        try
        {
            await upgrade.EnsureAsync(host).ConfigureAwait(false);
            await new LocalChannel(group, host).ProposeAsync(command, term: null, stopping).ConfigureAwait(false);
        }
        catch (RaftException)
        {
            // A member is not upgraded yet, or the region has no leader.
        }
    }

    private bool Leads(GroupId group) => host.StatusOf(group)?.IsLeader == true;

    private async Task WorkAsync(GroupId group, DurableRegion region, CancellationToken stopping)
    {
        var client = new RegionClient(new LocalChannel(group, host), requestTimeout, host.Time);
        if (region.Deadlines.Hold is { IsOpen: true } hold && !IsDue(hold.EndTicks, host.Time.GetUtcNow().UtcTicks))
        {
            // The time of the log stands still after a leader with a fast clock, so the hold might not expire.
            await Task.Delay(_interval, host.Time, stopping).ConfigureAwait(false);
            if (region.Deadlines.Hold == hold && !IsDue(hold.EndTicks, host.Time.GetUtcNow().UtcTicks))
            {
                await client.MoveAsync(RegionBackups.Encode(BackupStep.Release, hold.Backup), stopping)
                    .ConfigureAwait(false);
            }
        }

        var (begun, command) = (host.Time.GetUtcNow().UtcTicks, KeyExpiry.Encode(RegionLimits.KeysMax));
        while ((IsDue(region.Deadlines.ExpiryTicks, begun) || IsDue(region.Deadlines.ViewTicks, begun))
            && (await client.MoveAsync(command, stopping).ConfigureAwait(false)).Status == RegionStatus.Done)
        {
            // Each command deletes a part of the keys.
        }
    }
}
