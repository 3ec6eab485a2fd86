namespace Sampan.Tenants;

/// <summary>The application's function that returns the tenant of a scope.</summary>
/// <param name="Read">The function.</param>
/// <param name="Map">The shard map of its names; null for the first map of tenants.</param>
internal sealed record TenantSource(Func<IServiceProvider, string?> Read, string? Map);
