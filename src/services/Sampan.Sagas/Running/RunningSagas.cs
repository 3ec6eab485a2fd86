using Sampan.Persistence;
using Sampan.Records;
using Sampan.Transactional;

namespace Sampan.Running;

/// <summary>The sagas that this instance has claimed. Any thread.</summary>
/// <param name="context">What all sagas with this name share.</param>
/// <param name="ending">No further call begins.</param>
/// <param name="lost">The calls in progress are canceled too.</param>
internal sealed class RunningSagas(SagaContext context, CancellationToken ending, CancellationToken lost)
{
    // Each has a call in progress, and renews its claim. Further sagas stay due until an instance has room.
    private const int CountMax = 4000;

    // The calls of one tenant can hang, and the others must still have room.
    private const int TenantCountMax = 3000;

    // Guards the fields below, which also count the claims that are being written.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, int> _tenants = new(StringComparer.Ordinal);
    private int _count;

    /// <summary>Their tasks.</summary>
    public TaskSet Owners { get; } = new();

    /// <summary>Whether this instance claims further sagas.</summary>
    public bool HasRoom
    {
        get
        {
            lock (_gate)
            {
                return !ending.IsCancellationRequested && _count < CountMax;
            }
        }
    }

    /// <summary>Takes the room for a saga. The caller then calls <see cref="TryClaimAsync"/>.</summary>
    public bool TryReserve(SagaRecord record)
    {
        lock (_gate)
        {
            if (!HasRoom || (record.Tenant is { } tenant && _tenants.GetValueOrDefault(tenant) >= TenantCountMax))
            {
                return false;
            }

            Count(record.Tenant, change: 1);
            return true;
        }
    }

    /// <summary>
    /// Writes a claim for which room is reserved, and runs the saga. Returns null if the record has changed.
    /// </summary>
    public async Task<(SagaEntry Saga, Task<SagaEntry> Running)?> TryClaimAsync(
        FoundSaga before, SagaRecord claimed, KeyOperation? condition, CancellationToken stop)
    {
        ulong? revision = null;
        try
        {
            revision = await context.Store.TryWriteAsync(before, claimed, condition, stop).ConfigureAwait(false);
        }
        finally
        {
            if (revision is null)
            {
                Count(claimed.Tenant, change: -1);
            }
        }

        if (revision is not { } written)
        {
            return null;
        }

        var saga = new SagaEntry(before.Id, claimed, written);
        return (saga, RunAsync(saga));
    }

    private void Count(string? tenant, int change)
    {
        lock (_gate)
        {
            _count += change;
            if (tenant is not null && (_tenants[tenant] = _tenants.GetValueOrDefault(tenant) + change) == 0)
            {
                _tenants.Remove(tenant);
            }
        }
    }

    // Runs a saga until it has no claim. Returns the last record that the owner has seen.
    private Task<SagaEntry> RunAsync(SagaEntry saga)
    {
        Task<SagaEntry> running;

        // The saga outlives its request, and must behave as on any other instance.
        using (ExecutionContext.SuppressFlow())
        {
            running = OwnAsync(new SagaClaim(context, saga));
        }

        Owners.Add(running);
        return running;
    }

    private async Task<SagaEntry> OwnAsync(SagaClaim claim)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var running = new SagaOwner(context, claim, ending, lost).RunAsync();
        var failure = await Failures.OfAsync(running).ConfigureAwait(false);
        Count(claim.Record.Tenant, change: -1);
        if (failure is null)
        {
            return claim.Saga;
        }

        if (lost.IsCancellationRequested)
        {
            await claim.AbandonAsync().ConfigureAwait(false);
        }
        else
        {
            Log.OwnerFailed(context.Logger, context.Keys.Name, claim.Saga.Id, failure);
        }

        return claim.Saga;
    }
}
