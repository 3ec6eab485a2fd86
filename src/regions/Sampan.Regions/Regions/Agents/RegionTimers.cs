using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Protocol;
using Sampan.Regions.Storage;
using Sampan.Regions.Transactions;
using Sampan.Routing;

namespace Sampan.Regions.Agents;

/// <summary>
/// The jobs that propose what is due by the clock: they delete expired keys, clean up after abandoned backups and
/// writes, and let numeric operations share keys. An attempt that fails is repeated a second later. They also end the
/// journals that no watch uses.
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
        store.Machines.CheckJournals();
        var now = host.Time.GetUtcNow().UtcTicks;
        foreach (var (group, region) in store.Machines.All)
        {
            // Only steps have intents, so a region without them stays idle.
            if (region.Deadlines is { LastRow: > 0, SharesNumbers: false })
            {
                host.Jobs.Begin("let numeric operations share keys", group.Value, ended => TryShareAsync(group, ended));
            }

            // Only this replica knows of its view, so a follower proposes the command too.
            var (expiry, view, hold, _, _) = region.Deadlines;
            if (IsDue(view, now) || ((IsDue(expiry, now) || (hold.IsOpen && hold.EndTicks > now)) && Leads(group)))
            {
                host.Jobs.Begin("delete expired keys", group.Value, stopping => WorkAsync(group, region, stopping));
            }
        }

        return Task.CompletedTask;
    }

    private async Task TryShareAsync(GroupId group, CancellationToken stopping)
    {
        try
        {
            await new LocalChannel(group, host).ProposeAsync(RegionFormat.ShareNumbers(), term: null, stopping)
                .ConfigureAwait(false);
        }
        catch (RaftException)
        {
            // The region has no leader.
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
