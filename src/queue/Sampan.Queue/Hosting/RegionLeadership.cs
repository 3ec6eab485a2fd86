namespace Sampan.Queue.Hosting;

/// <summary>The stores of a queue region, as this member knows them.</summary>
/// <param name="Leader">
/// The store that leads the region; 0 if none is known, or if it is not connected or serves no Kafka clients.
/// </param>
/// <param name="Voters">The stores that have a voter; none if the region is not known.</param>
/// <param name="Term">The Raft term to which <paramref name="Leader"/> refers.</param>
/// <param name="RecoveryGeneration">The recovery generation of the region.</param>
internal readonly record struct RegionLeadership(
    ulong Leader, IReadOnlyList<ulong> Voters, ulong Term, ulong RecoveryGeneration);
