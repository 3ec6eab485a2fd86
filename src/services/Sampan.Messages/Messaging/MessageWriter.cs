using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Sampan.Inbox;
using Sampan.Json;
using Sampan.Outbox;
using Sampan.SqlTransactions;
using Sampan.Tenants;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>Turns values into messages with the tenant and the trace of the calling code. Any thread.</summary>
internal sealed class MessageWriter(MessageFormat format, CurrentTenant tenants, int batchBytes, TimeProvider time)
{
    // The rest of the cluster's limit of 1 MiB is left for the headers of retries and dead letters.
    private const int BytesMax = 1_000_000;
    private const int ReserveBytes = (1 << 20) - BytesMax;

    // An application can derive the names of its topics from its data.
    private const int ClassesMax = 10_000;

    private readonly LosslessJson _json = new(format.Json);

    // The class that transactions have sent with each name.
    private readonly ConcurrentDictionary<(string Topic, string Name), Type> _classes = [];

    /// <summary>Like <see cref="Write"/>, for a message that joins the current transaction.</summary>
    public OutboxEntry WriteForTransaction<T>(string topic, T value, string? key, MessageOptions options)
    {
        var message = Write(topic, value, key, options);
        if (message.TenantChoice == TenantChoice.Entered)
        {
            // The entered tenant has also selected the database, so a different one was entered for this message.
            message.TenantChoice = TenantChoice.Stated;
        }

        RequireOwnName(message.Topic, DerivedValues.ClassOf(value));
        return message;
    }

    /// <summary>Returns the message, or throws an <see cref="ArgumentException"/> for a wrong argument.</summary>
    public OutboxEntry Write<T>(string topic, T value, string? key, MessageOptions options)
    {
        topic = TopicNames.Check(format.Scope.TopicOf(TopicNames.Check(topic, nameof(topic))), nameof(topic));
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
        var limit = options.Delay is null ? Math.Max(BytesMax, batchBytes - ReserveBytes) : BytesMax;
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
        Add(MessageHeaders.Type, MessageTypes.HeaderOf(DerivedValues.ClassOf(value), format.Json));
        Add(MessageHeaders.TraceParent, Activity.Current?.Id);
        Add(MessageHeaders.Baggage, Baggage.ReadCurrent());
        var message = new OutboxEntry
        {
            Topic = topic,
            Id = options.Id ?? CreateId(headers.GetValueOrDefault(MessageHeaders.Type)),
            OwnId = options.IsIdUnique ? null : options.Id,
            Key = key,
            Value = bytes,
            Headers = headers,
            Delay = options.Name is null ? options.Delay : null,
            Name = options.Name,
            Due = options is { Name: not null, Delay: { } delay } ? time.GetUtcNow() + delay : default,
            IsRaw = options.IsRaw,
            TenantChoice = ChoiceOf(options),
        };
        if ((options.Tenant is { } stated ? tenants.Describe(stated) : tenants.Find()) is { } tenant)
        {
            message.SetTenant(tenant);
        }

        return message;

        void Add(string name, string? text) => _ = text is not null && headers.TryAdd(name, text);
    }

    // An inbox shortens a type that is not a valid ID, so an ID cannot imply that type.
    private static string CreateId(string? types) => types?.Split(' ') is [var type, ..] && MessageHeaders.IsId(type)
        ? GeneratedIds.Create(type)
        : Guid.NewGuid().ToString();

    private TenantChoice ChoiceOf(MessageOptions options)
    {
        if (options.Tenant is not null)
        {
            return TenantChoice.Stated;
        }

        return tenants.IsChosen ? TenantChoice.Entered : TenantChoice.Inherited;
    }

    // A handler of one class would also get the messages of the other, and handle the same event twice.
    private void RequireOwnName(string topic, Type type)
    {
        if (!MessageTypes.IsNamed(type, format.Json))
        {
            return;
        }

        var name = MessageTypes.NameOf(type);
        if (!_classes.TryGetValue((topic, name), out var first))
        {
            first = _classes.Count < ClassesMax ? _classes.GetOrAdd((topic, name), type) : type;
        }

        if (first != type && !(MessageTypes.HasStatedName(first) && MessageTypes.HasStatedName(type)))
        {
            throw new InvalidOperationException(
                $"{first.FullName} and {type.FullName} have the same name {name} in the topic {topic}, so handlers "
                + "cannot tell them apart. Give one class another name with [MessageType(\"NAME\")].");
        }
    }
}
