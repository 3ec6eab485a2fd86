using Microsoft.Extensions.DependencyInjection;
using Sampan.Tenants;

namespace Sampan.Sharding;

/// <summary>Finds the EF Core contexts that can keep one tenant's connection for the next request.</summary>
internal static class SharedContexts
{
    // An application with this mistake does not use the package for EF Core, and this one does not reference EF Core.
    private const string Options = "Microsoft.EntityFrameworkCore.DbContextOptions`1";

    /// <summary>
    /// Throws for a context whose options all requests share, as with a pool or a factory, unless the application has
    /// stated that it keeps no connection of a tenant.
    /// </summary>
    public static void RequireNone(IServiceCollection services, IServiceProvider provider, string map)
    {
        var shared =
            from service in services
            where service is { Lifetime: ServiceLifetime.Singleton, ServiceType.IsConstructedGenericType: true }
                && service.ServiceType.GetGenericTypeDefinition().FullName is Options
            select service.ServiceType.GenericTypeArguments[0];
        var safe = provider.GetServices<ShardedContext>().Select(one => one.Type)
            .Concat(provider.GetServices<Allowed>().Select(one => one.Context));
        if (shared.Except(safe).FirstOrDefault() is { Name: var name })
        {
            throw new InvalidOperationException(
                $"All requests share the options of {name}, as with AddDbContextPool or AddDbContextFactory, so it "
                + $"could keep one tenant's connection to the shard map \"{map}\" for the next tenant. Register it "
                + "with AddShardedDbContext. If its database is outside of the map, call "
                + $"AllowPooledContext<{name}>().");
        }
    }

    /// <summary>A context that the application has allowed.</summary>
    public sealed record Allowed(Type Context);
}
