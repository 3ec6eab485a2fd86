namespace Sampan.Queue.Catalog;

/// <summary>How far the elections of a queue region have come.</summary>
/// <param name="Term">The Raft term.</param>
/// <param name="RecoveryGeneration">The number of completed recoveries.</param>
internal sealed record RegionTerm(ulong Term, ulong RecoveryGeneration = 0);
