using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.EnvironmentVariables;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Http.Resilience;
using Sampan;
using Sampan.Calls;
using Sampan.Connections;
using Sampan.Hosts;
using Sampan.Telemetry;
using Sampan.Tenants;

namespace Microsoft.Extensions.Hosting;

/// <summary>Adds all that a service needs from a cluster.</summary>
public static class SampanServicesExtensions
{
    private const int NameLengthMax = 63;

    // All services read this document, so none can have its name.
    private const string SharedDocument = "shared";

    /// <summary>
    /// Configures the program by the documents <c>shared</c> and that of the service, registers it, and adds locks
    /// and the <see cref="SampanClient"/> of the key-value store.
    /// Each <c>HttpClient</c> finds other services by their names, as in <c>http://payments</c>, and avoids their sick
    /// instances. The health checks fail while the program stops, and it serves requests for <c>DrainTime</c> before.
    /// </summary>
    /// <remarks>
    /// The settings are in the section <c>SampanServices</c> of the program's configuration. <c>Endpoints</c> lists all
    /// members of the cluster. Values of environment variables and of the command line override those of the documents.
    /// </remarks>
    /// <example>
    /// <code>
    /// builder.AddSampanServices("orders");
    /// builder.Services.AddHttpClient("payments", http => http.BaseAddress = new("http://payments"));
    /// </code>
    /// </example>
    /// <param name="builder">The builder of the program.</param>
    /// <param name="service">The name of the service, such as <c>orders</c>. All its instances have the same.</param>
    /// <param name="configure">
    /// Changes the source of the configuration, for example by <see cref="SampanConfigurationOptions.Check{T}"/>.
    /// </param>
    /// <exception cref="ArgumentException">The name or a setting is wrong.</exception>
    /// <exception cref="EtcdException">
    /// The cluster denies access, or it does not answer and there are no values of an earlier run.
    /// </exception>
    public static IHostApplicationBuilder AddSampanServices(
        this IHostApplicationBuilder builder, string service, Action<SampanConfigurationOptions>? configure = null)
    {
        CheckName(service);
        var settings = new ServiceSettings(service, builder.Configuration.GetSection(ServiceSettings.Section));

        var cluster = new EtcdClientOptions();
        settings.Apply(cluster);
        var session = new EtcdSharedSession(new EtcdConnection(cluster));
        var discovery = new SampanDiscoveryOptions();

        // Before the registration, so that the first requests of callers have spans.
        builder.Services.AddEtcdClient(session)
            .AddSingleton(new ServiceName(service))
            .AddDefaultSampanClient(() => ClusterClient.OptionsOf(session.Connection))
            .AddTelemetry(service)
            .AddSampanLocks()
            .AddSingleton<IHttpMessageHandlerBuilderFilter, ServiceDiscoveryFilter>()
            .AddSampanDiscovery(options => settings.Apply(discovery = options))
            .AddHttpClient();
        if (settings.SafeRetriesOnly)
        {
            builder.Services.PostConfigureAll<HttpStandardResilienceOptions>(SafeRetries.Apply);
            builder.Services.PostConfigureAll<HttpStandardHedgingResilienceOptions>(SafeRetries.Apply);
        }

        // The function that returns the tenant of a job's caller may need the services of its request.
        builder.Services.AddHttpContextAccessor().TryAddSingleton(provider =>
        {
            var requests = provider.GetRequiredService<IHttpContextAccessor>();
            return new RequestScope(() => requests.HttpContext?.RequestServices);
        });

        ValidatedOptions.AddTo(builder.Services);

        // The host notifies the last service first. So health checks fail before the program drains.
        builder.Services.AddSingleton<StoppingCheck>()
            .AddHostedService(provider => provider.GetRequiredService<StoppingCheck>())
            .AddHealthChecks()
            .AddSampanConfiguration()
            .AddCheck<StoppingCheck>("sampan-stopping");
        AddDocuments(builder.Configuration, [SharedDocument, service], options =>
        {
            settings.Apply(options);
            configure?.Invoke(options);
            discovery.LastGoodFile = settings.RegistryFileOf(options.LastGoodFile);
            options.Session = options.Cluster.IsSameAs(cluster) ? session : null;
        });
        return builder;
    }

    private static void CheckName(string service)
    {
        ArgumentNullException.ThrowIfNull(service);
        if (service.Length is 0 or > NameLengthMax || service[0] == '-' || service[^1] == '-'
            || !service.All(character => char.IsAsciiLetterLower(character) || char.IsAsciiDigit(character)
                || character == '-'))
        {
            throw new ArgumentException(
                $"The name of the service is \"{service}\"; it must have only a to z, 0 to 9 and hyphens between them, "
                + $"and at most {NameLengthMax} characters, because it is also a host name.",
                nameof(service));
        }

        if (service is SharedDocument)
        {
            throw new ArgumentException(
                $"The name of the service is \"{service}\"; that name is reserved for the configuration that all "
                + "services share.",
                nameof(service));
        }
    }

    // The documents override files, and the environment variables of one instance override the documents.
    private static void AddDocuments(
        IConfigurationManager configuration, string[] documents, Action<SampanConfigurationOptions> configure)
    {
        var source = new ConfigurationBuilder()
            .AddSampanConfiguration(string.Empty, documents, configure).Sources.Single();
        var variables = configuration.Sources.LastOrDefault(
            other => other is EnvironmentVariablesConfigurationSource { Prefix: null or "" });
        var index = variables is null ? configuration.Sources.Count : configuration.Sources.IndexOf(variables);

        // The insertion creates all providers again, which discards the values that code has assigned.
        var before = configuration.AsEnumerable().Where(setting => setting.Value is not null).ToArray();
        configuration.Sources.Insert(index, source);
        var stored = (configuration as IConfigurationRoot)?.Providers.ElementAt(index);
        foreach (var (key, value) in before)
        {
            if (!string.Equals(configuration[key], value, StringComparison.Ordinal)
                && stored?.TryGet(key, out _) != true)
            {
                configuration[key] = value;
            }
        }
    }
}
