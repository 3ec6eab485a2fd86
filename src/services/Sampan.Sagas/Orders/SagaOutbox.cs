using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.Ambient;
using Sampan.Outbox;
using Sampan.Records;
using Sampan.SqlTransactions;
using Sampan.Transactional;
using Sampan.Transactions;

namespace Sampan.Orders;

/// <summary>
/// Adds the starts and signals of sagas to the current transaction, and executes the rows that a database has stored
/// for them. Any thread.
/// </summary>
internal sealed class SagaOutbox(IServiceProvider services) : IOutboxTarget
{
    /// <inheritdoc/>
    public int Format => OutboxEntry.OrderFormat;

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

    /// <summary>Adds an order to the current transaction. Returns false if there is none.</summary>
    public ValueTask<bool> TryJoinAsync(SagaOrder order) =>
        CurrentTransaction.TryJoinAsync(transaction => TryAddAsync(transaction, order));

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

    private ValueTask<bool> TryAddAsync(RunningTransaction transaction, SagaOrder order)
    {
        if (transaction is not KeyAttempt attempt)
        {
            return ((SqlAttempt)transaction).TryAddAsync(EntryOf(order));
        }

        if (attempt.Store != services.GetService<KeySettings>()?.Store)
        {
            throw CurrentTransaction.Refuse(
                $"Only the store of AddTransactions can start or signal the saga {order.Name}, but this transaction "
                + "is in another store. Send a message whose handler does it.");
        }

        return new(attempt.TryJoin(() =>
        {
            if (services.GetService<RecordedEntries>() is { } recorded)
            {
                attempt.AfterCommit(() => recorded.Add([EntryOf(order)]));
                return;
            }

            services.GetRequiredService<KeyOrders>().Write(attempt, order);
        }));
    }
}
