using System.Collections.Concurrent;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.Transactional;

namespace Sampan.Sending;

/// <summary>Sends the messages of the outbox to the queue. It connects at its first message. Any thread.</summary>
internal sealed class QueueTarget(IServiceProvider services) : IOutboxTarget
{
    private static readonly TimeSpan _singleTime = TimeSpan.FromMinutes(1);

    // When the cluster has last refused a series of each topic. That fails the series of all topics, so it must be
    // rare.
    private readonly ConcurrentDictionary<string, long> _refusedAt = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public int Format => OutboxEntry.MessageFormat;

    private QueueClient Client => services.GetRequiredService<QueueClient>();

    /// <inheritdoc/>
    public async Task<SendOutcome> SendAsync(IReadOnlyList<OutboxEntry> entries, CancellationToken stop)
    {
        var sending = SendFirstAsync(entries, stop);
        return await Failures.OfAsync(sending).ConfigureAwait(false) is { } failure
            ? SendOutcome.OfFirst(failure)
            : new SendOutcome(await sending.ConfigureAwait(false), Failure: null);
    }

    // Returns how many were sent.
    private async Task<int> SendFirstAsync(IReadOnlyList<OutboxEntry> entries, CancellationToken stop)
    {
        var topic = entries[0].Topic;
        var series = entries.TakeWhile(one => one is { Delay: null, Format: OutboxEntry.MessageFormat }).ToList();
        if (series.Count > 1 && !IsRefused(topic))
        {
            var (count, isRefused) = await Client.Series
                .SendAsync(topic, series.ConvertAll(one => one.ToKafka()), stop).ConfigureAwait(false);
            if (isRefused)
            {
                _refusedAt[topic] = Client.Time.GetTimestamp();
            }

            if (count > 0)
            {
                return count;
            }
        }

        // Only a single message gets an error of its own.
        await SendAloneAsync(entries[0], stop).ConfigureAwait(false);
        return 1;
    }

    private bool IsRefused(string topic)
    {
        if (_refusedAt.TryGetValue(topic, out var at) && Client.Time.GetElapsedTime(at) >= _singleTime)
        {
            _refusedAt.TryRemove(topic, out _);
        }

        return _refusedAt.ContainsKey(topic);
    }

    private async Task SendAloneAsync(OutboxEntry message, CancellationToken stop)
    {
        try
        {
            await Client.SendAsync(message.Topic, message.ToKafka(), message.Delay, stop).ConfigureAwait(false);
        }
        catch (KafkaException refusal) when (refusal.Error.Code == ErrorCode.MsgSizeTooLarge && message.Delay is null)
        {
            // The cluster refuses a whole batch, which has the messages of other keys too.
            if (!await Client.TrySendLargeAsync(message.Topic, message.ToKafka(), stop).ConfigureAwait(false))
            {
                throw;
            }
        }
    }
}
