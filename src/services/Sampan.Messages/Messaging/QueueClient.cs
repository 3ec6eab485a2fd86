using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Confluent.Kafka;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Sampan.Messaging;

/// <summary>The settings and the producer that the sender and all handlers of an application share.</summary>
internal sealed class QueueClient : IDisposable
{
    private readonly Dictionary<string, string> _settings;
    private readonly IProducer<byte[]?, byte[]?> _producer;

    // Sends each message in a batch of its own.
    private readonly Lazy<IProducer<byte[]?, byte[]?>> _singleProducer;

    public QueueClient(IServiceProvider provider)
    {
        var cluster = provider.GetService<EtcdSharedSession>()?.Connection ?? throw new InvalidOperationException(
            "Messages need the connection to a cluster: call AddSampanServices or AddEtcdClient too.");
        var addresses = provider.GetService<IConfiguration>()?.GetSection(KafkaSettings.Addresses).AsEnumerable() ?? [];
        _settings = KafkaSettings.Of(
            addresses.Select(setting => setting.Value).OfType<string>(), cluster.Options, cluster.Addresses);
        (Time, Activities) = (cluster.Time, cluster.Activities);
        Logger = provider.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan.Messages");
        Durations = cluster.Meter.CreateHistogram(
            "sampan.message.duration",
            "s",
            "How long calls of message handlers took.",
            tags: null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10, 60] });

        // Without these checks, a member that was renamed in a new version would silently be 0 or null.
        var json = provider.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions;
        Json = new JsonSerializerOptions(json)
        {
            RespectRequiredConstructorParameters = true,
            RespectNullableAnnotations = true,
            TypeInfoResolver = json.TypeInfoResolver?.WithAddedModifier(RequireProperties),
        };
        _producer = BuildProducer(batchMessagesMax: 10_000);
        _singleProducer = new(() => BuildProducer(batchMessagesMax: 1));
    }

    public TimeProvider Time { get; }

    public ILogger Logger { get; }

    public ActivitySource Activities { get; }

    public Histogram<double> Durations { get; }

    public JsonSerializerOptions Json { get; }

    /// <summary>Returns the settings for another Kafka client.</summary>
    public Dictionary<string, string> CopySettings() => new(_settings, StringComparer.Ordinal);

    /// <summary>Logs a line of a Kafka client, which would otherwise write it to the console.</summary>
    public void Write(LogMessage line)
    {
        var level = line.Level <= SyslogLevel.Warning ? LogLevel.Warning : LogLevel.Debug;
        var text = PlainText.Line(line.Message);
        Log.Client(Logger, level, text);
    }

    /// <summary>Sends a message, and waits for its acknowledgment. With a delay, this adds headers to it.</summary>
    public async Task SendAsync(
        string topic, Message<byte[]?, byte[]?> message, TimeSpan? delay, CancellationToken stop)
    {
        if (delay is { } time)
        {
            var milliseconds = (long)Math.Ceiling(time.TotalMilliseconds);
            MessageHeaders.Add(message.Headers, "topic", topic);
            MessageHeaders.Add(message.Headers, "delay", $"{milliseconds.ToString(CultureInfo.InvariantCulture)}ms");
        }

        try
        {
            await _producer.ProduceAsync(delay is null ? topic : TopicNames.Delayed, message, stop)
                .ConfigureAwait(false);
        }
        catch (KafkaException refusal) when (delay is not null
            && refusal.Error.Code is ErrorCode.InvalidRecord or ErrorCode.TopicAuthorizationFailed)
        {
            // One wrong message makes the cluster refuse a whole batch, which has messages for other topics too.
            await _singleProducer.Value.ProduceAsync(TopicNames.Delayed, message, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Makes the cluster create a topic unless it exists. Returns why it does not exist, or null.</summary>
    public string? EnsureTopic(string topic)
    {
        try
        {
            // A subscription does not create its topics, but a producer's request for their partitions does.
            using var admin = new DependentAdminClientBuilder(_producer.Handle).Build();
            var answer = admin.GetMetadata(topic, TimeSpan.FromSeconds(5));
            return answer.Topics.Find(one => one.Error.IsError)?.Error.Reason;
        }
        catch (KafkaException failure)
        {
            return failure.Message;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _producer.Dispose();
        if (_singleProducer.IsValueCreated)
        {
            _singleProducer.Value.Dispose();
        }
    }

    // A property can be missing if it is nullable, or if a sender with the same type can omit it.
    private static void RequireProperties(JsonTypeInfo type)
    {
        var omitsDefaults = type.Options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingDefault;
        foreach (var property in type.Properties)
        {
            property.IsRequired |= !omitsDefaults && property is
            {
                Get: not null, Set: not null, IsSetNullable: false,
                AssociatedParameter: null, ShouldSerialize: null, IsExtensionData: false,
            };
        }
    }

    private IProducer<byte[]?, byte[]?> BuildProducer(int batchMessagesMax) =>
        new ProducerBuilder<byte[]?, byte[]?>(new ProducerConfig(CopySettings())
        {
            EnableIdempotence = true,
            BatchNumMessages = batchMessagesMax,
            LingerMs = 1,
            MessageMaxBytes = 1 << 20,
            MessageTimeoutMs = 30_000,
            Partitioner = Partitioner.Murmur2Random, // as in the cluster's delays, and in Java's client
        }).SetLogHandler((_, line) => Write(line)).Build();
}
