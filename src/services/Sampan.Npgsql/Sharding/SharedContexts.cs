using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Tenants;

namespace Sampan.Sharding;

/// <summary>Finds the EF Core contexts that can keep one tenant's connection for the next request.</summary>
internal static class SharedContexts
{
    // An application with this mistake does not use the package for EF Core, and this one does not reference EF Core.
    private const string Options = "Microsoft.EntityFrameworkCore.DbContextOptions`1";

    /// <summary>
    /// Warns of each context whose options all requests share, as with a pool or a factory. It cannot refuse the
    /// context, which may be for a database outside the map.
    /// </summary>
    public static void Report(IServiceCollection services, IServiceProvider provider, string map)
    {
        if (provider.GetService<ILoggerFactory>() is not { } logs)
        {
            return;
        }

        var shared =
            from service in services
            where service is { Lifetime: ServiceLifetime.Singleton, ServiceType.IsConstructedGenericType: true }
                && service.ServiceType.GetGenericTypeDefinition().FullName is Options
            select service.ServiceType.GenericTypeArguments[0];
        foreach (var context in shared.Except(provider.GetServices<ShardedContext>().Select(one => one.Type)))
        {
            var category = $"Sampan.Npgsql.Contexts.{context.Name}";
            Log.ContextShared(logs.CreateLogger(category), context.Name, map, category);
        }
    }
}
