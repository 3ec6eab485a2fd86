using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Commands;

/// <summary>The result of <see cref="DeleteOffsets"/>.</summary>
/// <param name="Error">Why nothing was deleted, or none.</param>
/// <param name="Partitions">The outcome for each partition, in their order; empty after an error.</param>
internal sealed record OffsetDeletion(ConsumerError Error, ConsumerError[] Partitions);
