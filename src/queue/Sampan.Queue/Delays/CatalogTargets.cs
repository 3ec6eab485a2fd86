using Sampan.Model;
using Sampan.Queue.Catalog;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;

namespace Sampan.Queue.Delays;

/// <summary>The targets of delayed messages according to the catalog.</summary>
internal sealed class CatalogTargets(CatalogView view) : IDelayTargets
{
    /// <inheritdoc/>
    public (long Id, int Partitions)? FindTopic(string name) =>
        view.FindTopic(name) is { } topic ? (topic.Id, topic.Partitions) : null;

    /// <inheritdoc/>
    public GroupId FindRegion(PartitionId partition) =>
        new(view.FindTopic(partition.Topic)?.Regions.ElementAtOrDefault(partition.Number) ?? 0);
}
