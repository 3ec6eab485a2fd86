namespace Sampan.Queue.Catalog.Consumers;

/// <summary>Offsets of a consumer group in one topic.</summary>
/// <param name="Topic">The name of the topic.</param>
/// <param name="Offsets">The offsets.</param>
internal sealed record TopicOffsets(string Topic, CommittedOffset[] Offsets);
