using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Queries;

/// <summary>A consumer group, for administrators.</summary>
/// <param name="Name">The name.</param>
/// <param name="Members">The number of members after the last complete rebalance.</param>
/// <param name="Topics">The committed offsets, ordered by topic and partition.</param>
internal sealed record ConsumerGroupSummary(string Name, int Members, TopicOffsets[] Topics);
