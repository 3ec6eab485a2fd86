using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quartz;
using Quartz.Extensibility;
using Quartz.Serialization.SystemTextJson;
using Sampan.Connections;
using Sampan.Jobs;
using Sampan.JobStorage;
using Sampan.JobTenants;
using Sampan.Tenants;

namespace Sampan;

/// <summary>Adds the job store of Sampan to a scheduler of Quartz. Call <c>AddEtcdClient</c> too.</summary>
public static class SampanJobStoreExtensions
{
    /// <summary>
    /// Keeps jobs and triggers in the cluster. All instances of the program share them: each scheduled run executes on
    /// one instance. The health check <c>jobs</c> reports when no job can start. Call <c>AddEtcdClient</c> too.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddQuartz(quartz =>
    /// {
    ///     quartz.ConfigureScheduler(scheduler => scheduler.InstanceName = "reports");
    ///     quartz.UseSampanStore();
    /// });
    /// </code>
    /// </example>
    /// <param name="quartz">The scheduler. Schedulers with the same name share their jobs.</param>
    /// <param name="configure">Changes the settings.</param>
    /// <exception cref="ArgumentException">A setting is wrong.</exception>
    public static IQuartzBuilder UseSampanStore(
        this IQuartzBuilder quartz, Action<SampanJobStoreOptions>? configure = null)
    {
        var options = new SampanJobStoreOptions();
        configure?.Invoke(options);
        options.Validate();

        // Without an ID of its own, an instance gets one from its computer's name and the time.
        quartz.ConfigureScheduler(scheduler => scheduler.GenerateInstanceId |= string.Equals(
            scheduler.InstanceId, QuartzSchedulerOptions.DefaultInstanceId, StringComparison.Ordinal));
        var start = new SchedulerStart();
        quartz.AddPlugin(_ => start);
        quartz.Services.Replace(FactoryOf(quartz.SchedulerName, start));
        var check = new JobStoreCheck(start);
        var name = quartz.SchedulerName is { Length: > 0 } scheduler ? $"jobs:{scheduler}" : "jobs";
        quartz.Services.AddHealthChecks().Add(
            new HealthCheckRegistration(name, check, failureStatus: null, tags: null));
        if (options.RaiseAlarms)
        {
            quartz.AddJobListener(provider => new JobAlarms(Require<EtcdConnection>(provider), LoggerOf(provider)));
        }

        AddTenants(quartz);
        return quartz.UseJobStore(provider =>
        {
            var services = ServicesOf(provider, start);
            var store = new EtcdJobStore(
                Require<EtcdConnection>(provider),
                Require<EtcdSharedSession>(provider),
                options,
                services);
            check.Observe(store);
            return new TenantJobStore(store, services);
        });
    }

    private static void AddTenants(IQuartzBuilder quartz)
    {
        quartz.Services.AddCurrentTenant();

        // The constructors of a job and of its services need the tenant too. It ends with the context of the run.
        quartz.ConfigureJobScope((scope, bundle, _) =>
        {
            var tenants = scope.ServiceProvider.GetRequiredService<CurrentTenant>();
            if (TenantStamps.Read(bundle.Trigger, bundle.JobDetail) is var tenant && tenant != tenants.Entered)
            {
                tenants.Restore(tenant);
            }
        });
        quartz.AddJobMiddleware(provider => new TenantMiddleware(
            provider.GetRequiredService<CurrentTenant>(), Require<EtcdConnection>(provider).Activities));
    }

    private static SchedulerServices ServicesOf(IServiceProvider provider, SchedulerStart start)
    {
        var name = provider.GetRequiredService<IOptions<QuartzSchedulerOptions>>().Value.InstanceName;
        return new SchedulerServices
        {
            Name = name,
            Start = start,
            Signaler = provider.GetRequiredService<ISchedulerSignaler>(),
            Time = provider.GetRequiredService<TimeProvider>(),
            Json = new QuartzJson(
                provider.GetRequiredService<SystemTextJsonSerializerRegistry>(),
                provider.GetRequiredService<ITypeLoader>()),
            Lifetime = provider.GetService<InstanceLifetime>(),
            Interrupt = id => InterruptAsync(provider, name, id),
            Logger = LoggerOf(provider),
            Application = provider.GetService<ServiceName>()?.Value
                ?? provider.GetService<IHostEnvironment>()?.ApplicationName,
            Tenants = provider.GetRequiredService<CurrentTenant>(),
            Threads = provider.GetRequiredService<IThreadPool>(),
        };
    }

    // Quartz keeps a factory that is registered already. So its own one comes from another collection.
    private static ServiceDescriptor FactoryOf(string scheduler, SchedulerStart start)
    {
        var defaults = new ServiceCollection();
        _ = string.IsNullOrEmpty(scheduler) ? defaults.AddQuartz() : defaults.AddQuartz(scheduler);
        var quartz = defaults.Last(service => service.ServiceType == typeof(ISchedulerFactory));
        return quartz.IsKeyedService
            ? ServiceDescriptor.KeyedSingleton(quartz.ServiceKey, (provider, key) => Create(
                provider, quartz.KeyedImplementationFactory?.Invoke(provider, key) as ISchedulerFactory))
            : ServiceDescriptor.Singleton(provider => Create(
                provider, quartz.ImplementationFactory?.Invoke(provider) as ISchedulerFactory));

        ISchedulerFactory Create(IServiceProvider provider, ISchedulerFactory? factory) => new SchedulerFactory(
            factory ?? throw new InvalidOperationException("Quartz has registered its scheduler in an unknown way."),
            provider.GetRequiredService<IOptionsMonitor<QuartzSchedulerOptions>>().Get(scheduler).InstanceName,
            start,
            LoggerOf(provider))
        {
            Tenants = provider.GetService<TenantSource>() is null && !provider.GetServices<ITenantMap>().Any()
                ? null
                : provider.GetRequiredService<CurrentTenant>(),
        };
    }

    private static ILogger LoggerOf(IServiceProvider provider) =>
        provider.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan.Quartz");

    // The scheduler is created after its store.
    private static async ValueTask<bool> InterruptAsync(IServiceProvider provider, string name, string id) =>
        await provider.GetRequiredService<ISchedulerFactory>().LookupScheduler(name).ConfigureAwait(false)
            is { } scheduler && await scheduler.InterruptFireInstance(id).ConfigureAwait(false);

    private static T Require<T>(IServiceProvider provider) => provider.GetService<T>()
        ?? throw new InvalidOperationException(
            "UseSampanStore needs the connection to a cluster: call AddEtcdClient too.");
}
