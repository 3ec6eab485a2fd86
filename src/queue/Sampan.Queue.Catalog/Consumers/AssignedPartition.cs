namespace Sampan.Queue.Catalog.Consumers;

/// <summary>A partition that the coordinator assigns.</summary>
/// <param name="Topic">The name of the topic.</param>
/// <param name="TopicId">The ID of the topic; 0 if it was deleted before the coordinator learned it.</param>
/// <param name="Number">The number of the partition.</param>
internal readonly record struct AssignedPartition(string Topic, long TopicId, int Number);
