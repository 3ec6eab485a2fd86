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
    /// <summary>Returns the refusal that needs no state, or null. A caller can skip the proposal after one.</summary>
    public TopicResult? Check() =>
        Topic.FindNameProblem(Name) is { } name ? TopicResult.Refused(TopicStatus.InvalidName, name)
        : Partitions < 1 ? TopicResult.Refused(TopicStatus.InvalidPartitions, "a topic has at least one partition")
        : TopicSettings.FindProblem(Settings) is { } setting ? TopicResult.Refused(TopicStatus.InvalidSetting, setting)
        : null;

    /// <inheritdoc/>
    public TopicResult Apply(CatalogState state, CommandContext context)
    {
        if (state.Topics.TryGetValue(Name, out var existing))
        {
            return new TopicResult(TopicStatus.AlreadyExists, existing, $"the topic {Name} already exists");
        }

        if ((Check() ?? PartitionPlacement.CheckLimit(state, Partitions)) is { } refusal)
        {
            return refusal;
        }

        var topic = new Topic(
            Name,
            Math.Max(state.LastTopicId + 1, context.Time.ToUnixTimeMilliseconds()),
            PartitionPlacement.Choose(state, Regions, Partitions),
            [.. Settings.OrderBy(setting => setting.Name, StringComparer.Ordinal)],
            state.DeletedTopics.Contains(Name)
                ? Math.Max(state.FirstProducerId, state.LastProducerId + 1)
                : state.FirstProducerId);
        if (!IsDryRun)
        {
            state.Topics.Add(Name, topic);
            state.LastTopicId = topic.Id;
            state.Version++;
        }

        return TopicResult.Done(topic);
    }
}
