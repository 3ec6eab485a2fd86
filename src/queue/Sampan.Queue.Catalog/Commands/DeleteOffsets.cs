using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Commands;

/// <summary>Deletes offsets of a consumer group, for topics that none of its members reads.</summary>
/// <param name="Group">The name of the consumer group.</param>
/// <param name="Topics">The partitions.</param>
internal sealed record DeleteOffsets(string Group, TopicPartitions[] Topics) : ICommand<CatalogState, OffsetDeletion>
{
    /// <inheritdoc/>
    public OffsetDeletion Apply(CatalogState state, CommandContext context)
    {
        if (state.Consumers.Find(Group) is not { } group)
        {
            return new OffsetDeletion(ConsumerError.GroupIdNotFound, []);
        }

        if (group.Membership.FindTopics() is not { } subscribed)
        {
            return new OffsetDeletion(ConsumerError.NonEmptyGroup, []);
        }

        var outcomes = new List<ConsumerError>();
        foreach (var (topic, partitions) in Topics)
        {
            var count = state.Topics.GetValueOrDefault(topic)?.Partitions ?? 0;
            foreach (var partition in partitions)
            {
                outcomes.Add(partition < 0 || partition >= count ? ConsumerError.UnknownTopicOrPartition
                    : subscribed.Contains(topic) ? ConsumerError.GroupSubscribedToTopic
                    : ConsumerError.None);
                if (outcomes[^1] == ConsumerError.None)
                {
                    state.Consumers.RemoveOffset(group, topic, partition);
                }
            }
        }

        return new OffsetDeletion(ConsumerError.None, [.. outcomes]);
    }
}
