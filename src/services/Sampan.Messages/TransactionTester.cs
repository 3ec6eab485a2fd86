using System.Text.Json;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;
using Sampan.Orders;
using Sampan.Outbox;
using Sampan.Sending;
using Sampan.SqlTransactions;
using Sampan.Steps;
using Sampan.Transactional;

namespace Sampan;

/// <summary>
/// Runs handlers, steps and <see cref="Transactions{TDatabase}"/> in a test, without a cluster. They use the real inbox
/// and real transactions of your database, such as SQLite. The tester keeps what they commit to the outbox.
/// </summary>
/// <example>
/// <code>
/// await using var test = new TransactionTester(services => services
///     .AddDbContext&lt;Bank&gt;(options => options.UseSqlite("Data Source=test.db"))
///     .AddTransactions&lt;Bank&gt;());
/// var answer = await test.CallStepAsync&lt;Transfer, Debit&gt;(transfer, new SagaCall("1", "debit"));
/// </code>
/// </example>
public sealed class TransactionTester : IAsyncDisposable
{
    private readonly ServiceProvider _services;
    private readonly RecordedEntries _recorded = new();

    /// <summary>Creates the services. No hosted service starts.</summary>
    /// <param name="configure">Adds the database, <c>AddTransactions</c>, and what the classes inject.</param>
    public TransactionTester(Action<IServiceCollection> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var services = new ServiceCollection();
        configure(services);
        _services = services.AddMessaging().AddSingleton(_recorded).BuildServiceProvider(validateScopes: true);
    }

    /// <summary>The services, for example to create a scope that fills the database or reads it.</summary>
    public IServiceProvider Services => _services;

    private MessageFormat Format => _services.GetRequiredService<MessageFormat>();

    /// <summary>Delivers a message to a handler. The message is written and read as JSON.</summary>
    /// <param name="value">The value of the message.</param>
    /// <param name="key">Its key.</param>
    /// <param name="options">
    /// Its headers, its tenant, or an ID. A second message with the same ID is a duplicate.
    /// </param>
    /// <exception cref="RejectedMessageException">The message would become a dead letter.</exception>
    public async Task HandleAsync<T, THandler>(T value, string? key = null, MessageOptions? options = null)
        where THandler : IMessageHandler<T>
    {
        options ??= new MessageOptions();
        var message = _services.GetRequiredService<MessageWriter>().Write("test", value, key, options);
        var settings = new HandlerSettings("test") { IsRaw = options.IsRaw, AllowsNull = value is null };
        var handler = new HandlerCall<T, THandler>(_services, Format.Json, settings);
        var delivery = DeliveryOf(message, typeof(THandler).Name);
        using var entered = _services.GetRequiredService<CurrentTenant>()
            .Restore(MessageHeaders.TenantOf(delivery.Received.Message));
        await delivery.CallAsync([handler], CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Calls a transactional step, and returns its answer or the one that the inbox has recorded.</summary>
    /// <param name="input">The input, which is written and read as JSON.</param>
    /// <param name="call">
    /// The call. Pass <c>isUndo: true</c> for the undo, and the step <c>NAME.confirm</c> for the confirmation.
    /// </param>
    /// <param name="results">The results of earlier steps, by the names of those steps.</param>
    /// <param name="outcome">How the saga ends, for a step of <c>Finally</c>.</param>
    public Task<SagaAnswer> CallStepAsync<T, TStep>(
        T input, SagaCall call, IReadOnlyDictionary<string, object>? results = null, SagaResult? outcome = null)
        where TStep : ISagaStep<T>
    {
        ArgumentNullException.ThrowIfNull(call);
        var options = LossWarnings.ForResults(_services);
        var json = new SagaInput<T>(call.Step, SampanSagaExtensions.TypeOf<T>(_services), isRead: true);
        var stored = json.Write(input);
        var earlier = results?.ToDictionary(
            one => one.Key, one => JsonSerializer.SerializeToElement(one.Value, options), StringComparer.Ordinal);
        var complete = new SagaCall(call.Saga, call.Step, call.IsUndo, call.IsFinal)
        {
            Json = options,
            Results = SagaResults.Of(earlier, options),
            Outcome = outcome,
        };
        return new TransactionalStep<T, TStep>(_services)
            .CallAsync(complete, () => stored.Deserialize(json.Type) ?? input, caller: null, CancellationToken.None);
    }

    /// <summary>
    /// Returns the messages of a topic that a handler of <typeparamref name="T"/> would get, in order.
    /// </summary>
    public IReadOnlyList<ReceivedMessage<T>> Sent<T>(string topic)
    {
        var name = MessageTypes.IsNamed(typeof(T), Format.Json) ? MessageTypes.NameOf(typeof(T)) : null;
        string?[] names = [name, .. MessageTypes.DerivedOf(typeof(T), Format.Json).Select(MessageTypes.NameOf)];
        return
        [
            .. from message in _recorded.ToList()
               where string.Equals(message.Topic, Format.Prefix + topic, StringComparison.Ordinal)
               let delivery = DeliveryOf(message, topic)
               where name is null
                   || MessageTypes.Read(delivery.Received.Message).Intersect(names, StringComparer.Ordinal).Any()
               let settings = new HandlerSettings(topic) { IsRaw = message.IsRaw, AllowsNull = true }
               select new MessageReader<T>(Format.Json, settings).Read(delivery),
        ];
    }

    /// <summary>Returns the IDs and inputs of the sagas that <see cref="IOutbox"/> has started, in order.</summary>
    /// <typeparam name="T">The input of a saga of <c>AddSaga</c>.</typeparam>
    public IReadOnlyList<(string Id, T Input)> StartedSagas<T>()
    {
        var saga = _services.GetRequiredService<SagaOrders<T>>();
        List<(string, T)> started = [];
        foreach (var order in OrdersOf(saga.Name))
        {
            if (order.Start is { } record && record.Input.Deserialize(saga.Input.Type) is { } input)
            {
                started.Add((order.ShownId, input));
            }
        }

        return started;
    }

    /// <summary>Returns the signals that <see cref="IOutbox"/> has sent, each with its reason if it refuses.</summary>
    /// <typeparam name="T">The input of a saga of <c>AddSaga</c>.</typeparam>
    public IReadOnlyList<(string Id, string Step, string? Refusal)> SagaSignals<T>() =>
    [
        .. from order in OrdersOf(_services.GetRequiredService<SagaOrders<T>>().Name)
           where order.Start is null
           select (order.ShownId, order.Step ?? string.Empty, order.Refusal),
    ];

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _services.DisposeAsync();

    private IEnumerable<SagaOrder> OrdersOf(string name) => _recorded.ToList().Select(SagaOutbox.OrderOf)
        .OfType<SagaOrder>().Where(order => string.Equals(order.Name, name, StringComparison.Ordinal));

    private Delivery DeliveryOf(OutboxEntry message, string receiver) => new(
        _services, new ConsumeResult<byte[]?, byte[]?> { Message = message.ToKafka() }, receiver, attempt: 1);
}
