namespace Sampan.Tenants;

/// <summary>Finds the services of the current HTTP request. Packages that use ASP.NET Core register it.</summary>
/// <param name="Find">Returns null outside of a request.</param>
internal sealed record RequestScope(Func<IServiceProvider?> Find);
