using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Queries;

namespace Sampan.Queue.Catalog;

/// <summary>The commands and queries of the catalog, with the names under which they are stored.</summary>
internal static class CatalogCommands
{
    /// <summary>Creates the set, which all stores and clients of the group use.</summary>
    public static CommandSet<CatalogState> CreateSet() => new CommandSet<CatalogState>(CatalogJson.Default)
        .Command<SetMember>("set-member")
        .Command<RemoveMember>("remove-member")
        .Command<NextProducerId>("next-producer-id")
        .Command<CreateTopic>("create-topic")
        .Command<AddPartitions>("add-partitions")
        .Command<ChangeSettings>("change-settings")
        .Command<CreateExtendedTopic>("create-extended-topic")
        .Command<ChangeExtendedSettings>("change-extended-settings")
        .Command<DeleteTopic>("delete-topic")
        .Command<EndTopic>("end-topic")
        .Command<CutPartitions>("cut-partitions")
        .Command<SaveMembership>("save-membership")
        .Command<CommitOffsets>("commit-offsets")
        .Command<SaveShares>("save-shares")
        .Command<CommitMemberOffsets>("commit-member-offsets")
        .Command<SetListeners>("set-listeners")
        .Command<DeleteOffsets>("delete-offsets")
        .Command<DeleteConsumerGroup>("delete-consumer-group")
        .Query<ListTopics>("list-topics")
        .Query<CopyView>("copy-view")
        .Query<ListConsumerGroups>("list-consumer-groups");
}
