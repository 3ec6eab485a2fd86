using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;
using Sampan.Running;
using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>The outbox of the transaction in which the calling code runs. Any thread.</summary>
internal sealed class CurrentOutbox(IServiceProvider services) : IOutbox
{
    private readonly CurrentTransaction _current = services.GetRequiredService<CurrentTransaction>();

    /// <inheritdoc/>
    public async Task SendAsync<T>(string topic, T value, string? key, MessageOptions? options = null)
    {
        if (options is null)
        {
            ArgumentNullException.ThrowIfNull(value);
        }

        // Outside of a transaction, the sender would send the message at once.
        var transaction = RequireTransaction();
        var writer = services.GetRequiredService<MessageWriter>();
        RequireAdded(await writer.TryJoinAsync(transaction, topic, value, key, options ?? new()).ConfigureAwait(false));
    }

    /// <inheritdoc/>
    public Task StartSagaAsync<T>(T input, string id) => AddAsync(OrdersOf<T>().Start(input, SagaStarter.Checked(id)));

    /// <inheritdoc/>
    public Task SignalSagaAsync<T>(string id, string step) => AddAsync(OrdersOf<T>().Signal(id, step, refusal: null));

    /// <inheritdoc/>
    public Task RefuseSagaAsync<T>(string id, string step, string reason)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        return AddAsync(OrdersOf<T>().Signal(id, step, reason));
    }

    private static InvalidOperationException NoTransaction() => new(
        "IOutbox needs a transaction. Use it in a handler or a step with [Transactional], or in "
        + "Transactions.RunAsync. To send without a transaction, use MessageSender.");

    private static void RequireAdded(bool isAdded)
    {
        if (!isAdded)
        {
            throw NoTransaction();
        }
    }

    private RunningTransaction RequireTransaction() => _current.Value ?? throw NoTransaction();

    private async Task AddAsync(SagaOrder order) =>
        RequireAdded(await RequireTransaction().TryAddAsync(order).ConfigureAwait(false));

    private SagaOrders<T> OrdersOf<T>() => services.GetService<SagaOrders<T>>() ?? throw new InvalidOperationException(
        $"No saga of this application has the input {typeof(T).Name}. Call AddSaga<{typeof(T).Name}>, or send a "
        + "message to the service that has the saga.");
}
