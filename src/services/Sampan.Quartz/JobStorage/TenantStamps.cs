using System.Text.Json;
using Quartz;
using Sampan.Tenants;

namespace Sampan.JobStorage;

/// <summary>
/// How jobs and triggers store their tenant. It is an entry of their data. It is also a suffix of their names, so that
/// tenants can use the same keys.
/// </summary>
internal static class TenantStamps
{
    /// <summary>The names of the entries in job data.</summary>
    public const string TenantEntry = "sampan.tenant", BaggageEntry = "sampan.baggage";

    /// <summary>Reads the tenant from the job data in a field.</summary>
    public static Tenant? Read(JsonElement parent, string field) =>
        parent.TryGetProperty(field, out var data) && data.ValueKind == JsonValueKind.Object
            ? Tenant.Parse(data.Text(TenantEntry))
            : null;

    /// <summary>The tenant of a run.</summary>
    public static Tenant? Read(ITrigger trigger, IJobDetail job) =>
        Tenant.Parse(trigger.JobDataMap.Text(TenantEntry) ?? job.JobDataMap.Text(TenantEntry));

    /// <summary>The text of an entry, or null.</summary>
    public static string? Text(this JobDataMap data, string entry) =>
        data.TryGetValue(entry, out var value) ? value as string : null;

    /// <summary>Replaces both entries. The application may have copied them from the data of another job.</summary>
    public static void Write(JobDataMap data, Tenant? tenant, string? baggage = null)
    {
        data.Remove(TenantEntry);
        data.Remove(BaggageEntry);
        if (tenant is not null)
        {
            data[TenantEntry] = tenant.ToString();
            if (baggage is not null)
            {
                data[BaggageEntry] = baggage;
            }
        }
    }

    /// <summary>The end of the names of a tenant's jobs and triggers.</summary>
    public static string SuffixOf(Tenant tenant) =>
        $"@{Uri.EscapeDataString(tenant.Name)}:{tenant.Identity}".TrimEnd(':');

    /// <summary>The name that the application gave to a stored job or trigger.</summary>
    public static string GivenName(string stored, Tenant? tenant) =>
        tenant is { IsUser: false } && SuffixOf(tenant) is var suffix && stored.Length > suffix.Length
        && stored.EndsWith(suffix, StringComparison.Ordinal) ? stored[..^suffix.Length] : stored;

    /// <summary>A job with this key, and with this tenant in its data. The argument does not change.</summary>
    public static IJobDetail With(this IJobDetail job, JobKey key, Tenant? tenant)
    {
        if (job.Key.Equals(key) && Tenant.Parse(job.JobDataMap.Text(TenantEntry)) == tenant)
        {
            return job;
        }

        var copy = job.Clone().GetJobBuilder().WithIdentity(key).Build();
        Write(copy.JobDataMap, tenant);
        return copy;
    }
}
