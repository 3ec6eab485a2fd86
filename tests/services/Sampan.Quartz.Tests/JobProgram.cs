using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;
using Quartz;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Quartz.Tests;

/// <summary>One instance of a program with scheduled jobs.</summary>
internal sealed class JobProgram : IAsyncDisposable
{
    /// <summary>The longest that is allowed, so that no session ends because the computer is slow.</summary>
    public static readonly TimeSpan SessionTtl = TimeSpan.FromSeconds(300);

    private readonly IHost _host;

    private JobProgram(IHost host, IScheduler scheduler) => (_host, Scheduler) = (host, scheduler);

    /// <summary>The clock of the session.</summary>
    public EarlyTime Time => _host.Services.GetRequiredService<EarlyTime>();

    /// <summary>The scheduler. It starts with <see cref="StartAsync"/> or by itself.</summary>
    public IScheduler Scheduler { get; }

    /// <summary>The jobs of the program.</summary>
    public Probe Probe => _host.Services.GetRequiredService<Probe>();

    /// <summary>What the program logs.</summary>
    public LogLines Lines => _host.Services.GetRequiredService<LogLines>();

    /// <summary>The services of the program.</summary>
    public IServiceProvider Services => _host.Services;

    /// <summary>Creates an instance whose scheduler has not started. Each test has a scheduler of its own.</summary>
    public static async Task<JobProgram> CreateAsync(
        StoreKind kind,
        SharedStores stores,
        Action<IQuartzBuilder>? configure = null,
        [CallerMemberName] string test = "")
    {
        var misfireThreshold = new SampanJobStoreOptions().MisfireThreshold;
        switch (kind)
        {
            case StoreKind.Memory:
                return await CreateAsync(test, quartz =>
                {
                    quartz.UseInMemoryStore(store => store.MisfireThreshold = misfireThreshold);
                    configure?.Invoke(quartz);
                });
            case StoreKind.Postgres:
                return await CreateAsync(test, quartz =>
                {
                    quartz.UsePersistentStore(store => store
                        .UsePostgres(NpgsqlFactory.Instance, stores.GetPostgres())
                        .UseClustering()
                        .ProvisionSchema()
                        .ConfigureStore(options => options.MisfireThreshold = misfireThreshold));
                    configure?.Invoke(quartz);
                });
            default:
                var cluster = await stores.GetAsync(kind == StoreKind.Etcd ? ServerKind.Etcd : ServerKind.Sampan);
                return await CreateAsync(cluster.Addresses[0].ToString(), test, configure);
        }
    }

    /// <summary>Creates an instance with the tested store, whose data is in the cluster at an address.</summary>
    public static Task<JobProgram> CreateAsync(
        string address,
        string? name,
        Action<IQuartzBuilder>? configure = null,
        Action<SampanJobStoreOptions>? options = null,
        TimeSpan? requestTimeout = null,
        string? scheduler = null,
        string root = "/sampan")
    {
        var settings = new EtcdClientOptions { Endpoints = { address }, SessionTtl = SessionTtl, Root = root };
        settings.RequestTimeout = requestTimeout ?? TimeSpan.FromMinutes(1);
        return CreateAsync(name, quartz =>
        {
            quartz.Services.AddSingleton<EarlyTime>().AddSingleton<EtcdSharedSession>().AddSingleton(
                services => new EtcdConnection(
                    settings, services.GetRequiredService<EarlyTime>(), services.GetRequiredService<LogLines>()));
            quartz.UseSampanStore(options);
            configure?.Invoke(quartz);
        }, scheduler);
    }

    /// <summary>Starts the program, as its host does.</summary>
    public Task StartAsync() => _host.StartAsync();

    /// <summary>Stops the program, as its host does.</summary>
    public Task StopAsync() => _host.StopAsync();

    private static async Task<JobProgram> CreateAsync(
        string? name, Action<IQuartzBuilder> configure, string? scheduler = null)
    {
        var lines = new LogLines();
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Logging.AddProvider(lines);
        builder.Services.AddSingleton(lines).AddSingleton<Probe>().AddQuartzHostedService();
        if (scheduler is null)
        {
            builder.Services.AddQuartz(quartz =>
            {
                quartz.ConfigureScheduler(options => options.InstanceName = name ?? options.InstanceName);
                configure(quartz);
            });
        }
        else
        {
            builder.Services.AddQuartz(scheduler, configure);
        }

        var host = builder.Build();
        var factory = host.Services.GetRequiredKeyedService<ISchedulerFactory>(scheduler);
        return new JobProgram(host, await factory.GetScheduler());
    }

    public async ValueTask DisposeAsync()
    {
        await Scheduler.Shutdown(waitForJobsToComplete: false);
        await ((IAsyncDisposable)_host).DisposeAsync();
    }
}
