using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan;
using Sampan.Composition;
using Sampan.Hosts;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds a store and its health check to the services of a host.</summary>
public static class SampanServiceCollectionExtensions
{
    /// <summary>
    /// The same as <see cref="SampanHostBuilderExtensions.AddSampan"/>, for hosts without an
    /// <see cref="IHostApplicationBuilder"/>.
    /// </summary>
    public static SampanGroups AddSampan(
        this IServiceCollection services, IConfiguration section, Action<SampanOptions>? configure = null)
    {
        if (services.Any(service => service.ServiceType == typeof(SampanStore)))
        {
            throw new InvalidOperationException("AddSampan can be called only once.");
        }

        var groups = new SampanGroups { Registry = new GroupRegistry(services) };
        services.AddSingleton(provider =>
        {
            var options = SettingsReader.Read(section);
            options.RequiresStores = provider.GetService<IHostEnvironment>()?.IsDevelopment() == false;
            configure?.Invoke(options);
            groups.Services ??= provider;
            return new SampanStore(
                options, groups, new StoreEnvironment(), provider.GetRequiredService<ILoggerFactory>());
        });
        services.AddSingleton<IHostedService>(provider => new StoreService(
            provider.GetRequiredService<SampanStore>(),
            section,
            provider.GetRequiredService<IHostApplicationLifetime>(),
            provider.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan")));
        services.TryAddSingleton<StoreHealthCheck>();
        // Without this, an endpoint with a group that was not added would expect the group in the body of the request.
        services.AddSingleton(typeof(Group<>), typeof(Group<>));
        return groups;
    }

    /// <summary>
    /// Adds a health check named <c>sampan</c>. Unhealthy: the store or a group on it has stopped. Degraded: a group
    /// has no known leader, the disk is full, or the store waits for others; the description says which. A liveness
    /// probe accepts degraded stores, a readiness probe does not.
    /// </summary>
    public static IHealthChecksBuilder AddSampan(this IHealthChecksBuilder checks, params IEnumerable<string> tags) =>
        checks.AddCheck<StoreHealthCheck>("sampan", failureStatus: null, tags);
}
