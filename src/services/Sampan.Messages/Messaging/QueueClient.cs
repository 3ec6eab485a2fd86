using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json;
using Confluent.Kafka;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Connections;
using Sampan.Outbox;
using Sampan.Sending;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>The settings and the producer that the sender and all handlers of an application share.</summary>
internal sealed class QueueClient : IDisposable
{
    private readonly EtcdConnection _cluster;
    private readonly Action<ProducerConfig>[] _changes;
    private readonly string[] _addresses;
    private readonly ClientLog _log;
    private readonly SharedProducer _producer;

    // Sends each message in a batch of its own.
    private readonly SharedProducer _singleProducer;

    public QueueClient(IServiceProvider provider)
    {
        var cluster = TransactionServices.ClusterOf(provider).Connection;
        var addresses = provider.GetService<IConfiguration>()?.GetSection(KafkaSettings.Addresses).AsEnumerable() ?? [];
        (_cluster, _addresses) = (cluster, [.. addresses.Select(setting => setting.Value).OfType<string>()]);
        var format = provider.GetRequiredService<MessageFormat>();
        Json = format.Json;
        _changes = [.. provider.GetServices<ProducerChange>().Select(change => change.Apply)];
        (Tenants, Stalls) = (provider.GetRequiredService<CurrentTenant>(), provider.GetRequiredService<Stalls>());
        (Time, Activities) = (cluster.Time, cluster.Activities);
        Logger = SampanMessageExtensions.LoggerOf(provider);
        _log = new ClientLog(Logger, Time);
        Durations = cluster.Meter.CreateHistogram(
            "sampan.message.duration",
            "s",
            "How long calls of message handlers took.",
            tags: null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10, 60] });
        HeldKeys = cluster.Meter.CreateUpDownCounter<long>(
            "sampan.message.held_keys", "{key}", "Keys whose later messages wait for a failed one.");

        _producer = new(() => DescribeProducer(isSingle: false), CreateRenewal());
        _singleProducer = new(() => DescribeProducer(isSingle: true), CreateRenewal());

        Series = new(() => DescribeProducer(isSingle: false, SeriesProducer.Configure), CreateRenewal, Time);

        // A wrong setting fails the start of the application, and not its first message.
        _ = _producer.Use(producer => producer.Name);
        if (KafkaLibrary.IsOutdated())
        {
            Log.OutdatedLibrary(Logger, Library.VersionString);
        }
    }

    /// <summary>The largest batch that the sender is configured for.</summary>
    public int MessageBytesMax { get; private set; }

    /// <summary>Sends several messages of one key at once.</summary>
    public SeriesProducer Series { get; }

    public CurrentTenant Tenants { get; }

    public Stalls Stalls { get; }

    public TimeProvider Time { get; }

    public ILogger Logger { get; }

    public ActivitySource Activities { get; }

    public Histogram<double> Durations { get; }

    public UpDownCounter<long> HeldKeys { get; }

    public JsonSerializerOptions Json { get; }

    /// <summary>Returns the settings for another Kafka client.</summary>
    public Dictionary<string, string> CopySettings() =>
        KafkaSettings.Of(_addresses, _cluster.Options, _cluster.Endpoints.Addresses);

    /// <summary>Begins to check the certificates for another Kafka client.</summary>
    public ClientRenewal CreateRenewal() => new(_cluster.Tls as RenewedTls, Time, Logger);

    /// <summary>Logs a line of a Kafka client, which would otherwise write it to the console.</summary>
    public void Write(LogMessage line) => _log.Write(line);

    /// <summary>Sends a message, and waits for its acknowledgment. With a delay, this adds headers to it.</summary>
    public async Task SendAsync(
        string topic, Message<byte[]?, byte[]?> message, TimeSpan? delay, CancellationToken stop)
    {
        try
        {
            var sent = delay is { } time
                ? SendLaterAsync(topic, message, time, stop)
                : _producer.SendAsync(topic, message, stop);
            await sent.ConfigureAwait(false);
        }
        catch (KafkaException refusal) when (Explain(refusal.Error.Code, topic, delay is not null) is { } reason)
        {
            throw new KafkaException(new Error(refusal.Error.Code, reason), refusal);
        }
    }

    /// <summary>Sends a message of any size. Returns false if it is too large for its topic.</summary>
    public async Task<bool> TrySendLargeAsync(string topic, Message<byte[]?, byte[]?> message, CancellationToken stop)
    {
        try
        {
            await _singleProducer.SendAsync(topic, message, stop).ConfigureAwait(false);
            return true;
        }
        catch (KafkaException refusal) when (refusal.Error.Code == ErrorCode.MsgSizeTooLarge)
        {
            return false;
        }
    }

    /// <summary>Makes the cluster create the topic of a handler. Returns why it does not exist, or null.</summary>
    public string? EnsureTopic(string topic)
    {
        try
        {
            // A subscription does not create its topics, but a producer's request for their partitions does.
            var error = _producer.Use(Ask);
            if (error?.Code is ErrorCode.UnknownTopicOrPart)
            {
                // The cluster creates a deleted topic only for a handler, which it recognizes by the client ID.
                using var marked = DescribeProducer(
                    isSingle: false, config => config.ClientId = $"{config.ClientId ?? "sampan"}{Handovers.Mark}")
                    .Build();
                error = Ask(marked);
            }

            return error?.Reason;
        }
        catch (KafkaException failure)
        {
            return failure.Message;
        }

        Error? Ask(IProducer<byte[]?, byte[]?> producer)
        {
            using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
            return admin.GetMetadata(topic, TimeSpan.FromSeconds(5)).Topics.Find(one => one.Error.IsError)?.Error;
        }
    }

    /// <summary>Returns the members of a consumer group; null if the cluster does not tell them.</summary>
    /// <remarks>
    /// DescribeConsumerGroupsAsync would need only the coordinator. But librdkafka 2.16 aborts the process if it
    /// reaches the coordinator after that call has timed out: https://github.com/confluentinc/librdkafka/issues/4605.
    /// </remarks>
    public GroupInfo? DescribeGroup(string group)
    {
        try
        {
            return _producer.Use(producer =>
            {
                using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
                return admin.ListGroup(group, TimeSpan.FromSeconds(5)) is { Error.IsError: false } found ? found : null;
            });
        }
        catch (KafkaException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _producer.Dispose();
        _singleProducer.Dispose();
        Series.Dispose();
    }

    // The client's own errors name neither the topic nor the reason that the cluster gave.
    private static string? Explain(ErrorCode code, string topic, bool isDelayed) => code switch
    {
        ErrorCode.InvalidRecord when isDelayed => $"The delayed message for {topic} was refused. The topic must exist, "
            + "the message must fit its max.message.bytes, and the delay can be at most 10 years.",
        ErrorCode.MsgSizeTooLarge when !isDelayed =>
            $"The message exceeds max.message.bytes of the topic {topic}, or MessageMaxBytes of the sender.",
        ErrorCode.TopicAuthorizationFailed => $"The user needs write permission for /sampan/messages/{topic}"
            + (isDelayed ? $" and for /sampan/messages/{TopicNames.Delayed}." : "."),
        ErrorCode.UnknownTopicOrPart or ErrorCode.Local_UnknownTopic or ErrorCode.Local_UnknownPartition =>
            $"The topic {(isDelayed ? TopicNames.Delayed : topic)} does not exist. It was deleted, or the cluster "
            + "does not create it for this user. Create it with `sampan topics create`.",
        _ => null,
    };

    private async Task SendLaterAsync(
        string topic, Message<byte[]?, byte[]?> message, TimeSpan delay, CancellationToken stop)
    {
        foreach (var (name, value) in MessageHeaders.OfDelay(topic, delay))
        {
            MessageHeaders.Add(message.Headers, name, value);
        }

        try
        {
            await _producer.SendAsync(TopicNames.Delayed, message, stop).ConfigureAwait(false);
        }
        catch (KafkaException refusal)
            when (refusal.Error.Code is ErrorCode.InvalidRecord or ErrorCode.TopicAuthorizationFailed)
        {
            // One wrong message makes the cluster refuse a whole batch, which has messages for other topics too.
            await _singleProducer.SendAsync(TopicNames.Delayed, message, stop).ConfigureAwait(false);
        }
    }

    private ProducerBuilder<byte[]?, byte[]?> DescribeProducer(bool isSingle, Action<ProducerConfig>? finish = null)
    {
        var config = new ProducerConfig(CopySettings())
        {
            EnableIdempotence = true,
            LingerMs = 1,
            MessageMaxBytes = MessageFormat.DefaultBatchBytes,
            MessageTimeoutMs = 30_000,
            Partitioner = Partitioner.Murmur2Random, // as in the cluster's delays, and in Java's client
        };
        KafkaSettings.Change(config, _changes);
        MessageBytesMax = Math.Min(config.MessageMaxBytes ?? 0, MessageFormat.BatchBytesMax);
        config.MessageMaxBytes = isSingle ? MessageFormat.BatchBytesMax : config.MessageMaxBytes;
        config.BatchNumMessages = isSingle ? 1 : config.BatchNumMessages;
        finish?.Invoke(config);
        return new ProducerBuilder<byte[]?, byte[]?>(config).SetLogHandler((_, line) => Write(line));
    }

    /// <summary>A function of <c>ConfigureMessageSender</c>.</summary>
    internal sealed record ProducerChange(Action<ProducerConfig> Apply);
}
