using System.Diagnostics;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.Sending;
using Sampan.SqlTransactions;
using Sampan.Transactional;

namespace Sampan;

/// <summary>
/// Sends values as JSON messages. Get it from dependency injection; any thread can use it. A call returns when a
/// majority of the members has the message on disk. It retries for up to 30 seconds without storing the message twice,
/// and then throws a <see cref="KafkaException"/>. After an exception or a cancellation, the message may still be
/// stored. In a transaction, a call joins the transaction instead, as with <see cref="IOutbox"/>.
/// </summary>
public sealed class MessageSender
{
    private readonly MessageWriter _writer;
    private readonly CurrentOutbox _outbox;
    private readonly RecordedEntries? _recorded;

    // A test has no cluster.
    private readonly QueueClient? _client;

    internal MessageSender(IServiceProvider services)
    {
        _recorded = services.GetService<RecordedEntries>();
        _client = _recorded is null ? services.GetRequiredService<QueueClient>() : null;
        _writer = services.GetRequiredService<MessageWriter>();
        _outbox = services.GetRequiredService<CurrentOutbox>();
    }

    /// <summary>Sends a message. The topic is created if it does not exist.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="value">The value.</param>
    /// <param name="key">Messages with the same key keep their order. Null if the order does not matter.</param>
    /// <param name="stop">Ends the wait for the acknowledgment.</param>
    public Task SendAsync<T>(string topic, T value, string? key, CancellationToken stop) =>
        SendValueAsync(topic, value, key, delay: null, stop);

    /// <summary>Sends a message that appears in the topic after a delay. Delayed messages have no order.</summary>
    /// <param name="topic">The topic, which must exist.</param>
    /// <param name="value">The value.</param>
    /// <param name="key">Selects the partition. Can be null.</param>
    /// <param name="delay">How long the cluster holds the message back.</param>
    /// <param name="stop">Ends the wait for the acknowledgment.</param>
    public Task SendLaterAsync<T>(string topic, T value, string? key, TimeSpan delay, CancellationToken stop)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        return SendValueAsync(topic, value, key, delay, stop);
    }

    /// <summary>Sends a message with an ID, headers, a delay or raw bytes. Its value can be null.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="value">The value. Null is stored as a message without a value (a tombstone).</param>
    /// <param name="key">Messages with the same key keep their order. Null if the order does not matter.</param>
    /// <param name="options">The further settings.</param>
    /// <param name="stop">Ends the wait for the acknowledgment.</param>
    public async Task SendAsync<T>(string topic, T value, string? key, MessageOptions options, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (await _outbox.TryJoinAsync(topic, value, key, options).ConfigureAwait(false))
        {
            return;
        }

        if (options.Name is not null)
        {
            throw new InvalidOperationException(
                $"The message for {topic} has a Name, so it needs a database in which it can wait. Send it in a "
                + "handler or a step with [Transactional], or in Transactions.RunAsync.");
        }

        if (_client is null)
        {
            _recorded?.Add([_writer.Write(topic, value, key, options)]);
            return;
        }

        using var activity = _client.Activities.StartActivity($"send {topic}", ActivityKind.Producer);
        var message = _writer.Write(topic, value, key, options);
        activity?.SetTag("messaging.system", "kafka").SetTag("messaging.destination.name", message.Topic);
        await _client.SendAsync(message.Topic, message.ToKafka(), message.Delay, stop).ConfigureAwait(false);
    }

    private async Task SendValueAsync<T>(string topic, T value, string? key, TimeSpan? delay, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(value);
        await SendAsync(topic, value, key, new MessageOptions { Delay = delay }, stop).ConfigureAwait(false);
    }
}
