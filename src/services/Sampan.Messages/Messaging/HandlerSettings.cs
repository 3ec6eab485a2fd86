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

    /// <summary>Whether the group has the name of the service, because the application states none.</summary>
    public bool IsGroupDerived { get; init; }

    public bool IsUnordered { get; init; }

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

    /// <summary>Returns whether a delay remains after this failed attempt.</summary>
    public FailureRules.Retries RetriesAfter(int attempt) => (ChosenDelays ?? _delays).Count switch
    {
        0 => FailureRules.Retries.Refused,
        var count when attempt > count => FailureRules.Retries.UsedUp,
        _ => FailureRules.Retries.Left,
    };

    /// <summary>Returns the delay after this failed attempt. The last delay is repeated.</summary>
    public TimeSpan DelayAfter(int attempt, bool isOrdered)
    {
        IReadOnlyList<TimeSpan> defaults = isOrdered ? _delaysInOrder : _delays;
        var delays = ChosenDelays is { Count: > 0 } chosen ? chosen : defaults;
        return delays[Math.Min(attempt, delays.Count) - 1];
    }

    /// <summary>
    /// Returns the settings with their consumer group, and with those that the topic's other handlers in that group
    /// have chosen. Throws if the handlers cannot work.
    /// </summary>
    /// <param name="scope">Names the topic and the group.</param>
    /// <param name="all">The settings of all handlers of the application, including these.</param>
    public HandlerSettings Complete(Base.NameScope scope, IEnumerable<HandlerSettings> all)
    {
        var group = scope.GroupOf(Group) ?? throw new InvalidOperationException(
            $"The handler of \"{Topic}\" has no consumer group: call AddSampanServices, or add .Group(\"NAME\").");
        var shared = all.Where(other => string.Equals(other.Topic, Topic, StringComparison.Ordinal)
            && string.Equals(scope.GroupOf(other.Group), group, StringComparison.Ordinal)).ToList();
        if (shared.Exists(other => other.IsUnordered != IsUnordered))
        {
            throw new InvalidOperationException(
                $"Only some handlers of \"{Topic}\" in the consumer group \"{group}\" have Unordered(). They share the "
                + "order of their messages, so add it to all of them, or add .Group(\"NAME\") to those that have it.");
        }

        var complete = this with
        {
            Topic = scope.TopicOf(Topic),
            Group = group,
            IsGroupDerived = Group is null,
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
