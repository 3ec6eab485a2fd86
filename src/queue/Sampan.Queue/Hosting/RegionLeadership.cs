using Sampan.Queue.Catalog;

namespace Sampan.Queue.Hosting;

/// <summary>The stores of a queue region, as this member knows them.</summary>
/// <param name="Leader">
/// The store that leads the region; 0 if none is known, or if it is not connected or serves no Kafka clients.
/// </param>
/// <param name="Voters">The stores that have a voter; none if the region is not known.</param>
/// <param name="Term">The term to which <paramref name="Leader"/> refers.</param>
internal readonly record struct RegionLeadership(ulong Leader, IReadOnlyList<ulong> Voters, RegionTerm Term)
{
    /// <summary>Returns the leader epoch of a partition in the region.</summary>
    /// <remarks>A response without a leader must not replace one that names the leader of the same term.</remarks>
    public int EpochOf(Topic topic, int number) =>
        LeaderEpochs.OfLeader(topic, number, Leader == 0 && Term.Term > 0 ? Term with { Term = Term.Term - 1 } : Term);
}
