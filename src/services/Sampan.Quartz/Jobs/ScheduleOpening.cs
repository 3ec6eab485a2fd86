using Sampan.Claims;
using Sampan.Connections;
using Sampan.Earlier;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>Finds the keys of a scheduler, and claims the rights to them.</summary>
internal sealed class ScheduleOpening(EtcdConnection connection, SchedulerServices scheduler, JobDatabase jobs)
{
    /// <summary>Lets the store use its keys. Throws if the user may not read them, or their name is unclear.</summary>
    public async Task ClaimAndOpenAsync(CancellationToken cancellation)
    {
        // The choice of the keys depends on what the user may read. A role can also allow only the name of version 0.4.
        var own = new DeclaredName(DeclaredName.Scheduler, scheduler.Name);
        var isAllowed = await scheduler.Claims.TryClaimAsync(own, cancellation).ConfigureAwait(false);
        try
        {
            await OpenAsync(cancellation).ConfigureAwait(false);
        }
        catch (EtcdException denial) when (!isAllowed && denial.IsAccessDenied)
        {
            throw scheduler.Claims.RefusalOf([own]);
        }

        // The user may read the chosen keys now, and this claim keeps them when authentication is enabled.
        var stored = own with { Name = jobs.Paths.Scheduler };
        if (stored != own)
        {
            await scheduler.Claims.TryClaimAsync(stored, cancellation).ConfigureAwait(false);
        }
    }

    // Finds the keys of the scheduler, and checks that they can be read.
    private async Task OpenAsync(CancellationToken cancellation)
    {
        var choice = new DefaultScheduler(connection, scheduler.Name, scheduler.Json);
        jobs.Use(scheduler.Start.NamedBy is { } host
            ? await choice.FindAsync(host, cancellation).ConfigureAwait(false)
            : await choice.FindStatedAsync(scheduler.Application, cancellation).ConfigureAwait(false));
        scheduler.Start.StoredName = jobs.Paths.Scheduler;
        await connection.ReadAsync(EtcdRange.Key(jobs.Paths.Prefix), cancellation).ConfigureAwait(false);
    }
}
