using System.Text.Json.Serialization;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Queries;

namespace Sampan.Queue.Catalog;

/// <summary>The JSON of the state, the commands, the queries and their results.</summary>
[JsonSerializable(typeof(CatalogState))]
[JsonSerializable(typeof(SetMember))]
[JsonSerializable(typeof(RemoveMember))]
[JsonSerializable(typeof(NextProducerId))]
[JsonSerializable(typeof(CreateTopic))]
[JsonSerializable(typeof(AddPartitions))]
[JsonSerializable(typeof(ChangeSettings))]
[JsonSerializable(typeof(DeleteTopic))]
[JsonSerializable(typeof(TopicResult))]
[JsonSerializable(typeof(ListTopics))]
[JsonSerializable(typeof(Topic[]))]
internal sealed partial class CatalogJson : JsonSerializerContext;
