using Microsoft.Extensions.Logging;
using Quartz;
using Sampan.JobTenants;

namespace Sampan.Jobs;

/// <summary>Creates the scheduler as Quartz does, but does not wait for a cluster that does not answer.</summary>
/// <param name="quartz">Quartz's factory of the same scheduler.</param>
/// <param name="name">The name of the scheduler.</param>
/// <param name="start">The start of the scheduler.</param>
/// <param name="logger">The log.</param>
internal sealed class SchedulerFactory(ISchedulerFactory quartz, string name, SchedulerStart start, ILogger logger)
    : ISchedulerFactory
{
    // Guards the fields below.
    private readonly Lock _gate = new();
    private Task<IScheduler>? _creation;
    private TenantScheduler? _wrapped;

    /// <summary>Null if the application has no tenants.</summary>
    public CurrentTenant? Tenants { get; init; }

    /// <inheritdoc/>
    public async ValueTask<IScheduler> GetScheduler(CancellationToken cancellationToken = default)
    {
        Task<IScheduler> creation;
        lock (_gate)
        {
            creation = _creation ??= CreateAsync();
        }

        if (creation.IsCompletedSuccessfully)
        {
            // It refuses a scheduler that was shut down.
            return Wrap(await quartz.GetScheduler(cancellationToken).ConfigureAwait(false));
        }

        var first = await Task.WhenAny(creation, start.WhenDetachedAsync()).WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        return Wrap(await first.ConfigureAwait(false));
    }

    /// <inheritdoc/>
    public ValueTask<List<IScheduler>> GetAllSchedulers(CancellationToken cancellationToken = default) =>
        quartz.GetAllSchedulers(cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<IScheduler?> LookupScheduler(
        string schedulerName, CancellationToken cancellationToken = default) =>
        string.Equals(schedulerName, name, StringComparison.OrdinalIgnoreCase)
            ? await GetScheduler(cancellationToken).ConfigureAwait(false)
            : await quartz.LookupScheduler(schedulerName, cancellationToken).ConfigureAwait(false);

    private IScheduler Wrap(IScheduler scheduler)
    {
        lock (_gate)
        {
            return Tenants is null ? scheduler : _wrapped ??= new TenantScheduler(scheduler, Tenants);
        }
    }

    private async Task<IScheduler> CreateAsync()
    {
        // The loops of the scheduler must not belong to the transaction that first needs it.
        CurrentTransaction.Enter(transaction: null);
        start.Begin();
        var creation = quartz.GetScheduler(CancellationToken.None).AsTask();
        await ((Task)creation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var failure = creation.Exception?.GetBaseException().Message;
        start.Complete(failure);
        if (failure is not null && start.IsDetached)
        {
            Log.StartFailed(logger, failure);
        }

        return await creation.ConfigureAwait(false);
    }
}
