using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Commands;

/// <summary>
/// Stores offsets of a consumer group. The result has the outcome of each offset, in their order. The coordinator has
/// checked the member before; the generation is checked again here, because a rebalance can overtake the proposal.
/// </summary>
/// <param name="Group">The name of the consumer group, which is created if necessary.</param>
/// <param name="Generation">The member's generation; -1 for any other caller, which needs an empty group.</param>
/// <param name="Topics">The offsets.</param>
internal sealed record CommitOffsets(string Group, int Generation, TopicOffsets[] Topics)
    : ICommand<CatalogState, ConsumerError[]>
{
    /// <inheritdoc/>
    public ConsumerError[] Apply(CatalogState state, CommandContext context)
    {
        // A generation can be later than the stored one: a rebalance that was interrupted is never stored.
        var stored = state.Consumers.Find(Group)?.Membership ?? Membership.None;
        var error = !ConsumerLimits.IsValidName(Group) ? ConsumerError.InvalidGroupId
            : Generation < 0 ? (stored.Members.Length > 0 ? ConsumerError.UnknownMemberId : ConsumerError.None)
            : Generation < stored.Generation ? ConsumerError.IllegalGeneration
            : ConsumerError.None;
        var outcomes = new List<ConsumerError>();
        foreach (var (topic, offsets) in Topics)
        {
            var partitions = state.Topics.GetValueOrDefault(topic)?.Partitions ?? 0;
            foreach (var offset in offsets)
            {
                outcomes.Add(error != ConsumerError.None ? error
                    : offset.Partition < 0 || offset.Partition >= partitions ? ConsumerError.UnknownTopicOrPartition
                    : offset.Metadata.Length > ConsumerLimits.MetadataLengthMax ? ConsumerError.OffsetMetadataTooLarge
                    : state.Consumers.TrySetOffset(Group, topic, offset, context.Time) ? ConsumerError.None
                    : ConsumerError.InvalidCommitOffsetSize);
            }
        }

        return [.. outcomes];
    }
}
