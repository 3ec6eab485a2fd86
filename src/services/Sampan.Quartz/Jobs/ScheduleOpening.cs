using Quartz;
using Sampan.Claims;
using Sampan.Connections;
using Sampan.Earlier;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>Finds the keys of a scheduler, and claims the rights to them.</summary>
internal sealed class ScheduleOpening(EtcdConnection connection, SchedulerServices scheduler, JobDatabase jobs)
{
    private readonly DefaultScheduler _choice = new(connection, scheduler.Name, scheduler.Json, scheduler.Claims);

    // Completes when this instance starts its scheduler.
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Completes when the record of the choice is known to await no start.
    private readonly TaskCompletionSource _confirmed = new(TaskCreationOptions.RunContinuationsAsynchronously);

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

    /// <summary>This instance has started its scheduler.</summary>
    public void SetStarted() => _started.TrySetResult();

    /// <summary>Records the first start of the schedule, for the other instances and the later ones.</summary>
    public async Task RecordStartAsync(CancellationToken stop)
    {
        await Task.WhenAll(jobs.Loaded, _started.Task).WaitAsync(stop).ConfigureAwait(false);
        var delay = new RetryDelay(scheduler.Time);
        while (!_confirmed.Task.IsCompleted)
        {
            try
            {
                await _choice.RecordStartAsync(stop).ConfigureAwait(false);
                _confirmed.TrySetResult();
            }
            catch (EtcdException outage) when (outage.IsRetryable)
            {
                await delay.WaitAsync(stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns if the application may change the schedule. Call it after the jobs are loaded.</summary>
    /// <exception cref="JobPersistenceException">The schedule awaits its first start.</exception>
    public async ValueTask AdmitChangeAsync(CancellationToken cancellation)
    {
        // The triggers of AddQuartz precede every start, and fire only while an instance declares them.
        var willStart = _started.Task.IsCompleted || scheduler.Start.NamedBy is { StartsScheduler: true };
        if (_confirmed.Task.IsCompleted || willStart || scheduler.Start.IsDeclaring)
        {
            return;
        }

        try
        {
            if (await _choice.AwaitsStartAsync(cancellation).ConfigureAwait(false))
            {
                throw _choice.RefusalOfChange();
            }
        }
        catch (EtcdException exception)
        {
            throw new JobPersistenceException(exception.Message, exception);
        }

        _confirmed.TrySetResult();
    }

    // Finds the keys of the scheduler, and checks that they can be read.
    private async Task OpenAsync(CancellationToken cancellation)
    {
        if (scheduler.Start.NamedBy is { } host)
        {
            jobs.Use(await _choice.FindAsync(host, cancellation).ConfigureAwait(false));
        }
        else
        {
            jobs.Use(await _choice.FindStatedAsync(scheduler.Application, cancellation).ConfigureAwait(false));
            _confirmed.TrySetResult();
        }

        scheduler.Start.StoredName = jobs.Paths.Scheduler;
        await connection.ReadAsync(EtcdRange.Key(jobs.Paths.Prefix), cancellation).ConfigureAwait(false);
    }
}
