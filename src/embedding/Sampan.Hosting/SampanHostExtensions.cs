using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Hosts;

namespace Sampan;

/// <summary>Adds a store to a program with a host, such as a web service.</summary>
public static class SampanHostExtensions
{
    /// <summary>The section of the configuration with the settings of the store.</summary>
    public const string Section = "Sampan";

    /// <summary>
    /// Adds a store that starts before the program's services and stops after them. Its settings are the section
    /// <c>Sampan</c> of the configuration (<see cref="SampanOptions"/>). Declare the groups on the returned object;
    /// each
    /// <see cref="Group{TState}"/> is then available by dependency injection.
    /// </summary>
    /// <param name="builder">The builder of the host.</param>
    /// <param name="configure">Changes the settings after they were read from the configuration.</param>
    public static SampanGroups AddSampan(
        this IHostApplicationBuilder builder, Action<SampanOptions>? configure = null) =>
        builder.Services.AddSampan(builder.Configuration.GetSection(Section), configure);

    /// <summary>The same for hosts without an <see cref="IHostApplicationBuilder"/>.</summary>
    public static SampanGroups AddSampan(
        this IServiceCollection services, IConfiguration section, Action<SampanOptions>? configure = null)
    {
        if (services.Any(service => service.ServiceType == typeof(SampanStore)))
        {
            throw new InvalidOperationException("AddSampan can be called only once.");
        }

        var groups = new SampanGroups { Registry = new ServiceRegistry(services) };
        services.AddSingleton(provider =>
        {
            var options = SettingsReader.Read(section);
            options.IsInDevelopment = provider.GetService<IHostEnvironment>()?.IsDevelopment() == true;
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
        services.TryAddSingleton<StoreHealth>();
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
        checks.AddCheck<StoreHealth>("sampan", failureStatus: null, tags);
}
