using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Claims;
using Sampan.Io;

namespace Sampan;

/// <summary>Adds the connection to a cluster to a program with dependency injection.</summary>
public static class EtcdClientServiceExtensions
{
    /// <summary>
    /// Adds an <see cref="EtcdConnection"/> and an <see cref="EtcdSharedSession"/>, which packages for services use.
    /// Both end with the host. Throws an <see cref="ArgumentException"/> for a wrong setting.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddEtcdClient("http://10.0.0.1:2379,http://10.0.0.2:2379,http://10.0.0.3:2379");
    /// </code>
    /// </example>
    /// <param name="services">The services of the program.</param>
    /// <param name="endpoints">
    /// All members of the cluster, separated by commas. With one address, the program loses the cluster if that member
    /// fails.
    /// </param>
    /// <param name="configure">Changes further settings.</param>
    public static IServiceCollection AddEtcdClient(
        this IServiceCollection services, string endpoints, Action<EtcdClientOptions>? configure = null)
    {
        var options = new EtcdClientOptions { Endpoints = [endpoints] };
        configure?.Invoke(options);
        options.Validate();
        return services.AddEtcdClient(
            logger => new EtcdConnection(options, new BootTimeProvider(), logger),
            connection => new EtcdSharedSession(connection));
    }

    /// <summary>Adds a session that is in use before the program is built, and its connection.</summary>
    internal static IServiceCollection AddEtcdClient(this IServiceCollection services, EtcdSharedSession session) =>
        services.AddEtcdClient(
            logger =>
            {
                session.Connection.Logger = logger;
                return session.Connection;
            },
            _ => session);

    // The session ends before the connection, because the provider creates it later.
    private static IServiceCollection AddEtcdClient(
        this IServiceCollection services,
        Func<ILogger, EtcdConnection> connect,
        Func<EtcdConnection, EtcdSharedSession> share)
    {
        if (services.Any(service => service.ServiceType == typeof(EtcdConnection)))
        {
            throw new InvalidOperationException(
                "AddEtcdClient can be called only once. Create other connections with `new`.");
        }

        return services
            .AddSingleton(NameScopes.Read)
            .AddSingleton(provider => connect(
                provider.GetService<ILoggerFactory>()?.CreateLogger("Sampan.EtcdClient") ?? NullLogger.Instance))
            .AddSingleton(provider => share(provider.GetRequiredService<EtcdConnection>()))
            .AddHostedService(provider => new StartingClaims(provider.GetRequiredService<EtcdConnection>(), provider));
    }
}
