using Sampan.Model;
using Sampan.Storage.Identity;

namespace Sampan.Storage.Recovery;

/// <summary>What the other stores of a recovery must know about a stopped store (docs/internals/engine.md).</summary>
/// <param name="Identity">The store.</param>
/// <param name="Generation">Its recovery generation.</param>
/// <param name="RecoveredBy">What tells its last recovery from another one with the same generation.</param>
/// <param name="Replicas">Its replicas, by ascending group.</param>
internal sealed record Survivor(
    StoreIdentity Identity, ulong Generation, Incarnation RecoveredBy, IReadOnlyList<SurvivingReplica> Replicas);
