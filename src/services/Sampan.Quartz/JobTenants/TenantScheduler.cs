using Quartz;
using Quartz.Impl;

namespace Sampan.JobTenants;

/// <summary>Separates tenants in the calls that Quartz answers without its store.</summary>
internal sealed class TenantScheduler(IScheduler scheduler, CurrentTenant tenants) : DelegatingScheduler(scheduler)
{
    /// <summary>Quartz would interrupt the local runs of all tenants that use the key.</summary>
    public override async ValueTask<bool> Interrupt(JobKey jobKey, CancellationToken cancellationToken = default)
    {
        if (tenants.Find() is null)
        {
            return await base.Interrupt(jobKey, cancellationToken).ConfigureAwait(false);
        }

        var query = new FireInstanceQuery { Job = jobKey, Take = PagedQuery.All };
        var isInterrupted = false;
        foreach (var run in (await QueryFireInstances(query, cancellationToken).ConfigureAwait(false)).Items)
        {
            isInterrupted |= await InterruptFireInstance(run.FireInstanceId, cancellationToken).ConfigureAwait(false);
        }

        return isInterrupted;
    }

    /// <inheritdoc/>
    public override ValueTask Start(CancellationToken cancellationToken = default) =>
        WithoutContext(() => base.Start(cancellationToken));

    /// <inheritdoc/>
    public override ValueTask StartDelayed(TimeSpan delay, CancellationToken cancellationToken = default) =>
        WithoutContext(() => base.StartDelayed(delay, cancellationToken));

    // All jobs inherit the context of the scheduler's loop, which a request may start.
    private static ValueTask WithoutContext(Func<ValueTask> start)
    {
        using var flow = ExecutionContext.SuppressFlow();
        return start();
    }
}
