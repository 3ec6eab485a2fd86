namespace Sampan.Tenants;

/// <summary>Says which shard map a class of <c>AddShardedDbContext</c> uses.</summary>
/// <param name="Type">The class of the context.</param>
/// <param name="Map">The name of the map.</param>
internal sealed record ShardedContext(Type Type, string Map);
