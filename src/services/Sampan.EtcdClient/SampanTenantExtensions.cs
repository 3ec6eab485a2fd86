using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Sampan.Tenants;

namespace Sampan;

/// <summary>Tells sagas and messages which tenant a request belongs to.</summary>
public static class SampanTenantExtensions
{
    /// <summary>
    /// Adds <see cref="CurrentTenant"/>, and sets the function that returns the tenant of a request. Without this call,
    /// the function of the first <c>AddShardedDbContext</c> is used.
    /// </summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="tenant">Gets the services of the request. If it returns null or throws, there is no tenant.</param>
    public static IServiceCollection AddTenants(
        this IServiceCollection services, Func<IServiceProvider, string?> tenant)
    {
        ArgumentNullException.ThrowIfNull(tenant);
        return services.AddCurrentTenant().Replace(ServiceDescriptor.Singleton(new TenantSource(tenant, Map: null)));
    }

    /// <summary>Adds <see cref="CurrentTenant"/> unless the application has it.</summary>
    internal static IServiceCollection AddCurrentTenant(this IServiceCollection services)
    {
        services.TryAddSingleton(provider => new CurrentTenant(provider));
        EarlyEndpoints.AddTo(services);
        return services;
    }
}
