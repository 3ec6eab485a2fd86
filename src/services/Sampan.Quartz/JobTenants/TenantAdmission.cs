using Quartz;
using Sampan.Jobs;
using Sampan.JobStorage;
using Sampan.Tenants;

namespace Sampan.JobTenants;

/// <summary>Decides whether a tenant's job may start now. The lock of the database guards it.</summary>
/// <param name="scheduler">The scheduler.</param>
/// <param name="removalDelay">How long a tenant may be missing from this instance's map, which can lag behind.</param>
internal sealed class TenantAdmission(SchedulerServices scheduler, TimeSpan removalDelay)
{
    private readonly Dictionary<Tenant, long> _missingSince = [];

    /// <summary>Whether a due trigger waits for a change of the shard map, which does not wake the scheduler.</summary>
    public bool IsWaiting { get; private set; }

    /// <summary>Begins a search for due triggers.</summary>
    public void Reset() => IsWaiting = false;

    /// <summary>Ends a search that has looked at all due triggers.</summary>
    public void Complete()
    {
        if (!IsWaiting)
        {
            _missingSince.Clear();
        }
    }

    /// <summary>Whether the tenant is active, and uses less than half of the threads that others leave.</summary>
    /// <exception cref="JobPersistenceException">The tenant was removed.</exception>
    public bool Admits(Tenant tenant, JobTransaction jobs, StoredNode node)
    {
        var running = jobs.Firings.Where(firing => firing.NodeLease == node.Lease).ToList();
        if (running.Count(firing => firing.Tenant == tenant) >= Math.Max(1, scheduler.Threads.PoolSize - running.Count))
        {
            return false;
        }

        var isMissing = scheduler.Tenants.IsMissing(tenant);
        if (!isMissing)
        {
            _missingSince.Remove(tenant);
        }
        else if (!_missingSince.TryAdd(tenant, scheduler.Time.GetTimestamp())
            && scheduler.Time.GetElapsedTime(_missingSince[tenant]) >= removalDelay)
        {
            throw new JobPersistenceException(
                $"its tenant {tenant.Name} was removed. Delete the trigger with `sampan jobs delete`");
        }

        var waits = isMissing || scheduler.Tenants.IsSuspended(tenant);
        IsWaiting |= waits;
        return !waits;
    }
}
