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

    public int? ChosenConcurrency { get; init; }

    public TimeSpan? ChosenTimeLimit { get; init; }

    public int Concurrency => ChosenConcurrency ?? 16;

    public TimeSpan TimeLimit => ChosenTimeLimit ?? TimeSpan.FromMinutes(1);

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

    /// <summary>
    /// Returns the settings with their consumer group, and with those that the topic's other handlers in that group
    /// have chosen. Throws if the handlers cannot work.
    /// </summary>
    /// <param name="service">The name of the service, if it has one.</param>
    /// <param name="all">The settings of all handlers of the application, including these.</param>
    /// <param name="prefix">The beginning of the names of the topic and the group.</param>
    public HandlerSettings Complete(string? service, IEnumerable<HandlerSettings> all, string prefix)
    {
        var group = Group ?? service ?? throw new InvalidOperationException(
            $"The handler of \"{Topic}\" has no consumer group: call AddSampanServices, or add .Group(\"NAME\").");
        var shared = all.Where(other => string.Equals(other.Topic, Topic, StringComparison.Ordinal)
            && string.Equals(other.Group ?? service, group, StringComparison.Ordinal)).ToList();
        var complete = this with
        {
            Topic = prefix + Topic,
            Group = prefix + group,
            IsInOrder = shared.Exists(one => one.IsInOrder),
            ChosenDelays = Agree("RetryAfter", one => one.ChosenDelays, delays => string.Join(' ', delays ?? [])),
            ChosenConcurrency = Agree(nameof(Concurrency), one => one.ChosenConcurrency, calls => $"{calls}"),
            ChosenTimeLimit = Agree(nameof(TimeLimit), one => one.ChosenTimeLimit, limit => $"{limit}"),
            ClientChanges = [.. shared.SelectMany(one => one.ClientChanges)],
        };
        TopicNames.Check(complete.RetryTopic, "topic for retries");
        return complete;

        T? Agree<T>(string method, Func<HandlerSettings, T> read, Func<T, string> show)
        {
            var chosen = shared.Select(read).Where(one => one is not null).DistinctBy(show, StringComparer.Ordinal)
                .ToList();
            return chosen.Count <= 1 ? chosen.FirstOrDefault() : throw new InvalidOperationException(
                $"The handlers of \"{Topic}\" in the consumer group \"{group}\" have {method}({show(chosen[0])}) and "
                + $"{method}({show(chosen[1])}). They share this setting, so set it for only one of them.");
        }
    }
}
