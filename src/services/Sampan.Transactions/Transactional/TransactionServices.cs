using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Tenants;

namespace Sampan.Transactional;

/// <summary>The services that transactions share with the packages that use them.</summary>
internal static class TransactionServices
{
    /// <summary>Adds what passes from a request to the work that it begins.</summary>
    public static void AddWorkContext(IServiceCollection services)
    {
        services.AddCurrentTenant().AddHttpContextAccessor();
        services.TryAddSingleton(provider =>
        {
            var requests = provider.GetRequiredService<IHttpContextAccessor>();
            return new RequestScope(() => requests.HttpContext?.RequestServices);
        });
    }

    /// <summary>Runs a registered service in the background, if the application has a cluster.</summary>
    public static IServiceCollection AddClusterService<TService>(this IServiceCollection services)
        where TService : IHostedService => services.AddSingleton<IHostedService>(provider =>
        provider.GetService<EtcdSharedSession>() is null ? new NoService() : provider.GetRequiredService<TService>());

    /// <summary>Returns the clock of the application.</summary>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "Without a cluster, nothing else provides a clock.")]
    public static TimeProvider TimeOf(IServiceProvider provider) =>
        provider.GetService<EtcdSharedSession>()?.Connection.Time
        ?? provider.GetService<TimeProvider>()
        ?? TimeProvider.System;

    /// <summary>Returns the logger of the package.</summary>
    public static ILogger LoggerOf(IServiceProvider provider) =>
        provider.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan.Transactions");

    /// <summary>Returns the connection, or throws if the application has none.</summary>
    public static EtcdSharedSession ClusterOf(IServiceProvider provider) =>
        provider.GetService<EtcdSharedSession>() ?? throw new InvalidOperationException(
            "Messages need the connection to a cluster: call AddSampanServices or AddEtcdClient too.");

    /// <summary>Takes the place of a hosted service that has nothing to do.</summary>
    public sealed class NoService : BackgroundService
    {
        /// <inheritdoc/>
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
