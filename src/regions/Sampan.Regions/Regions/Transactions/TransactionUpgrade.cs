using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.Placement;
using Sampan.Regions.Machine;
using Sampan.Regions.Storage;

namespace Sampan.Regions.Transactions;

/// <summary>Keeps steps out of logs until all members know their feature. Any thread.</summary>
internal sealed class TransactionUpgrade(
    RegionReplicas replicas, DurableRegions machines, Feature feature, Func<RegionDeadlines, bool> isUsedBy)
{
    // Guards the latest attempt, which all callers share.
    private readonly Lock _gate = new();
    private Task? _attempt;

    /// <summary>Whether a region of this store has executed such a step.</summary>
    public bool IsInUse => machines.All.Any(region => isUsedBy(region.Value.Deadlines));

    /// <summary>Completes when steps are allowed, or throws a <c>RaftException</c>.</summary>
    public Task EnsureAsync(StoreHost host)
    {
        lock (_gate)
        {
            return _attempt = _attempt is { IsFaulted: false, IsCanceled: false } known ? known : AttemptAsync(host);
        }
    }

    private async Task AttemptAsync(StoreHost host)
    {
        var members = new LocalChannel(RegionNumber.Placement, host).Group.Status.Configuration;
        if (!IsInUse && await host.Features.FindObstacleAsync(
            feature, members, replicas.State.NameOf, default).ConfigureAwait(false) is { } obstacle)
        {
            throw obstacle;
        }
    }
}
