using Microsoft.Extensions.DependencyInjection;
using Sampan.Ambient;
using Sampan.Messaging;
using Sampan.Orders;
using Sampan.Outbox;
using Sampan.Running;
using Sampan.SqlTransactions;
using Sampan.Transactional;
using Sampan.Transactions;

namespace Sampan.Sending;

/// <summary>The outbox of the transaction in which the calling code runs. Any thread.</summary>
internal sealed class CurrentOutbox(IServiceProvider services) : IOutbox
{
    private MessageWriter Writer => field ??= services.GetRequiredService<MessageWriter>();

    private KeyDelays Delays => services.GetRequiredService<KeyDelays>();

    /// <summary>Returns an entry that has only the name of a message.</summary>
    public static OutboxEntry EntryOfName(MessageWriter writer, string topic, string name, bool isOfCode)
    {
        ArgumentNullException.ThrowIfNull(name);
        var options = new MessageOptions { Name = name, Delay = TimeSpan.Zero, IsRaw = true };
        return isOfCode
            ? writer.WriteForTransaction<string?>(topic, value: null, key: null, options)
            : writer.Write<string?>(topic, value: null, key: null, options);
    }

    /// <summary>Adds a message to the current transaction. Returns false if there is none.</summary>
    public ValueTask<bool> TryJoinAsync<T>(string topic, T value, string? key, MessageOptions options)
    {
        if (CurrentTransaction.Value is null)
        {
            return ValueTask.FromResult(false);
        }

        var message = Writer.WriteForTransaction(topic, value, key, options);
        return CurrentTransaction.TryJoinAsync(transaction => TryAddAsync(transaction, message));
    }

    /// <inheritdoc/>
    public async Task SendAsync<T>(string topic, T value, string? key, MessageOptions? options = null)
    {
        if (options is null)
        {
            ArgumentNullException.ThrowIfNull(value);
        }

        RequireJoined(await TryJoinAsync(topic, value, key, options ?? new()).ConfigureAwait(false));
    }

    /// <inheritdoc/>
    public async Task<bool> CancelAsync(string topic, string name)
    {
        var named = EntryOfName(Writer, topic, name, isOfCode: true);
        bool? wasWaiting = null;
        RequireJoined(await CurrentTransaction.TryJoinAsync(TryCancelAsync).ConfigureAwait(false));
        return wasWaiting == true;

        async ValueTask<bool> TryCancelAsync(RunningTransaction transaction)
        {
            wasWaiting = transaction is KeyAttempt attempt
                ? await Delays.CancelAsync(attempt, named).ConfigureAwait(false)
                : await ((SqlAttempt)transaction).TryCancelAsync(named).ConfigureAwait(false);
            return wasWaiting is not null;
        }
    }

    /// <inheritdoc/>
    public Task StartSagaAsync<T>(T input, string id) =>
        StartAsync(OrdersOf<T>().Start(input, SagaStarter.Checked(id)));

    /// <inheritdoc/>
    public Task SignalSagaAsync<T>(string id, string step) =>
        SignalAsync(OrdersOf<T>().Signal(id, step, refusal: null), isOutcomeUsed: false);

    /// <inheritdoc/>
    public Task SignalSagaAsync<T, TValue>(string id, string step, TValue value) =>
        SignalAsync(OrdersOf<T>().SignalWith(id, step, value), isOutcomeUsed: false);

    /// <inheritdoc/>
    public Task<SignalOutcome> TrySignalSagaAsync<T>(string id, string step) =>
        SignalAsync(OrdersOf<T>().Signal(id, step, refusal: null), isOutcomeUsed: true);

    /// <inheritdoc/>
    public Task<SignalOutcome> TrySignalSagaAsync<T, TValue>(string id, string step, TValue value) =>
        SignalAsync(OrdersOf<T>().SignalWith(id, step, value), isOutcomeUsed: true);

    /// <inheritdoc/>
    public Task RefuseSagaAsync<T>(string id, string step, string reason)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        return SignalAsync(OrdersOf<T>().Signal(id, step, reason), isOutcomeUsed: false);
    }

    private static void RequireJoined(bool hasJoined)
    {
        if (!hasJoined)
        {
            throw new InvalidOperationException(
                "IOutbox needs a transaction. Use it in a handler or a step with [Transactional], or in "
                + "Transactions.RunAsync. To send without a transaction, use MessageSender.");
        }
    }

    private async ValueTask<bool> TryAddAsync(RunningTransaction transaction, OutboxEntry message)
    {
        if (transaction is not KeyAttempt attempt)
        {
            return await ((SqlAttempt)transaction).TryAddAsync(message).ConfigureAwait(false);
        }

        if (message.Name is not null)
        {
            await Delays.ScheduleAsync(attempt, message).ConfigureAwait(false);
            return true;
        }

        // Another store may belong to another cluster, whose queue would get the message.
        if (!attempt.IsTransactionalCode && attempt.Store != services.GetService<KeySettings>()?.Store)
        {
            throw CurrentTransaction.Refuse(
                $"The message for {message.Topic} cannot join this TransactAsync, because AddTransactions was not "
                + "called for its store. Call it, or send with KeyTransaction.Send.");
        }

        return attempt.TryJoin(() => Add(attempt, message));
    }

    private void Add(KeyAttempt attempt, OutboxEntry message)
    {
        var values = attempt.StateOf<Dictionary<(string Topic, string Id, string? Type), byte[]?>>(this);
        var id = (message.Topic, message.Id, message.Type);
        var isKnown = message.OwnId is not null && !values.TryAdd(id, message.Value);
        if (isKnown && !values[id].AsSpan().SequenceEqual(message.Value))
        {
            throw OutboxEntry.RefuseSharedId(message.Topic);
        }

        var write = message.ToKeyWrite();
        if (services.GetService<RecordedEntries>() is { } recorded)
        {
            attempt.AfterCommit(() => recorded.Add([message]));
            return;
        }

        attempt.Keys.Write(write);
    }

    private async Task StartAsync(SagaOrder order) =>
        RequireJoined(await services.GetRequiredService<SagaOutbox>().TryStartAsync(order).ConfigureAwait(false));

    private async Task<SignalOutcome> SignalAsync(SagaOrder order, bool isOutcomeUsed)
    {
        var outcome = await services.GetRequiredService<SagaOutbox>().TrySignalAsync(order, isOutcomeUsed)
            .ConfigureAwait(false);
        RequireJoined(outcome is not null);
        return outcome.GetValueOrDefault();
    }

    private SagaOrders<T> OrdersOf<T>() => services.GetService<SagaOrders<T>>() ?? throw new InvalidOperationException(
        $"No saga of this application has the input {typeof(T).Name}. Call AddSaga<{typeof(T).Name}>, or send a "
        + "message to the service that has the saga.");
}
