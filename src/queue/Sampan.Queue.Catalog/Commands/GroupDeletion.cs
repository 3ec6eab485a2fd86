using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Commands;

/// <summary>The result of <see cref="DeleteConsumerGroup"/>.</summary>
/// <param name="Error">Why the group was not deleted, or none.</param>
/// <param name="Revision">The last revision of the deleted group, for <see cref="ConsumerCoordinator.Forget"/>.</param>
internal sealed record GroupDeletion(ConsumerError Error, long Revision);
