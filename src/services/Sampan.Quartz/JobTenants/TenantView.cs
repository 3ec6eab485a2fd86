using Quartz;
using Quartz.Extensibility;
using Sampan.JobStorage;
using Sampan.Tenants;

namespace Sampan.JobTenants;

/// <summary>
/// Translates between the keys of a caller and the stored keys. A tenant sees its own jobs and triggers, and the shared
/// ones, which have no tenant. Other callers see all of them. Use it with the lock of the database.
/// </summary>
/// <param name="tables">The documents.</param>
/// <param name="caller">The tenant of the calling code.</param>
/// <param name="isExact">Whether the caller uses the stored keys.</param>
internal sealed class TenantView(JobTables tables, Tenant? caller, bool isExact = false)
{
    /// <summary>The documents.</summary>
    public JobTables Tables => tables;

    /// <summary>The caller, if it has keys of its own. The users of a map with numbered shards share theirs.</summary>
    public Tenant? Owner => caller is { IsUser: false } ? caller : null;

    /// <summary>The jobs that the caller sees.</summary>
    public IEnumerable<StoredJob> Jobs => tables.All<StoredJob>().Where(job => Sees(job.Tenant));

    /// <summary>The triggers that the caller sees.</summary>
    public IEnumerable<StoredTrigger> Triggers =>
        tables.All<StoredTrigger>().Where(trigger => Sees(tables.TenantOf(trigger)));

    /// <summary>Whether the caller sees what was scheduled for a tenant.</summary>
    public bool Sees(Tenant? tenant) => Owner is not { } owner || tenant is not { IsUser: false } || owner.Is(tenant);

    /// <summary>The stored key of a job, which need not exist.</summary>
    /// <exception cref="JobPersistenceException">The caller has no tenant, and several tenants use the key.</exception>
    public JobKey Stored(JobKey key) => Find(key) ?? throw Ambiguous($"job {key}");

    /// <summary>The stored key of a trigger, which need not exist.</summary>
    /// <exception cref="JobPersistenceException">The caller has no tenant, and several tenants use the key.</exception>
    public TriggerKey Stored(TriggerKey key) => Find(key) ?? throw Ambiguous($"trigger {key}");

    /// <summary>The job to store. A replaced job keeps its tenant, or stays shared.</summary>
    public IJobDetail Stored(IJobDetail job)
    {
        var key = Find(job.Key) ?? job.Key;
        return job.With(key, OwnerOf(key));
    }

    /// <summary>The trigger to store. A replaced trigger keeps its tenant, or stays shared.</summary>
    public IOperableTrigger Stored(IOperableTrigger trigger, TriggerKey? replaced = null)
    {
        var job = Find(trigger.JobKey) ?? trigger.JobKey;
        var owner = OwnerOf(job);
        var view = owner is null ? this : new TenantView(tables, owner);
        var before = tables.Find(replaced ?? view.Find(trigger.Key) ?? trigger.Key);
        var tenant = owner ?? (before is null or { Tenant.IsUser: true } ? caller : before.Tenant);
        if (tenant is null && !trigger.JobDataMap.ContainsKey(TenantStamps.TenantEntry))
        {
            return trigger;
        }

        var copy = (IOperableTrigger)trigger.Clone();
        (copy.Key, copy.JobKey) = (new TenantView(tables, tenant, isExact: tenant is null).Stored(trigger.Key), job);
        TenantStamps.Write(copy.JobDataMap, tenant, Baggage.ReadCurrent());
        return copy;
    }

    /// <summary>The key with which the caller reaches a stored job.</summary>
    public JobKey Shown(JobKey stored) => tables.Find(stored) is { Tenant: not null } job
        && new JobKey(job.GivenName, stored.Group) is var given && stored.Equals(Find(given)) ? given : stored;

    /// <summary>The key with which the caller reaches a stored trigger.</summary>
    public TriggerKey Shown(TriggerKey stored) => tables.Find(stored) is { Tenant: not null } trigger
        && new TriggerKey(trigger.GivenName, stored.Group) is var given && stored.Equals(Find(given)) ? given : stored;

    // Quartz adds the jobs of this group once per process, for all of its callers.
    private static bool IsAlwaysShared(JobKey key) => key.Group is SchedulerConstants.ScheduledJobGroup;

    private static JobPersistenceException Ambiguous(string what) =>
        new($"Several tenants have the {what}. Choose one with CurrentTenant.Enter.");

    private Tenant? OwnerOf(JobKey stored) =>
        tables.Find(stored) is { } job ? job.Tenant : IsAlwaysShared(stored) ? null : Owner;

    private JobKey? Find(JobKey key) => IsAlwaysShared(key) ? key
        : FindName(key.Name, name => tables.Paths.Of(new JobKey(name, key.Group))) is { } stored
            ? new JobKey(stored, key.Group)
            : null;

    private TriggerKey? Find(TriggerKey key) =>
        FindName(key.Name, name => tables.Paths.Of(new TriggerKey(name, key.Group))) is { } stored
            ? new TriggerKey(stored, key.Group)
            : null;

    // Returns null if the name is ambiguous.
    private string? FindName(string name, Func<string, string> pathOf)
    {
        var plain = tables.Find(pathOf(name)) as OwnedDocument;
        if (Owner is not { } owner)
        {
            var suffixed = tables.FindSuffixed(pathOf(name));
            return isExact || plain is not null || suffixed.Count == 0 ? name
                : suffixed.Count == 1 ? suffixed.First().StoredName : null;
        }

        // A tenant has no identity until its sign-up is complete.
        string[] own = [name + TenantStamps.SuffixOf(owner), name + TenantStamps.SuffixOf(new Tenant(owner.Name))];
        var isPlain = plain is not null && Sees(plain.Tenant);
        return own.FirstOrDefault(stored => tables.Find(pathOf(stored)) is not null) ?? (isPlain ? name : own[0]);
    }
}
