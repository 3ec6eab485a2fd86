namespace Sampan.Queue.Catalog;

/// <summary>What a deleted topic leaves to the next one with its name.</summary>
/// <param name="Offsets">The end offset of each partition, or <see cref="Topic.UnknownOffset"/>.</param>
/// <param name="Epoch">The highest leader epoch of its partitions.</param>
internal sealed record TopicEnd(long[] Offsets, int Epoch);
