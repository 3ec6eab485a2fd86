using System.Reflection;
using Grpc.Net.ClientFactory;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Calls;
using Sampan.Earlier;
using Sampan.Wire;

namespace Sampan;

/// <summary>Adds a <see cref="SampanClient"/> to a program with dependency injection.</summary>
public static class SampanClientServiceExtensions
{
    /// <summary>
    /// Adds a <see cref="SampanClient"/> for the stores at these addresses, such as <c>http://10.0.0.1:8080</c>. Throws
    /// an <see cref="ArgumentException"/> for a wrong address.
    /// </summary>
    public static IServiceCollection AddSampanClient(this IServiceCollection services, params string[] addresses) =>
        services.AddSampanClient(options => options.Addresses = addresses);

    /// <summary>
    /// Adds a <see cref="SampanClient"/> with settings. Its channels come from <c>Grpc.Net.ClientFactory</c>, so they
    /// are configured like those of any gRPC client. A program that uses several clusters creates the other clients
    /// itself.
    /// </summary>
    /// <param name="services">The services of the program.</param>
    /// <param name="configure">Sets the addresses and the other settings.</param>
    /// <param name="grpc">
    /// Configures the gRPC client of each address, for example with <c>grpc => grpc.AddCallCredentials(...)</c>,
    /// <c>AddInterceptor</c> or <c>AddHttpMessageHandler</c>. Called once for each address. With this parameter, the
    /// client learns no further members, because their channels would lack this configuration.
    /// </param>
    public static IServiceCollection AddSampanClient(
        this IServiceCollection services,
        Action<SampanClientOptions> configure,
        Action<IHttpClientBuilder>? grpc = null)
    {
        if (services.Any(service => service.ServiceType == typeof(SampanClient)
            && service.ImplementationFactory?.Target is not DefaultClient))
        {
            throw new InvalidOperationException(
                "AddSampanClient can be called only once. Create other clients with `new`.");
        }

        var options = new SampanClientOptions();
        configure(options);
        options.Validate();
        foreach (var address in options.Addresses)
        {
            var builder = services
                .AddGrpcClient<Groups.GroupsClient>(NameOf(address), client => client.Address = new Uri(address))
                .ConfigurePrimaryHttpMessageHandler(ChannelDefaults.CreateHandler)
                .ConfigureChannel(ChannelDefaults.Apply);

            // The factory would log four lines for each call, at the level Information.
            builder.RemoveAllLoggers();
            if (options.Channel is { } channel)
            {
                builder.ConfigureChannel(channel);
            }

            grpc?.Invoke(builder);
            builder.ConfigureChannel(ChannelDefaults.ReportFailures);
        }

        return services.AddSingleton(provider =>
        {
            var factory = provider.GetRequiredService<GrpcClientFactory>();
            return new SampanClient(
                options.Addresses.Select(address => new StoreEndpoint(
                    address, factory.CreateClient<Groups.GroupsClient>(NameOf(address)), options.CreateHeaders())),
                options with { LearnsMembers = options.LearnsMembers && grpc is null },
                provider.GetService<TimeProvider>() ?? SampanClient.RealTime)
            {
                Logger = provider.GetService<ILogger<SampanClient>>(),
                Scope = ScopeOf(provider),
                CallsApplication = grpc is not null || options.Channel is not null,
            };
        });
    }

    /// <summary>
    /// Makes the key-value store the application's <see cref="IDistributedCache"/>, which ASP.NET Core's sessions and
    /// <c>HybridCache</c> use. It needs <c>AddSampanServices</c>, <c>AddSampanClient</c> or <c>AddKeyValues</c>.
    /// </summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="prefix">
    /// The beginning of all keys of the cache. Applications with one prefix share entries, also across environments. By
    /// default, each service of each environment has its own prefix below <c>cache/</c>. An application that is no
    /// service is identified by the host's <c>ApplicationName</c>.
    /// </param>
    public static IServiceCollection AddSampanCache(this IServiceCollection services, string? prefix = null)
    {
        if (prefix is not null)
        {
            ArgumentException.ThrowIfNullOrEmpty(prefix);
        }

        return services.AddSingleton<IDistributedCache>(provider => CreateCache(provider, prefix));
    }

    /// <summary>Adds a client unless the application has one. A later <c>AddSampanClient</c> replaces it.</summary>
    internal static IServiceCollection AddDefaultSampanClient(
        this IServiceCollection services, Func<SampanClientOptions> options)
    {
        services.TryAddSingleton<SampanClient>(new DefaultClient(options).Create);
        return services;
    }

    private static KeyValueCache CreateCache(IServiceProvider provider, string? prefix)
    {
        var store = provider.GetService<KeyValueStore>() ?? provider.GetService<SampanClient>()?.KeyValues()
            ?? throw new InvalidOperationException(
                "AddSampanCache needs AddSampanServices, AddSampanClient or AddKeyValues.");

        // A host takes its default name from the entry assembly too.
        var application = provider.GetService<IHostEnvironment>()?.ApplicationName
            ?? Assembly.GetEntryAssembly()?.GetName().Name;
        var scope = ScopeOf(provider) with { Application = application ?? string.Empty };
        var time = provider.GetService<TimeProvider>() ?? SampanClient.RealTime;
        return new KeyValueCache(store, prefix ?? scope.CachePrefix, time)
        {
            Earlier = prefix is null ? UnownedEntries.Of(scope, store) : null,
        };
    }

    // An application without a connection to the etcd keys states its environment with the same settings.
    private static NameScope ScopeOf(IServiceProvider provider)
    {
        if (provider.GetService<NameScope>() is { } scope)
        {
            return scope;
        }

        var settings = provider.GetService<IConfiguration>();
        return NameScope.Of(
            settings?["SampanServices:Root"] ?? NameScope.DefaultRoot,
            settings?[NameScope.PrefixSetting],
            service: null);
    }

    private static string NameOf(string address) => $"Sampan {address}";

    private sealed class DefaultClient(Func<SampanClientOptions> options)
    {
        public SampanClient Create(IServiceProvider provider) =>
            new(options(), provider.GetService<TimeProvider>() ?? SampanClient.RealTime)
            {
                Scope = ScopeOf(provider),
            };
    }
}
