namespace Sampan.Sharding;

/// <summary>The database of a shard on one server.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Database">The database. A new tenant with the name of a removed tenant has another one.</param>
/// <param name="Server">The name of the server.</param>
/// <param name="IsPooled">Whether connections stay open after their use.</param>
internal readonly record struct ShardRoute(string Shard, string Database, string Server, bool IsPooled);
