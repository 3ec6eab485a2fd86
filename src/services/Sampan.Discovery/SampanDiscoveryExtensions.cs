using Grpc.Net.Client.Balancer;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;
using Sampan.Balancing;
using Sampan.Connections;
using Sampan.Endpoints;
using Sampan.Registry;
using Sampan.Selection;

namespace Sampan;

/// <summary>Adds the registry of services to a program.</summary>
public static class SampanDiscoveryExtensions
{
    private const string LogCategory = "Sampan.Discovery";

    /// <summary>
    /// Lets each <c>HttpClient</c> with <c>AddServiceDiscovery</c> find services by their names, as in
    /// <c>http://cart</c>, and gRPC clients by addresses like <c>sampan:///payments</c>. With
    /// <see cref="SampanDiscoveryOptions.Register"/>, callers also find this program. It needs <c>AddEtcdClient</c>.
    /// Throws an <see cref="ArgumentException"/> for a wrong setting.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddSampanDiscovery(options => options.Register = "orders");
    /// builder.Services.AddHttpClient("cart", http => http.BaseAddress = new("http://cart")).AddServiceDiscovery();
    /// </code>
    /// </example>
    /// <param name="services">The services of the program.</param>
    /// <param name="configure">Changes the settings.</param>
    public static IServiceCollection AddSampanDiscovery(
        this IServiceCollection services, Action<SampanDiscoveryOptions>? configure = null)
    {
        var options = new SampanDiscoveryOptions();
        configure?.Invoke(options);
        options.Validate();
        if (!services.Any(service => service.ServiceType == typeof(EtcdConnection)))
        {
            throw new InvalidOperationException("AddSampanDiscovery needs a cluster; call AddEtcdClient before it.");
        }

        if (services.Any(service => service.ServiceType == typeof(ServiceRegistry)))
        {
            throw new InvalidOperationException("AddSampanDiscovery can be called only once.");
        }

        // Addresses in the configuration have priority, so their provider is added first.
        services.AddServiceDiscovery()
            .AddSingleton(provider => new ServiceRegistry(
                provider.GetRequiredService<EtcdConnection>(),
                options,
                provider.GetRequiredService<TimeProvider>(),
                LoggerOf(provider)))
            .AddSingleton<IServiceEndpointProviderFactory, RegistryEndpointProviderFactory>()
            .AddSingleton<ResolverFactory>(provider => new ServiceResolverFactory(
                provider.GetRequiredService<ServiceRegistry>(), options.Connections))
            .AddSingleton<LoadBalancerFactory, ChannelBalancerFactory>()
            .AddHealthChecks().AddCheck<ServiceRegistry>("sampan-discovery");
        BalancingHandlers.AddTo(services);
        if (options.LastGoodFile is not null)
        {
            services.AddHostedService(provider => provider.GetRequiredService<ServiceRegistry>());
        }

        if (options.Register is { } name)
        {
            services.AddSingleton<IStartupFilter>(new ServiceNameGuard(name));
            services.AddSingleton<InstanceLifetime>().AddSingleton(provider => Register(provider, options, name))
                .AddHealthChecks().AddCheck<InstanceRegistration>("sampan-registration");
            services.AddSingleton(provider => new InstanceDescription(
                provider.GetService<IServer>(),
                provider.GetService<IConfiguration>(),
                options,
                provider.GetRequiredService<EtcdConnection>()));
            services.AddHostedService(provider => provider.GetRequiredService<InstanceRegistration>());
        }

        return services;
    }

    private static ILogger LoggerOf(IServiceProvider provider) =>
        provider.GetRequiredService<ILoggerFactory>().CreateLogger(LogCategory);

    private static InstanceRegistration Register(
        IServiceProvider provider, SampanDiscoveryOptions options, string service)
    {
        var limit = provider.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        if (options.DrainTime >= limit)
        {
            throw new InvalidOperationException(
                $"DrainTime is {options.DrainTime}; it must be below HostOptions.ShutdownTimeout, which is {limit}.");
        }

        var (logger, cluster) = (LoggerOf(provider), provider.GetRequiredService<EtcdConnection>());
        return new InstanceRegistration(
            service,
            stop => DescribeAsync(provider, service, logger, stop),
            new RecordWriter(
                cluster,
                provider.GetRequiredService<EtcdSharedSession>(),
                service),
            new InstanceHealth(
                provider.GetRequiredService<HealthCheckService>(),
                provider.GetRequiredService<IOptions<HealthCheckServiceOptions>>(),
                provider.GetRequiredService<TimeProvider>()),
            options.DrainTime,
            provider.GetRequiredService<InstanceLifetime>(),
            provider.GetRequiredService<TimeProvider>(),
            logger);
    }

    private static async Task<InstanceRecord> DescribeAsync(
        IServiceProvider provider, string service, ILogger logger, CancellationToken cancellation)
    {
        var record = await provider.GetRequiredService<InstanceDescription>().ReadAsync(cancellation)
            .ConfigureAwait(false);

        // The programs of a developer are on one computer.
        var isExpected = provider.GetService<IHostEnvironment>()?.IsDevelopment() == true;
        if (!isExpected && record.Uris.Values.All(uri => uri.IsLoopback))
        {
            Log.IsLoopback(logger, service, record.Name);
        }

        return record;
    }
}
