using System.Collections.Immutable;

namespace Sampan.Queue.Catalog.Commands;

/// <summary>
/// Creates a topic. Its ID is at least the log's time in milliseconds, so a catalog that was restored from a backup
/// does not repeat an ID.
/// </summary>
/// <param name="Name">The name.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Settings">The settings that the topic sets explicitly.</param>
/// <param name="Regions">The group IDs of the queue regions that have all their voters; at least one.</param>
/// <param name="IsDryRun">Whether the command only returns its result, and changes nothing.</param>
internal sealed record CreateTopic(
    string Name, int Partitions, TopicSetting[] Settings, ulong[] Regions, bool IsDryRun = false)
    : ICommand<CatalogState, TopicResult>
{
    /// <summary>
    /// Returns a command that the catalog refuses, and that adds a name to <see cref="CatalogState.RefusedTopics"/>.
    /// </summary>
    public static CreateTopic Refusal(string name) => new(name, Partitions: 0, [], []);

    /// <summary>Returns the refusal that needs no state, or null. A caller can skip the proposal after one.</summary>
    public TopicResult? Check() => Check(TopicSettings.All);

    /// <summary>Returns the command to propose: this one, unless its settings need format 2.</summary>
    public ICommand<CatalogState, TopicResult> InOldestFormat() =>
        Settings.All(TopicSettings.IsBasic) ? this : new CreateExtendedTopic(this);

    /// <inheritdoc/>
    public TopicResult Apply(CatalogState state, CommandContext context) => Apply(state, context, TopicSettings.Basic);

    /// <summary>Applies the command with this table of settings.</summary>
    public TopicResult Apply(CatalogState state, CommandContext context, ImmutableArray<SettingDefinition> table)
    {
        if (state.Topics.TryGetValue(Name, out var existing))
        {
            return new TopicResult(TopicStatus.AlreadyExists, existing, $"the topic {Name} already exists");
        }

        if ((Check(table) ?? PartitionPlacement.CheckLimit(state, Partitions)) is { } refusal)
        {
            if (refusal.Status == TopicStatus.InvalidPartitions && !IsDryRun)
            {
                state.RefusedTopics = [.. OtherRefused(state).Append(Name).TakeLast(CatalogState.PartitionsMax)];
            }

            return refusal;
        }

        var topic = new Topic(
            Name,
            Math.Max(state.LastTopicId + 1, context.Time.ToUnixTimeMilliseconds()),
            PartitionPlacement.Choose(state, Regions, Partitions),
            [.. Settings.OrderBy(setting => setting.Name, StringComparer.Ordinal)],
            state.DeletedTopics.Contains(Name)
                ? Math.Max(state.FirstProducerId, state.LastProducerId + 1)
                : state.FirstProducerId)
        {
            Predecessor = state.TopicEnds?.GetValueOrDefault(Name),
        };
        topic = PartitionLives.Begin(state, topic, firstNumber: 0, context.Time);
        if (!IsDryRun)
        {
            state.TopicEnds?.Remove(Name);
            state.Topics.Add(Name, topic);
            state.LastTopicId = topic.Id;
            state.RefusedTopics = OtherRefused(state) is { Length: > 0 } others ? others : null;
            state.RaiseFormatFor(topic);
            state.Version++;
        }

        return TopicResult.Done(topic);
    }

    private TopicResult? Check(ImmutableArray<SettingDefinition> table) =>
        Topic.FindNameProblem(Name) is { } name ? TopicResult.Refused(TopicStatus.InvalidName, name)
        : Partitions < 1 ? TopicResult.Refused(TopicStatus.InvalidPartitions, "a topic has at least one partition")
        : TopicSettings.FindProblem(Settings, table) is { } why ? TopicResult.Refused(TopicStatus.InvalidSetting, why)
        : null;

    private string[] OtherRefused(CatalogState state) =>
        Array.FindAll(state.RefusedTopics ?? [], name => !string.Equals(name, Name, StringComparison.Ordinal));
}
