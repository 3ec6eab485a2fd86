using Confluent.Kafka;
using Sampan.Messaging;
using Sampan.Transactional;

namespace Sampan.Sending;

/// <summary>
/// Sends the messages of one key without waiting for each acknowledgment. If one fails, no later one is stored. Any
/// thread.
/// </summary>
/// <remarks>
/// An idempotent producer keeps the order, but continues after a message that it gives up. So this one gives up none:
/// <list type="number">
/// <item>It has no limits of time or retries, and <c>enable.gapless.guarantee</c> stops it at a refusal.</item>
/// <item>The cluster refuses the batches that follow a refused one, because of their sequence numbers.</item>
/// <item>After any failure, and when the time is over, the producer is destroyed with all that it has not sent.</item>
/// </list>
/// </remarks>
internal sealed class SeriesProducer(
    Func<ProducerBuilder<byte[]?, byte[]?>> describe, Func<ClientRenewal> createRenewal, TimeProvider time)
    : IDisposable
{
    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(30);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private Generation? _current;
    private bool _isDisposed;

    /// <summary>Sets what the order needs, whatever the application has configured.</summary>
    public static void Configure(ProducerConfig config)
    {
        config.Set("enable.gapless.guarantee", "true");
        foreach (var name in (string[])["message.timeout.ms", "delivery.timeout.ms"])
        {
            config.Set(name, "0");
        }

        foreach (var name in (string[])["message.send.max.retries", "retries"])
        {
            config.Set(name, "2147483647");
        }
    }

    /// <summary>
    /// Returns how many of the first messages are acknowledged, and whether the next one has failed with an error of
    /// its own. Further ones may be stored too.
    /// </summary>
    public Task<(int Count, bool IsRefused)> SendAsync(
        string topic, IReadOnlyList<Message<byte[]?, byte[]?>> messages, CancellationToken stop)
    {
        var generation = Take();
        return generation.Producer.UseAsync(async producer =>
        {
            using var limit = new CancellationTokenSource(_timeLimit, time);
            using var end = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, generation.Ended.Token, stop);
            List<Task<Exception?>> sends = [];
            foreach (var message in messages)
            {
                // The client itself can refuse a message at once, for example when its queue is full.
                var send = producer.ProduceAsync(topic, message, end.Token);
                sends.Add(Failures.OfAsync(send));
                if (send.IsFaulted)
                {
                    break;
                }
            }

            for (var count = 0; count < sends.Count; count++)
            {
                if (await sends[count].ConfigureAwait(false) is { } failure)
                {
                    await EndAsync(generation).ConfigureAwait(false);
                    return (count, failure is KafkaException);
                }
            }

            return (sends.Count, false);
        });
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _current?.Producer.Dispose();
        }
    }

    private Generation Take()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _current ??= new Generation(new SharedProducer(describe, createRenewal()));
        }
    }

    // The client reports nothing about some messages after a fatal error, so all waiting series end here.
    private Task EndAsync(Generation generation)
    {
        lock (_gate)
        {
            _current = _current == generation ? null : _current;
        }

        generation.Producer.Dispose();
        return generation.Ended.CancelAsync();
    }

    private sealed record Generation(SharedProducer Producer)
    {
        public CancellationTokenSource Ended { get; } = new();
    }
}
