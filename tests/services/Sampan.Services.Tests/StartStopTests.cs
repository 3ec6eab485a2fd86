using Medallion.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Quartz;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;

namespace Sampan.Services.Tests;

/// <summary>
/// Purpose: leader services and jobs start after the instance is registered, and stop before its web server does.
/// </summary>
[Trait("Level", "Slow")]
public sealed class StartStopTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private const string Service = "ordered";

    // Between health checks of an instance that is not registered yet.
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _drainTime = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_leader_service_runs_from_the_registration_until_the_program_begins_to_stop(int shards)
    {
        var work = new Work();
        var name = $"ordered-{shards}";
        await using var program = await StartAsync(
            work, builder => builder.Services.AddLeaderService<Leader>(name, shards));
        Assert.Equal(1, await work.Started.Task);

        var stopping = program.Application.StopAsync();
        await work.Stopped.Task;
        using var connection = (await clusters.GetAsync(ServerKind.Sampan)).Connect();
        await using var session = new EtcdSharedSession(connection);
        await using (await new EtcdLockProvider(connection, session)
            .AcquireLockAsync(shards == 1 ? name : $"{name}:0"))
        {
            await DrainAsync(program, stopping);
        }
    }

    [Fact]
    public async Task Jobs_start_from_the_registration_until_the_program_begins_to_stop()
    {
        var work = new Work();
        await using var program = await StartAsync(
            work,
            builder => builder.Services.AddQuartzHostedService().AddQuartz(quartz =>
            {
                quartz.ConfigureScheduler(scheduler => scheduler.InstanceName = Service);
                quartz.UseSampanStore();
                quartz.ScheduleJob<Job>(trigger => trigger.WithIdentity("job").StartNow());
            }));
        Assert.Equal(1, await work.Started.Task);

        using var connection = (await clusters.GetAsync(ServerKind.Sampan)).Connect();
        await using var nodes = new KeyRangeCache(connection, EtcdRange.Prefix($"/sampan/jobs/{Service}/nodes/"));
        var stopping = program.Application.StopAsync();
        while (!Assert.Single((await nodes.ReadNextAsync(default)).Keys.All).Value.Text.Contains("\"standby\":true"))
        {
            // The scheduler still starts jobs.
        }

        await DrainAsync(program, stopping);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_leader_service_starts_when_the_cluster_refuses_the_record_of_the_instance(ServerKind kind)
    {
        await using var cluster = await Cluster.StartAsync(kind);
        await TestUsers.AddAsync(cluster, "root");
        await TestUsers.AddAsync(
            cluster,
            Service,
            TestUsers.PermissionOf(Permission.Types.Type.Readwrite, "/sampan/locks/"),
            TestUsers.PermissionOf(Permission.Types.Type.Read, "/sampan/services/"),
            TestUsers.PermissionOf(Permission.Types.Type.Read, "/sampan/config/"));
        await cluster.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        var work = new Work();
        await using var program = await ServiceProgram.StartAsync(
            cluster.Addresses[0].ToString(),
            Service,
            builder => builder.Services.AddSingleton(work).AddLeaderService<Leader>("refused"),
            settings: [$"--SampanServices:UserName={Service}", "--SampanServices:Password=secret"]);
        Assert.Equal(0, await work.Started.Task);
        await program.Lines.WhenAsync(
            $"the cluster refuses the record of {Service} at {program.Address.Authority}, so callers do not find it: "
            + "etcdserver: permission denied");
        var health = program.Application.Services.GetRequiredService<HealthCheckService>();
        var registration = (await health.CheckHealthAsync()).Entries["sampan-registration"];
        Assert.Equal(HealthStatus.Degraded, registration.Status);
        Assert.Contains("no current record", registration.Description, StringComparison.Ordinal);
        Assert.Contains("permission denied", registration.Description, StringComparison.Ordinal);
    }

    // Starts a program whose health checks fail at first.
    private async Task<ServiceProgram> StartAsync(Work work, Action<WebApplicationBuilder> add)
    {
        var isHealthy = false;
        var program = await ServiceProgram.StartAsync(
            (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString(),
            Service,
            builder =>
            {
                builder.Services.AddSingleton(work).AddHealthChecks().AddCheck(
                    "database", () => isHealthy ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy());
                add(builder);
            },
            settings: $"--SampanServices:DrainTime={_drainTime}");
        await program.Lines.WhenAsync("ordered gets no requests here, because health checks fail: database");

        // A leader service that did not wait for the registration would have its lock by now.
        await using (await program.Application.Services.GetRequiredService<IDistributedLockProvider>()
            .AcquireLockAsync("other"))
        {
            Assert.False(work.Started.Task.IsCompleted);
        }

        isHealthy = true;
        await program.Time.ElapseAsync(_interval);
        return program;
    }

    // The program still serves requests, and ends after the drain time.
    private static async Task DrainAsync(ServiceProgram program, Task stopping)
    {
        using (var http = new HttpClient())
        {
            Assert.Equal($"{program.Address.Port}", await http.GetStringAsync(program.Address));
        }

        await program.Time.ElapseAsync(_drainTime);
        await stopping;
    }

    private sealed class Work
    {
        /// <summary>The number of registered instances when the work started.</summary>
        public TaskCompletionSource<int> Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Stopped { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task StartAsync(EtcdConnection connection, CancellationToken cancellation) => Started.TrySetResult(
            (await connection.ReadAsync(EtcdRange.Prefix($"/sampan/services/{Service}/"), cancellation)).All.Count);
    }

    private sealed class Leader(Work work, EtcdConnection connection) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await work.StartAsync(connection, stoppingToken);
            await using var registration = stoppingToken.Register(() => work.Stopped.TrySetResult());
            await work.Stopped.Task;
        }
    }

    private sealed class Job(Work work, EtcdConnection connection) : IJob
    {
        public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default) =>
            await work.StartAsync(connection, cancellationToken);
    }
}
