using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;
using Quartz;

namespace Sampan.ServiceFaults.Tests;

/// <summary>
/// An instance of the service <c>orders</c> that uses all packages for services. It prints what happens to it, and
/// requests a permit of its quota for each line of input. The arguments are the addresses of the cluster, the file
/// of its last configuration, and the TTL of its session.
/// </summary>
internal static class InstanceProgram
{
    public static async Task Main(string[] arguments)
    {
        var builder = WebApplication.CreateSlimBuilder(
        [
            .. arguments[0].Split(',').Select((address, i) => $"--SampanServices:Endpoints:{i}={address}"),
            $"--SampanServices:SessionTtl={arguments[2]}",
            $"--SampanServices:LastGoodFile={arguments[1]}",
            "--SampanServices:StartTimeout=00:00:02",
            "--Quotas:orders:PerSecond=1000",
        ]);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.AddSampanServices("orders");
        builder.Services.AddSampanQuotas(builder.Configuration.GetSection("Quotas"));
        builder.Services.AddLeaderService<Leader>("leader");
        builder.Services.AddHostedService<Follower>();
        builder.Services.AddQuartz(quartz =>
        {
            quartz.UseSampanStore();
            quartz.ScheduleJob<Tick>(trigger => trigger.WithIdentity("tick").WithCronSchedule("* * * * * ?"));
        });
        builder.Services.AddQuartzHostedService();
        await using var application = builder.Build();
        await application.StartAsync();

        var quota = application.Services.GetRequiredKeyedService<QuotaRateLimiter>("orders");
        while (await Console.In.ReadLineAsync() is not null)
        {
            using var lease = quota.AttemptAcquire();
            await PrintAsync("permit", lease.IsAcquired);
        }
    }

    private static Task PrintAsync(string kind, object value) =>
        Console.Out.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{kind} {value}"));

    /// <summary>Runs in one of the instances.</summary>
    private sealed class Leader(Leadership leadership) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await PrintAsync("leads", leadership.FencingToken);
            var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var stopping = stoppingToken.Register(stopped.SetResult);
            await stopped.Task;
            await PrintAsync("stops", leadership.FencingToken);
        }
    }

    /// <summary>Runs each second in one of the instances.</summary>
    private sealed class Tick : IJob
    {
        public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default) =>
            await PrintAsync("job", context.ScheduledFireTimeUtc!.Value.ToUnixTimeSeconds());
    }

    /// <summary>Prints each greeting, and how many instances the registry has.</summary>
    private sealed class Follower(IConfiguration configuration, ServiceEndpointResolver resolver) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await PrintAsync("greeting", configuration["Greeting"] ?? "none");
            using var greetings = ChangeToken.OnChange(
                configuration.GetReloadToken, () => _ = PrintAsync("greeting", configuration["Greeting"] ?? "none"));
            while (true)
            {
                var found = await FindAsync(stoppingToken);
                var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                using var registration = found.ChangeToken.RegisterChangeCallback(_ => changed.TrySetResult(), null);
                await PrintAsync("instances", found.Endpoints.Count(endpoint => endpoint.EndPoint is UriEndPoint));
                await changed.Task.WaitAsync(stoppingToken);
            }
        }

        // A program that starts without a quorum does not know the instances, however long this takes.
        private async Task<ServiceEndpointSource> FindAsync(CancellationToken stoppingToken)
        {
            while (true)
            {
                try
                {
                    return await resolver.GetEndpointsAsync("http://orders", stoppingToken);
                }
                catch (EtcdException)
                {
                    // It has waited for five seconds.
                }
            }
        }
    }
}
