using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using Sampan.Messaging;

namespace Sampan;

/// <summary>
/// Sends values as JSON messages. Get it from dependency injection; any thread can use it. A call returns when a
/// majority of the members has the message on disk. It retries for up to 30 seconds without storing the message twice,
/// and then throws a <see cref="KafkaException"/>. After an exception or a cancellation, the message may still be
/// stored.
/// </summary>
public sealed class MessageSender
{
    // The rest of the cluster's limit of 1 MiB is left for the headers of retries and dead letters.
    private const int BytesMax = 1_000_000;

    private readonly QueueClient _client;

    internal MessageSender(QueueClient client) => _client = client;

    /// <summary>Sends a message. The topic is created if it does not exist.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="value">The value.</param>
    /// <param name="key">Messages with the same key keep their order. Null if the order does not matter.</param>
    /// <param name="stop">Ends the wait for the acknowledgment.</param>
    public Task SendAsync<T>(string topic, T value, string? key, CancellationToken stop) =>
        SendAsync(topic, value, key, Guid.NewGuid().ToString(), delay: null, stop);

    /// <summary>Sends a message that appears in the topic after a delay. Delayed messages have no order.</summary>
    /// <param name="topic">The topic, which must exist.</param>
    /// <param name="value">The value.</param>
    /// <param name="key">Selects the partition. Can be null.</param>
    /// <param name="delay">How long the cluster holds the message back.</param>
    /// <param name="stop">Ends the wait for the acknowledgment.</param>
    public Task SendLaterAsync<T>(string topic, T value, string? key, TimeSpan delay, CancellationToken stop)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        return SendAsync(topic, value, key, Guid.NewGuid().ToString(), delay, stop);
    }

    internal async Task SendAsync<T>(
        string topic, T value, string? key, string id, TimeSpan? delay, CancellationToken stop)
    {
        TopicNames.Check(topic, nameof(topic));
        ArgumentNullException.ThrowIfNull(value);
        var message = new Message<byte[]?, byte[]?>
        {
            Key = key is null ? null : Encoding.UTF8.GetBytes(key),
            Value = JsonSerializer.SerializeToUtf8Bytes(value, _client.Json),
            Headers = [],
        };
        if (MessageHeaders.SizeOf(message) is > BytesMax and var size)
        {
            throw new ArgumentException(
                $"The key and the JSON of the message have {size} bytes; the limit is {BytesMax}.", nameof(value));
        }

        using var activity = _client.Activities.StartActivity($"send {topic}", ActivityKind.Producer);
        activity?.SetTag("messaging.system", "kafka").SetTag("messaging.destination.name", topic);
        MessageHeaders.Add(message.Headers, MessageHeaders.Id, id);
        MessageHeaders.Add(message.Headers, MessageHeaders.TraceParent, Activity.Current?.Id);
        await _client.SendAsync(topic, message, delay, stop).ConfigureAwait(false);
    }
}
