using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Storage;
using Sampan.Regions.Transactions;
using Sampan.Routing;

namespace Sampan.Regions.Agents;

/// <summary>
/// The job that proposes what is due by the clock: it deletes expired keys, cleans up after abandoned backups and
/// writes, and upgrades the regions. An attempt that fails is repeated a second later.
/// </summary>
internal sealed class RegionTimers(StoreHost host, RegionStore store, TimeSpan requestTimeout)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<GroupId, Task> _running = [];

    /// <summary>Works until it is canceled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(_interval, host.Time);
        while (await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false))
        {
            foreach (var (group, ended) in _running.Where(pair => pair.Value.IsCompleted).ToArray())
            {
                _running.Remove(group);
                await ended.ConfigureAwait(false);
            }

            if (store.Replicas.State is { AreRegionsUpgraded: false } state && Leads(RegionNumber.Placement)
                && RegionReplicas.HasKeys(state, host.Groups))
            {
                Begin(RegionNumber.Placement, () => store.Upgrade.EnsureAsync(host));
            }

            if (host.Groups?.TryGet(RegionNumber.Placement, out var placement) == true)
            {
                // The first write across regions can come while a member is down.
                var members = placement.Status.Configuration;
                Feature[] features = [Feature.Transactions, Feature.IfPresent];
                Begin(default, () => host.Features.PrepareAsync(members, stopping, features));
            }

            var now = host.Time.GetUtcNow().UtcTicks;
            foreach (var (group, region) in store.Machines.All)
            {
                // Only this replica knows of its view, so a follower proposes the command too.
                var (expiry, view, hold, _, _) = region.Deadlines;
                if (IsDue(view, now) || ((IsDue(expiry, now) || (hold.IsOpen && hold.EndTicks > now)) && Leads(group)))
                {
                    BeginWork(group, region, stopping);
                }
            }
        }
    }

    /// <summary>Looks for abandoned writes until it is canceled. They block keys, so it does so more often.</summary>
    public async Task CheckWritesAsync(AbandonedWrites abandoned, CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(_interval / 2, host.Time);
        while (await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false))
        {
            abandoned.Check(store.Machines.All.Select(pair => (pair.Key, pair.Value.Deadlines)), Leads);
        }
    }

    private static bool IsDue(long ticks, long nowTicks) => ticks != 0 && ticks <= nowTicks;

    private static async Task TryAsync(Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (RaftException)
        {
            // The group has no leader, or a member is not upgraded yet.
        }
    }

    private bool Leads(GroupId group) => host.Groups?.TryGet(group, out var found) == true && found.Status.IsLeader;

    private void BeginWork(GroupId group, DurableRegion region, CancellationToken stopping) =>
        Begin(group, () => WorkAsync(group, region, stopping));

    private void Begin(GroupId group, Func<Task> work)
    {
        if (!_running.ContainsKey(group))
        {
            _running.Add(group, TryAsync(work()));
        }
    }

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
