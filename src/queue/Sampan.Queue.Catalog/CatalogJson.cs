using System.Text.Json.Serialization;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Catalog.Queries;

namespace Sampan.Queue.Catalog;

/// <summary>The JSON of the state, the commands, the queries and their results.</summary>
[JsonSerializable(typeof(CatalogState))]
[JsonSerializable(typeof(SetMember))]
[JsonSerializable(typeof(RemoveMember))]
[JsonSerializable(typeof(NextProducerId))]
[JsonSerializable(typeof(CreateTopic))]
[JsonSerializable(typeof(CreateExtendedTopic))]
[JsonSerializable(typeof(AddPartitions))]
[JsonSerializable(typeof(ChangeSettings))]
[JsonSerializable(typeof(ChangeExtendedSettings))]
[JsonSerializable(typeof(DeleteTopic))]
[JsonSerializable(typeof(EndTopic))]
[JsonSerializable(typeof(CutPartitions))]
[JsonSerializable(typeof(TopicResult))]
[JsonSerializable(typeof(ListTopics))]
[JsonSerializable(typeof(CopyView))]
[JsonSerializable(typeof(Topic[]))]
[JsonSerializable(typeof(SavedGroup))]
[JsonSerializable(typeof(SaveMembership))]
[JsonSerializable(typeof(CommitOffsets))]
[JsonSerializable(typeof(SaveShares))]
[JsonSerializable(typeof(CommitMemberOffsets))]
[JsonSerializable(typeof(SetListeners))]
[JsonSerializable(typeof(ConsumerError[]))]
[JsonSerializable(typeof(DeleteOffsets))]
[JsonSerializable(typeof(OffsetDeletion))]
[JsonSerializable(typeof(DeleteConsumerGroup))]
[JsonSerializable(typeof(GroupDeletion))]
[JsonSerializable(typeof(ListConsumerGroups))]
[JsonSerializable(typeof(ConsumerGroupSummary[]))]
internal sealed partial class CatalogJson : JsonSerializerContext;
