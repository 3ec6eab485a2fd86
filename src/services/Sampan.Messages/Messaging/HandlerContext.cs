using System.Diagnostics;
using System.Diagnostics.Metrics;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Sampan.Outbox;

namespace Sampan.Messaging;

/// <summary>What the delivery of one topic to one consumer group needs from its application. Any thread.</summary>
internal sealed class HandlerContext
{
    public required HandlerSettings Settings { get; init; }

    public required TimeProvider Time { get; init; }

    public required ILogger Logger { get; init; }

    public required Stalls Stalls { get; init; }

    public required CurrentTenant Tenants { get; init; }

    public required ActivitySource Activities { get; init; }

    public required Histogram<double> Durations { get; init; }

    public required UpDownCounter<long> HeldKeys { get; init; }

    /// <summary>Stores the copy of a failed message in a topic, optionally after a delay.</summary>
    public required Func<string, Message<byte[]?, byte[]?>, TimeSpan?, CancellationToken, Task> SendCopy { get; init; }

    /// <summary>Returns the context of a handler that uses a cluster.</summary>
    public static HandlerContext Of(QueueClient client, HandlerSettings settings) => new()
    {
        Settings = settings,
        Time = client.Time,
        Logger = client.Logger,
        Stalls = client.Stalls,
        Tenants = client.Tenants,
        Activities = client.Activities,
        Durations = client.Durations,
        HeldKeys = client.HeldKeys,
        SendCopy = (topic, copy, delay, stop) => SendCopyAsync(client, topic, copy, delay, stop),
    };

    /// <summary>Begins a stall of the handler, or replaces its text. Without a text, it ends the stall.</summary>
    public void SetStall(string subject, string? text) => Stalls.Set(Settings.Alarm, subject, text);

    private static async Task SendCopyAsync(
        QueueClient client, string topic, Message<byte[]?, byte[]?> copy, TimeSpan? delay, CancellationToken stop)
    {
        if (MessageHeaders.CanCopy(copy))
        {
            await client.SendAsync(topic, copy, delay, stop).ConfigureAwait(false);
        }
        else if (!await client.TrySendLargeAsync(topic, copy, stop).ConfigureAwait(false))
        {
            throw new KafkaException(
                new Error(ErrorCode.MsgSizeTooLarge, "raise its max.message.bytes with `sampan topics set`"));
        }
    }
}
