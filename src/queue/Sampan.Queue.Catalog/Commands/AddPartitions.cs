namespace Sampan.Queue.Catalog.Commands;

/// <summary>Raises the number of partitions of a topic.</summary>
/// <param name="Name">The name of the topic.</param>
/// <param name="Partitions">The number of partitions afterward, including the existing ones.</param>
/// <param name="Regions">The group IDs of the queue regions that have all their voters; at least one.</param>
/// <param name="IsDryRun">Whether the command only returns its result, and changes nothing.</param>
internal sealed record AddPartitions(string Name, int Partitions, ulong[] Regions, bool IsDryRun = false)
    : ICommand<CatalogState, TopicResult>
{
    /// <inheritdoc/>
    public TopicResult Apply(CatalogState state, CommandContext context)
    {
        if (!state.Topics.TryGetValue(Name, out var topic))
        {
            return TopicResult.Unknown(Name);
        }

        if (Partitions <= topic.Partitions)
        {
            return TopicResult.Refused(
                TopicStatus.InvalidPartitions,
                $"the topic {Name} already has {topic.Partitions} partitions, and their number can only rise");
        }

        var added = Partitions - topic.Partitions;
        if (PartitionPlacement.CheckLimit(state, added) is { } refusal)
        {
            return refusal;
        }

        topic = topic with { Regions = [.. topic.Regions, .. PartitionPlacement.Choose(state, Regions, added)] };
        topic = PartitionLives.Begin(state, topic, Partitions - added, context.Time);
        if (!IsDryRun)
        {
            state.Topics[Name] = topic;
            state.Version++;
        }

        return TopicResult.Done(topic);
    }
}
