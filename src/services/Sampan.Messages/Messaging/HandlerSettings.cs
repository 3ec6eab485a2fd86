using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>The settings of one handler. <see cref="MessageHandlerBuilder"/> describes them.</summary>
internal sealed record HandlerSettings(string Topic)
{
    private static readonly TimeSpan[] _delays =
        [TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(10), TimeSpan.FromHours(1)];

    private static readonly TimeSpan[] _delaysInOrder =
        [TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(1)];

    private static readonly TimeSpan _holdDelayMax = TimeSpan.FromMinutes(1);

    public string? Group { get; init; }

    public bool IsInOrder { get; init; }

    public IReadOnlyList<TimeSpan>? ChosenDelays { get; init; }

    public int Concurrency { get; init; } = 16;

    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromMinutes(1);

    public bool IsRaw { get; init; }

    public bool AllowsNull { get; init; }

    public IReadOnlyList<Action<ConsumerConfig>> ClientChanges { get; init; } = [];

    /// <summary>The delay before a message of a suspended tenant is tried again.</summary>
    public TimeSpan HoldDelay =>
        (ChosenDelays ?? []).DefaultIfEmpty(_holdDelayMax).Max() is var longest && longest < _holdDelayMax
            ? longest
            : _holdDelayMax;

    /// <summary>The alarm that is raised while the handler makes no progress.</summary>
    public string Alarm => AlarmKeys.NameOf($"handlers.{Name}");

    public string Name => $"{Topic}.{Group}";

    public string RetryTopic => $"{Name}.retry";

    public string DeadTopic => $"{Name}.dead";

    /// <summary>Returns the delay after this failed attempt; null if the message becomes a dead letter.</summary>
    public TimeSpan? DelayAfter(int attempt)
    {
        var delays = ChosenDelays ?? (IsInOrder ? _delaysInOrder : _delays);
        return attempt <= delays.Count ? delays[attempt - 1] : IsInOrder && delays.Count > 0 ? delays[^1] : null;
    }

    /// <summary>Returns the settings with their consumer group, or throws if the handlers cannot work.</summary>
    /// <param name="service">The name of the service, if it has one.</param>
    /// <param name="all">The settings of all handlers of the application, including these.</param>
    /// <param name="prefix">The beginning of the names of the topic and the group.</param>
    public HandlerSettings Complete(string? service, IEnumerable<HandlerSettings> all, string prefix)
    {
        var group = Group ?? service ?? throw new InvalidOperationException(
            $"The handler of \"{Topic}\" has no consumer group: call AddSampanServices, or add .Group(\"NAME\").");
        if (all.Count(other => string.Equals(other.Topic, Topic, StringComparison.Ordinal)
            && string.Equals(other.Group ?? service, group, StringComparison.Ordinal)) > 1)
        {
            throw new InvalidOperationException(
                $"Two handlers of \"{Topic}\" are in the consumer group \"{group}\", so each would miss the messages "
                + "of the other. Add .Group(\"NAME\") to one of them.");
        }

        var complete = this with { Topic = prefix + Topic, Group = prefix + group };
        TopicNames.Check(complete.RetryTopic, "topic for retries");
        return complete;
    }
}
