using System.Globalization;
using System.Text;
using Confluent.Kafka;
using Sampan.Outbox;

namespace Sampan.Messaging;

/// <summary>The headers that this package adds. Stored messages have them, so they never change.</summary>
internal static class MessageHeaders
{
    public const string Id = "sampan-id";
    public const string Type = OutboxEntry.TypeHeader;
    public const string Attempt = "sampan-attempt";
    public const string Error = "sampan-error";
    public const string TraceParent = "traceparent";
    public const string Baggage = "baggage";

    // The cluster reads and removes some headers of a delayed message. The sender's headers with these names get this
    // prefix while the message is retried.
    private const string Escape = "sampan-original-";
    private const int AttemptMax = 1_000_000;

    // The rest of the cluster's limit of 1 MiB is left for the error and the other headers of a copy.
    private const int CopyBytesMax = 1_040_000;
    private const int HeaderOverheadBytesMax = 32;

    /// <summary>Whether a text can be the ID of a message.</summary>
    public static bool IsId(string text) => OutboxEntry.IsId(text);

    /// <summary>Whether the cluster reads and removes this header of a delayed message.</summary>
    public static bool IsOfDelay(string name) => name is "topic" or "delay" or "at" or "partition";

    /// <summary>Returns the headers with which the cluster sends a message to a topic after a delay.</summary>
    public static KeyValuePair<string, string>[] OfDelay(string topic, TimeSpan delay) =>
    [
        new("topic", topic),
        new("delay", string.Create(CultureInfo.InvariantCulture, $"{(long)Math.Ceiling(delay.TotalMilliseconds)}ms")),
    ];

    /// <summary>Returns the tenant of the sender; null if it had none.</summary>
    public static Tenants.Tenant? TenantOf(Message<byte[]?, byte[]?> message) =>
        Tenants.Tenant.Parse(Find(message, OutboxEntry.TenantHeader));

    /// <summary>Adds a header, unless the value is null.</summary>
    public static void Add(Headers headers, string name, string? value)
    {
        if (value is not null)
        {
            headers.Add(name, Encoding.UTF8.GetBytes(value));
        }
    }

    /// <summary>Returns the last header with this name, or null.</summary>
    public static string? Find(Message<byte[]?, byte[]?> message, string name) =>
        message.Headers is { } headers && headers.TryGetLastBytes(name, out var value) && value is not null
            ? Encoding.UTF8.GetString(value)
            : null;

    /// <summary>Returns the bytes of the key and the value.</summary>
    public static int SizeOf(Message<byte[]?, byte[]?> message) =>
        (message.Key?.Length ?? 0) + (message.Value?.Length ?? 0);

    /// <summary>
    /// Returns the ID of a message. If another client has sent it, its position is the ID. The timestamp tells it apart
    /// from a message at the same position in an earlier topic with the same name.
    /// </summary>
    public static string IdOf(ConsumeResult<byte[]?, byte[]?> received) =>
        Find(received.Message, Id) is { } id && IsId(id)
            ? id
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{received.Topic}/{received.Partition.Value}/{received.Offset.Value}/"
                + $"{received.Message.Timestamp.UnixTimestampMs}");

    /// <summary>Returns the number of the attempt that a retry stands for.</summary>
    public static int AttemptOf(Message<byte[]?, byte[]?> message) =>
        int.TryParse(Find(message, Attempt), CultureInfo.InvariantCulture, out var attempt)
            ? Math.Clamp(attempt, 1, AttemptMax)
            : 1;

    /// <summary>Returns the headers that the sender has set.</summary>
    public static Dictionary<string, string> OfSender(Message<byte[]?, byte[]?> message)
    {
        var headers = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in Original(message)
            .Where(header => header.Name is not (OutboxEntry.TenantHeader or Type)))
        {
            headers[name] = Encoding.UTF8.GetString(value ?? []);
        }

        return headers;
    }

    /// <summary>Whether a copy can be delayed, and fits into a topic with the default settings.</summary>
    public static bool CanCopy(Message<byte[]?, byte[]?> message) => CopyBytesMax >= SizeOf(message) + Original(message)
        .Sum(header => HeaderOverheadBytesMax + Encoding.UTF8.GetByteCount(header.Name) + (header.Value ?? []).Length);

    /// <summary>Copies a message that has failed, with its ID and the error.</summary>
    /// <param name="received">The message.</param>
    /// <param name="error">Why it has failed.</param>
    /// <param name="attempt">The number of the retry; null for a dead letter, whose attempts start again.</param>
    public static Message<byte[]?, byte[]?> Copy(ConsumeResult<byte[]?, byte[]?> received, string error, int? attempt)
    {
        Headers headers = [];
        foreach (var (name, value) in Original(received.Message))
        {
            var isReserved = attempt is not null && IsOfDelay(name);
            headers.Add(isReserved ? Escape + name : name, value);
        }

        Add(headers, Id, IdOf(received));
        Add(headers, Attempt, attempt?.ToString(CultureInfo.InvariantCulture));
        Add(headers, Error, error);
        return new() { Key = received.Message.Key, Value = received.Message.Value, Headers = headers };
    }

    private static IEnumerable<(string Name, byte[]? Value)> Original(Message<byte[]?, byte[]?> message) =>
        from header in message.Headers ?? []
        where header.Key is not (Id or Attempt or Error)
        select (
            header.Key.StartsWith(Escape, StringComparison.Ordinal) ? header.Key[Escape.Length..] : header.Key,
            (byte[]?)header.GetValueBytes());
}
