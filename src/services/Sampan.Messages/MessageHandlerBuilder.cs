using Confluent.Kafka;
using Sampan.Messaging;

namespace Sampan;

/// <summary>
/// The settings of a message handler. Change them before the application starts. The handlers of a topic in one
/// consumer group share all settings except <see cref="Raw"/> and <see cref="AllowNull"/>.
/// </summary>
public sealed class MessageHandlerBuilder
{
    private const int ConcurrencyMax = 256;
    private const int RetriesMax = 100;

    private readonly Type _type;

    internal MessageHandlerBuilder(string topic, Type type) => (Settings, _type) = (new HandlerSettings(topic), type);

    internal HandlerSettings Settings { get; private set; }

    /// <summary>The class of the handler.</summary>
    internal Type? Handler { get; init; }

    /// <summary>
    /// Sets the consumer group, which by default is the name of the service. Each group receives every message.
    /// </summary>
    public MessageHandlerBuilder Group(string group) =>
        Set(Settings with { Group = TopicNames.Check(group, nameof(group)) });

    /// <summary>
    /// States that the order of a key does not matter. Later messages then overtake one that fails, which becomes a
    /// dead letter after its last retry. All handlers of the topic in the consumer group must state this.
    /// </summary>
    public MessageHandlerBuilder Unordered() => Set(Settings with { IsUnordered = true });

    /// <summary>
    /// Undoes <see cref="Unordered"/>, and so restores the default: a failed message is retried until it succeeds, is
    /// rejected or is skipped, and later messages with its key wait.
    /// </summary>
    public MessageHandlerBuilder InOrder() => Set(Settings with { IsUnordered = false });

    /// <summary>
    /// Sets the delay before each retry. For a message with a key, the default is 1 second, 10 seconds and 1 minute,
    /// and the last delay is repeated. Without a key, or with <see cref="Unordered"/>, the default is 10 seconds,
    /// 1 minute, 10 minutes and 1 hour, and then the message becomes a dead letter. Without delays, each exception of
    /// the handler rejects its message.
    /// </summary>
    public MessageHandlerBuilder RetryAfter(params TimeSpan[] delays)
    {
        ArgumentNullException.ThrowIfNull(delays);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(delays.Length, RetriesMax, nameof(delays));
        foreach (var delay in delays)
        {
            CheckTime(delay, TimeSpan.FromDays(1), nameof(delays));
        }

        return Set(Settings with { ChosenDelays = [.. delays] });
    }

    /// <summary>
    /// Sets how many calls of the handler run at the same time in one instance. The default is 16. One tenant gets at
    /// most half of the calls that other tenants are not using.
    /// </summary>
    public MessageHandlerBuilder Concurrency(int calls) => calls is >= 1 and <= ConcurrencyMax
        ? Set(Settings with { ChosenConcurrency = calls })
        : throw new ArgumentException($"The concurrency is {calls}; it must be 1 to {ConcurrencyMax}.", nameof(calls));

    /// <summary>
    /// Sets how long one call can take. The call is then canceled and counts as failed. The default is one minute.
    /// </summary>
    public MessageHandlerBuilder TimeLimit(TimeSpan limit) =>
        Set(Settings with { ChosenTimeLimit = CheckTime(limit, TimeSpan.FromMinutes(20), nameof(limit)) });

    /// <summary>Passes the stored bytes to a handler of <c>byte[]</c>, or their UTF-8 text to one of strings.</summary>
    public MessageHandlerBuilder Raw() => _type == typeof(byte[]) || _type == typeof(string)
        ? Set(Settings with { IsRaw = true })
        : throw new InvalidOperationException($"The handler reads {_type.Name}; Raw needs byte[] or string.");

    /// <summary>Passes null for a message without a value (a tombstone), which otherwise cannot be read.</summary>
    public MessageHandlerBuilder AllowNull() => !_type.IsValueType || Nullable.GetUnderlyingType(_type) is not null
        ? Set(Settings with { AllowsNull = true })
        : throw new InvalidOperationException($"The handler reads {_type.Name}; AllowNull needs {_type.Name}?.");

    /// <summary>
    /// Changes the settings of the Kafka consumer. The application does not start if the function changes the group,
    /// the assignment strategy, or how offsets are committed.
    /// </summary>
    public MessageHandlerBuilder ConfigureClient(Action<ConsumerConfig> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return Set(Settings with { ClientChanges = [.. Settings.ClientChanges, configure] });
    }

    private static TimeSpan CheckTime(TimeSpan time, TimeSpan most, string name) =>
        time >= TimeSpan.FromMilliseconds(1) && time <= most
            ? time
            : throw new ArgumentException($"The time is {time}; it must be from 1 ms to {most}.", name);

    private MessageHandlerBuilder Set(HandlerSettings settings)
    {
        Settings = settings;
        return this;
    }
}
