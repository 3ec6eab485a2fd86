using System.Diagnostics;
using System.Text;
using Sampan.Inbox;
using Sampan.Json;
using Sampan.Tenants;

namespace Sampan.Messaging;

/// <summary>Turns values into messages with the tenant and the trace of the calling code. Any thread.</summary>
internal sealed class MessageWriter(QueueClient client, InboxAttempts attempts)
{
    // The rest of the cluster's limit of 1 MiB is left for the headers of retries and dead letters.
    private const int BytesMax = 1_000_000;
    private const int ReserveBytes = (1 << 20) - BytesMax;

    private readonly LosslessJson _json = new(client.Json);

    /// <summary>Returns the message, or throws an <see cref="ArgumentException"/> for a wrong argument.</summary>
    public OutgoingMessage Write<T>(string topic, T value, string? key, MessageOptions options)
    {
        topic = TopicNames.Check(client.Prefix + TopicNames.Check(topic, nameof(topic)), nameof(topic));
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        var bytes = value is null ? null : !options.IsRaw ? _json.Write(value) : value switch
        {
            byte[] raw => [.. raw],
            string text => Encoding.UTF8.GetBytes(text),
            _ => throw new ArgumentException(
                $"The raw value is a {value.GetType().Name}; it must be a byte[] or a string.", nameof(value)),
        };
        var size = Encoding.UTF8.GetByteCount(key ?? string.Empty) + (bytes?.Length ?? 0);
        var limit = options.Delay is null ? Math.Max(BytesMax, client.MessageBytesMax - ReserveBytes) : BytesMax;
        if (size > limit)
        {
            var advice = options.Delay is null
                ? "For up to 64 MiB, raise max.message.bytes of the topic and MessageMaxBytes of the sender."
                : "A delayed message cannot be larger.";
            throw new ArgumentException(
                $"The key and the JSON of the message have {size} bytes; the limit is {limit}. {advice}",
                nameof(value));
        }

        var headers = options.Headers?.ToDictionary(StringComparer.Ordinal) ?? new(StringComparer.Ordinal);
        Add(MessageHeaders.Type, MessageTypes.HeaderOf(DerivedValues.ClassOf(value), client.Json));
        Add(MessageHeaders.TraceParent, Activity.Current?.Id);
        Add(MessageHeaders.Baggage, Baggage.ReadCurrent());
        var derived = options.Id is null ? attempts.NextId(topic, key, bytes) : null;
        var message = new OutgoingMessage
        {
            Topic = topic,
            Id = options.Id ?? derived ?? Guid.NewGuid().ToString(),
            DerivedId = derived,
            OwnId = options.IsIdUnique ? null : options.Id,
            Key = key,
            Value = bytes,
            Headers = headers,
            Delay = options.Delay,
        };
        if (client.Tenants.Find() is { } tenant)
        {
            message.SetTenant(tenant);
        }

        return message;

        void Add(string name, string? text) => _ = text is not null && headers.TryAdd(name, text);
    }
}
