using System.Text;
using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>A message that is ready to be sent. The outbox stores it as JSON, so the names never change.</summary>
internal sealed class OutgoingMessage
{
    /// <summary>The format of the JSON.</summary>
    public int Format { get; init; } = 1;

    public required string Topic { get; init; }

    public required string Id { get; init; }

    public string? Key { get; init; }

    public byte[]? Value { get; init; }

    public required Dictionary<string, string> Headers { get; init; }

    public TimeSpan? Delay { get; init; }

    /// <summary>Returns it for the Kafka client.</summary>
    public Message<byte[]?, byte[]?> ToKafka()
    {
        Headers headers = [];
        MessageHeaders.Add(headers, MessageHeaders.Id, Id);
        foreach (var (name, value) in Headers)
        {
            MessageHeaders.Add(headers, name, value);
        }

        return new() { Key = Key is null ? null : Encoding.UTF8.GetBytes(Key), Value = Value, Headers = headers };
    }
}
