using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quartz;
using Quartz.Extensibility;
using Quartz.Serialization.SystemTextJson;
using Sampan.Claims;
using Sampan.Connections;
using Sampan.Earlier;
using Sampan.JobHistories;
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
    /// one instance, and a stop of the host waits for it. The health check <c>jobs</c> reports when no job can start.
    /// Call <c>AddEtcdClient</c> too.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddQuartz(quartz => quartz.UseSampanStore());
    /// </code>
    /// </example>
    /// <param name="quartz">
    /// The scheduler. Schedulers with the same name share their jobs. The default name is that of the service.
    /// </param>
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
        SetDefault<QuartzHostedServiceOptions>(quartz, hosted => hosted.WaitForJobsToComplete = true);
        var start = new SchedulerStart();
        if (string.IsNullOrEmpty(quartz.SchedulerName))
        {
            NameByService(quartz, start);
        }

        quartz.AddPlugin(_ => start);
        quartz.Services.Replace(FactoryOf(quartz.SchedulerName, start));
        var check = new JobStoreCheck(start);
        var name = quartz.SchedulerName is { Length: > 0 } scheduler ? $"jobs:{scheduler}" : "jobs";
        quartz.Services.AddHealthChecks().Add(
            new HealthCheckRegistration(name, check, failureStatus: null, tags: null));
        if (options.RaiseAlarms)
        {
            quartz.AddJobListener(
                provider => new JobAlarms(Require<EtcdConnection>(provider), start, LoggerOf(provider)));
        }

        RunningWork.AddTo(quartz.Services);
        ClusterHistoryStore.AddTo(quartz.Services);
        AddTenants(quartz);
        DeclareName(quartz, start);
        return quartz.UseJobStore(provider =>
        {
            var services = ServicesOf(provider, start);
            var store = new EtcdJobStore(
                Require<EtcdConnection>(provider),
                Require<EtcdSharedSession>(provider),
                options,
                services);
            check.Observe(store);
            provider.GetRequiredService<ClusterHistoryStore>().Add(services.Name, store.History);
            if (LetsJobsFinish(provider, quartz.SchedulerName))
            {
                provider.GetRequiredService<RunningWork>().Add(store.DrainAsync);
            }

            return new TenantJobStore(store, services);
        });
    }

    // Only Quartz's own shutdown interrupts jobs, and a job may run until it is interrupted.
    private static bool LetsJobsFinish(IServiceProvider provider, string? name) =>
        provider.GetRequiredService<IOptionsMonitor<QuartzHostedServiceOptions>>().Get(name).WaitForJobsToComplete
        && provider.GetRequiredService<IOptionsMonitor<QuartzSchedulerOptions>>().Get(name).ShutdownJobInterruption
            is ShutdownJobInterruption.Never or ShutdownJobInterruption.WhenNotWaitingForJobs;

    // Options are configured in the order of their registrations, so every setting of the application follows this one.
    private static void SetDefault<T>(IQuartzBuilder quartz, Action<T> configure)
        where T : class
    {
        var name = quartz.SchedulerName ?? Options.DefaultName;
        quartz.Services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<T>>(
            new ConfigureNamedOptions<T>(name, configure)));
    }

    private static void NameByService(IQuartzBuilder quartz, SchedulerStart start)
    {
        // An application can state Quartz's default name too. Only the identity of this text tells the two apart.
        var unstated = new string(QuartzSchedulerOptions.DefaultInstanceName.AsSpan());
        SetDefault<QuartzSchedulerOptions>(quartz, scheduler => scheduler.InstanceName = unstated);
        quartz.Services.AddOptions<QuartzSchedulerOptions>().PostConfigure<IServiceProvider>((scheduler, provider) =>
        {
            var name = ApplicationOf(provider);
            if (ReferenceEquals(scheduler.InstanceName, unstated)
                && name is not (null or "" or QuartzSchedulerOptions.DefaultInstanceName))
            {
                scheduler.InstanceName = name;
                start.NamedBy = new SchedulerHost(
                    InEnvironment(provider, provider.GetService<IHostEnvironment>()?.ApplicationName),
                    IsService: NameScopes.Of(provider).Service is not null,
                    IsStartedByHost(quartz.Services, provider),
                    OwnerOf(provider));
            }
        });
    }

    // The hosted services cannot be resolved here, because they can depend on the scheduler.
    private static bool IsStartedByHost(IServiceCollection services, IServiceProvider provider) =>
        services.Any(service => service.ImplementationType?.IsAssignableTo(typeof(QuartzHostedService)) == true)
        && provider.GetRequiredService<IOptionsMonitor<QuartzHostedServiceOptions>>().CurrentValue.AutoStart;

    // The role of a service always allows the scheduler with the default name.
    private static void DeclareName(IQuartzBuilder quartz, SchedulerStart start)
    {
        var key = quartz.SchedulerName;
        quartz.Services.AddOptions<DeclaredNames>().Configure<IOptionsMonitor<QuartzSchedulerOptions>>((names, all) =>
        {
            var name = all.Get(key).InstanceName;
            if (start.NamedBy is null)
            {
                names.All.Add(new DeclaredName(DeclaredName.Scheduler, name));
            }
        });
    }

    private static string? ApplicationOf(IServiceProvider provider) => InEnvironment(provider, OwnerOf(provider));

    private static string? OwnerOf(IServiceProvider provider) =>
        NameScopes.Of(provider).Service ?? provider.GetService<IHostEnvironment>()?.ApplicationName;

    private static string? InEnvironment(IServiceProvider provider, string? owner) =>
        string.IsNullOrEmpty(owner) ? owner : NameScopes.Of(provider).SchedulerOf(owner);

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
            Claims = new NameClaims(Require<EtcdConnection>(provider), NameScopes.Of(provider)),
            Signaler = provider.GetRequiredService<ISchedulerSignaler>(),
            Time = provider.GetRequiredService<TimeProvider>(),
            Json = new QuartzJson(
                provider.GetRequiredService<SystemTextJsonSerializerRegistry>(),
                provider.GetRequiredService<ITypeLoader>()),
            Lifetime = provider.GetService<InstanceLifetime>(),
            Interrupt = id => InterruptAsync(provider, name, id),
            Logger = LoggerOf(provider),
            Application = ApplicationOf(provider),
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
