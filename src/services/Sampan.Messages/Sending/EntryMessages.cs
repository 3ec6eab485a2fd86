using System.Text;
using Confluent.Kafka;
using Sampan.Messaging;
using Sampan.Outbox;

namespace Sampan.Sending;

/// <summary>Turns an entry of the outbox into what the cluster accepts.</summary>
internal static class EntryMessages
{
    /// <summary>Returns it as an operation of a write to the key-value store.</summary>
    public static KeyWrite ToKeyWrite(this OutboxEntry entry)
    {
        List<KeyValuePair<string, string>> headers = [new(MessageHeaders.Id, entry.Id), .. entry.Headers];
        if (entry.Delay is { } delay)
        {
            headers.AddRange(MessageHeaders.OfDelay(entry.Topic, delay));
        }

        var key = entry.Key is null ? default(Bytes?) : entry.Key;
        var value = entry.Value is null ? default(Bytes?) : entry.Value;
        return KeyWrite.Send(entry.Delay is null ? entry.Topic : TopicNames.Delayed, key, value, headers);
    }

    /// <summary>
    /// Returns it as the value of a key: a line of JSON without the message's value, and then that value. Base64 would
    /// make a large message exceed the limit of a key.
    /// </summary>
    public static Bytes ToBytes(this OutboxEntry entry)
    {
        var head = entry.Value is null ? entry : entry.WithValue([]);
        return (byte[])[.. Encoding.UTF8.GetBytes(head.Write()), (byte)'\n', .. entry.Value ?? []];
    }

    /// <summary>Reads the result of <see cref="ToBytes"/>; null if it is not a message.</summary>
    public static OutboxEntry? Parse(Bytes stored)
    {
        var end = stored.Span.IndexOf((byte)'\n');
        if (end < 0 || OutboxEntry.Parse(Encoding.UTF8.GetString(stored.Span[..end])) is not { Order: null } head)
        {
            return null;
        }

        return head.Value is null ? head : head.WithValue(stored.Span[(end + 1)..].ToArray());
    }

    /// <summary>Returns it for the Kafka client.</summary>
    public static Message<byte[]?, byte[]?> ToKafka(this OutboxEntry entry)
    {
        Headers headers = [];
        MessageHeaders.Add(headers, MessageHeaders.Id, entry.Id);
        foreach (var (name, value) in entry.Headers)
        {
            MessageHeaders.Add(headers, name, value);
        }

        var key = entry.Key is null ? null : Encoding.UTF8.GetBytes(entry.Key);
        return new() { Key = key, Value = entry.Value, Headers = headers };
    }
}
