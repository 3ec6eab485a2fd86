using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.Ambient;
using Sampan.Outbox;
using Sampan.Records;
using Sampan.Running;
using Sampan.SqlTransactions;
using Sampan.Steps;
using Sampan.Transactional;
using Sampan.Transactions;

namespace Sampan.Orders;

/// <summary>
/// Adds the starts and signals of sagas to the current transaction, and executes the rows that a database has stored
/// for them. Any thread.
/// </summary>
internal sealed class SagaOutbox(IServiceProvider services) : IOutboxTarget
{
    // Changes a row in the current transaction, and returns it as it is afterward.
    private delegate Task<WaitRow> RowChange(WaitPlace place, Func<WaitRow, WaitRow> change);

    /// <inheritdoc/>
    public int Format => OutboxEntry.OrderFormat;

    private string Root => field ??= NameScopes.Of(services).Root;

    /// <summary>Adds the services once.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(SagaOutbox)))
        {
            return;
        }

        services
            .AddSingleton(provider => new SagaOutbox(provider))
            .AddSingleton<IOutboxTarget>(provider => provider.GetRequiredService<SagaOutbox>())
            .AddSingleton(provider => new KeyOrders(provider, provider.GetRequiredService<KeySettings>()))
            .AddSingleton<IHostedService>(provider => provider.GetService<KeySettings>() is null
                ? new TransactionServices.NoService()
                : provider.GetRequiredService<KeyOrders>());
    }

    /// <summary>Returns the row for an order.</summary>
    /// <remarks>
    /// A signal can precede its start, so the start has no key, and never waits for the signal's row.
    /// </remarks>
    public static OutboxEntry EntryOf(SagaOrder order) => new()
    {
        Format = OutboxEntry.OrderFormat,
        Topic = $"sagas/{order.Name}",
        Id = Guid.NewGuid().ToString(),
        Key = order.Start is null ? $"{order.Id}/{order.Step}/{order.Tenant}" : null,
        Headers = new(StringComparer.Ordinal),
        Order = JsonSerializer.SerializeToElement(order, SagaJson.Readable.SagaOrder),
        TenantChoice = TenantChoice.Stated,
    };

    /// <summary>Returns the order of a row; null for a message.</summary>
    public static SagaOrder? OrderOf(OutboxEntry entry) => entry.Order?.Deserialize(SagaJson.Readable.SagaOrder);

    /// <summary>Adds a start to the current transaction. Returns false if there is none.</summary>
    public ValueTask<bool> TryStartAsync(SagaOrder order) => TryJoinAsync(order.Name, async change =>
    {
        if (order is { Id: { } id, Start: { } start })
        {
            var tenant = TenantIds.OwnerOf(start.Tenant)?.Name;
            foreach (var step in start.Steps.Where(step => step.TakesSignal))
            {
                await change(new(order.Name, id, tenant, step.Name), Start).ConfigureAwait(false);
            }

            WaitRow Start(WaitRow row) => row.AfterStart(start.Uuid, isShared: tenant is null);
        }

        return order;
    });

    /// <summary>Adds a signal to the current transaction, and returns its outcome; null if there is none.</summary>
    /// <param name="order">The signal.</param>
    /// <param name="isOutcomeUsed">
    /// Whether the caller learns the outcome. If not, a rejected signal raises an alarm.
    /// </param>
    public async Task<SignalOutcome?> TrySignalAsync(SagaOrder order, bool isOutcomeUsed)
    {
        var place =
            new WaitPlace(order.Name, order.ShownId, TenantIds.OwnerOf(order.Tenant)?.Name, order.Step ?? string.Empty);
        var keep = services.GetRequiredKeyedService<SagaDefinition>(order.Name).KeepResults;
        var outcome = SignalOutcome.Accepted;
        return await TryJoinAsync(order.Name, SignalAsync).ConfigureAwait(false) ? outcome : null;

        async Task<SagaOrder?> SignalAsync(RowChange change)
        {
            var after = await change(place with { Tenant = null }, DecideIfShared).ConfigureAwait(false);
            if (place.Tenant is not null && !after.IsShared)
            {
                after = await change(place, Decide).ConfigureAwait(false);
            }

            return outcome == SignalOutcome.Accepted || !isOutcomeUsed ? order with { Uuid = after.Start } : null;
        }

        WaitRow DecideIfShared(WaitRow row) => place.Tenant is null || row.IsShared ? Decide(row) : row;

        WaitRow Decide(WaitRow row)
        {
            (var next, outcome) = row.AfterSignal(order.Signal, keep);
            return next;
        }
    }

    /// <summary>Changes rows of one saga in the current transaction, and returns them as they are afterward.</summary>
    public async Task<List<WaitRow>> ChangeAsync(List<WaitPlace> places, Func<WaitRow, WaitRow> decide)
    {
        List<WaitRow> rows = [];
        await TryJoinAsync(places[0].Name, async change =>
        {
            foreach (var place in places)
            {
                rows.Add(await change(place, decide).ConfigureAwait(false));
            }

            return null;
        }).ConfigureAwait(false);
        return rows;
    }

    /// <inheritdoc/>
    public async Task<SendOutcome> SendAsync(IReadOnlyList<OutboxEntry> entries, CancellationToken stop) =>
        SendOutcome.OfFirst(await Failures.OfAsync(ExecuteAsync(entries[0], stop)).ConfigureAwait(false));

    private async Task ExecuteAsync(OutboxEntry entry, CancellationToken stop)
    {
        var order = OrderOf(entry) ?? throw new InvalidOperationException("it has no saga");
        var saga = services.GetKeyedService<SagaOrderRunner>(order.Name)
            ?? throw new ForeignRowException($"the saga {PlainText.Name(order.Name)}");
        await saga.ExecuteAsync(order, stop).ConfigureAwait(false);
    }

    // The function changes rows, and returns the order to store with them, if any.
    private ValueTask<bool> TryJoinAsync(string name, Func<RowChange, Task<SagaOrder?>> prepare) =>
        CurrentTransaction.TryJoinAsync(transaction => transaction is KeyAttempt keys
            ? TryJoinAsync(keys, name, prepare)
            : TryJoinAsync((SqlAttempt)transaction, name, prepare));

    private ValueTask<bool> TryJoinAsync(SqlAttempt attempt, string name, Func<RowChange, Task<SagaOrder?>> prepare)
    {
        return attempt.TryAddAsync(
            $"sagas/{name}",
            async () => await prepare(ChangeRowAsync).ConfigureAwait(false) is { } order ? EntryOf(order) : null);

        async Task<WaitRow> ChangeRowAsync(WaitPlace place, Func<WaitRow, WaitRow> change)
        {
            var row = new InboxRow($"sagas/{name}/{place.HashIn(Root)}", $"sampan/wait/{place.Step}");
            return WaitRow.Parse(
                await attempt.ChangeRowAsync(row, state => change(WaitRow.Parse(state)).Write()).ConfigureAwait(false));
        }
    }

    private async ValueTask<bool> TryJoinAsync(
        KeyAttempt attempt, string name, Func<RowChange, Task<SagaOrder?>> prepare)
    {
        if (services.GetService<KeySettings>() is not { } settings || attempt.Store != settings.Store)
        {
            throw CurrentTransaction.Refuse(
                $"Only the store of AddTransactions can start or signal the saga {name}, but this transaction "
                + "is in another store. Send a message whose handler does it.");
        }

        List<KeyWrite> writes = [];
        var order = await prepare(ChangeRowAsync).ConfigureAwait(false);
        return attempt.TryJoin(() =>
        {
            writes.ForEach(attempt.Keys.Write);
            if (order is not null && services.GetService<RecordedEntries>() is { } recorded)
            {
                attempt.AfterCommit(() => recorded.Add([EntryOf(order)]));
            }
            else if (order is not null)
            {
                services.GetRequiredService<KeyOrders>().Write(attempt, order);
            }
        });

        // No root is escaped as this part of the key, so the scans for orders do not find these rows.
        async Task<WaitRow> ChangeRowAsync(WaitPlace place, Func<WaitRow, WaitRow> change)
        {
            var key = $"{settings.InboxPrefix}@sagas/{name}/@waits/{place.HashIn(Root)}/{place.Step}";
            var row = change(WaitRow.Parse((await attempt.Keys.GetAsync(key).ConfigureAwait(false))?.Value.ToString()));
            writes.Add(KeyWrite.Put(key, row.Write()).ExpireAfter(settings.Retention));
            return row;
        }
    }
}
