using System.Diagnostics;
using Quartz;
using Sampan.JobStorage;
using Sampan.Tenants;

namespace Sampan.JobTenants;

/// <summary>Restores the tenant of a run, with its trace and baggage.</summary>
internal sealed class TenantMiddleware(CurrentTenant tenants, ActivitySource activities) : IJobExecutionMiddleware
{
    /// <inheritdoc/>
    public async ValueTask Invoke(
        IJobExecutionContext context, JobExecutionDelegate next, CancellationToken cancellationToken = default)
    {
        var (tenant, data) = (TenantStamps.Read(context.Trigger, context.JobDetail), context.Trigger.JobDataMap);

        // The job's scope has usually restored it, and an outer middleware may have entered another one since.
        using var entered = tenant is null || tenants.Entered is not null ? null : tenants.Restore(tenant);
        using var span = tenant is null ? null : Baggage.StartSpan(
            activities,
            $"job {context.JobInstance.GetType().Name}",
            ActivityKind.Consumer,
            data.Text(SchedulerConstants.TraceParent),
            data.Text(TenantStamps.BaggageEntry));

        // The status remains if the job throws.
        span?.SetStatus(ActivityStatusCode.Error);
        await next(context, cancellationToken).ConfigureAwait(false);
        span?.SetStatus(ActivityStatusCode.Unset);
    }
}
