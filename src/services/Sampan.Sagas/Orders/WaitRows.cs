using System.Data;
using Microsoft.Extensions.DependencyInjection;
using Sampan.MultiRaft.Abstractions;
using Sampan.Outbox;
using Sampan.Persistence;
using Sampan.Records;
using Sampan.Running;
using Sampan.Transactional;

namespace Sampan.Orders;

/// <summary>Changes the <see cref="WaitRow"/>s of a saga in all databases of the application. Any thread.</summary>
internal sealed class WaitRows(IServiceProvider services, SagaStore store) : ISagaWaits
{
    private readonly SagaOutbox _outbox = services.GetRequiredService<SagaOutbox>();
    private readonly TimeProvider _time = TransactionServices.TimeOf(services);

    /// <inheritdoc/>
    public async Task<SagaSignal?> TimeOutAsync(SagaEntry saga, CancellationToken stop)
    {
        var record = saga.Record;
        var places = await FindPlacesAsync(saga, [record.Call], stop).ConfigureAwait(false);
        var rows = await ChangeAsync(record, places, Close, stop).ConfigureAwait(false);
        return rows.Select(row => row.Signal).OfType<SagaSignal>().MinBy(signal => signal.At);

        WaitRow Close(WaitRow row) => row.FindSignalFor(record, store.Keep) is null
            ? row.Close(record, record.Step.Continues, _time.GetUtcNow())
            : row;
    }

    /// <inheritdoc/>
    public async Task CloseAsync(SagaEntry saga, IReadOnlyList<string> steps, CancellationToken stop)
    {
        var record = saga.Record;
        var places = await FindPlacesAsync(saga, steps, stop).ConfigureAwait(false);
        await ChangeAsync(record, places, Close, stop).ConfigureAwait(false);

        // The row can already belong to the start that replaces this saga.
        WaitRow Close(WaitRow row) => row.Start is null || record.HasStart(row.Start) || row.HasContinued
            ? row.Close(record, continues: false, _time.GetUtcNow())
            : row;
    }

    /// <inheritdoc/>
    public Task ReopenAsync(string id, SagaRecord start, CancellationToken stop)
    {
        var own = start.Steps.Where(step => step.TakesSignal).Select(step => PlaceOf(id, start, step.Name)).ToList();
        var all = own.Select(place => place with { Tenant = null }).Union(own);
        return ChangeAsync(start, [.. all], row => row.AfterReplacement(start.Uuid), stop);
    }

    private WaitPlace PlaceOf(string id, SagaRecord record, string step) =>
        new(store.Keys.Name, id, TenantIds.OwnerOf(record.Tenant)?.Name, step);

    // Code without a tenant, such as a webhook, can signal the saga of a tenant unless others have its ID too. All
    // transactions change the row without a tenant first.
    private async Task<List<WaitPlace>> FindPlacesAsync(
        SagaEntry saga, IReadOnlyList<string> steps, CancellationToken stop)
    {
        var id = saga.Record.Id ?? saga.Id;
        var own = steps.Select(step => PlaceOf(id, saga.Record, step)).ToList();
        return own[0].Tenant is not null
            && (await TenantIds.FindAllAsync(store, id, stop).ConfigureAwait(false)).Count == 1
            ? [.. own.Select(place => place with { Tenant = null }), .. own]
            : own;
    }

    // Returns the rows as they are afterward.
    private async Task<List<WaitRow>> ChangeAsync(
        SagaRecord record, List<WaitPlace> places, Func<WaitRow, WaitRow> change, CancellationToken stop)
    {
        var tenant = Tenants.Tenant.Parse(record.Tenant);
        using var entered = services.GetRequiredService<CurrentTenant>().Restore(tenant);
        List<WaitRow> all = [];
        foreach (var database in services.GetServices<TransactionalDatabase>().Where(_ => places.Count > 0))
        {
            if (CanHaveSignals(services.GetKeyedService<IOutboxSource>(database.Type), tenant))
            {
                all.AddRange(await ChangeAsync(database, places, change, stop).ConfigureAwait(false));
            }
        }

        return all;
    }

    // The key-value store has no source. A shard map has no database for a saga without one of its keys.
    private static bool CanHaveSignals(IOutboxSource? source, Tenants.Tenant? tenant) => source switch
    {
        { Dialect.HasOutbox: false } => false,
        ShardedSource shards => tenant is not null && shards.HasDatabaseFor(tenant),
        _ => true,
    };

    private async Task<List<WaitRow>> ChangeAsync(
        TransactionalDatabase database, List<WaitPlace> places, Func<WaitRow, WaitRow> change, CancellationToken stop)
    {
        List<WaitRow> rows = [];
        var work = new UnitOfWork(call: null, IsolationLevel.Unspecified, async (_, _) =>
        {
            rows = await _outbox.ChangeAsync(places, change).ConfigureAwait(false);
            return WorkResult.Done;
        })
        {
            Name = nameof(WaitRows),
        };
        try
        {
            await TransactionalClasses.LoopOf(services, database.Type).RunAsync(work, stop).ConfigureAwait(false);
            return rows;
        }
        catch (RaftException denial)
            when (denial.Code == RaftErrorCode.AccessDenied)
        {
            // An application that may not use these keys has sent no signal there either.
            return [];
        }
    }
}
