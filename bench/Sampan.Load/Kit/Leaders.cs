using System.CommandLine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.Io;

namespace Sampan.Load.Kit;

/// <summary>Measures how soon another instance continues a leader service.</summary>
internal static class Leaders
{
    private const int Kills = 5;
    private const int Stops = 20;

    // An instance is told to stop by this line.
    private const string Stop = "stop";

    private static readonly TimeSpan _ttl = TimeSpan.FromSeconds(5);
    private static readonly BootTimeProvider _time = new();

    /// <summary>The longest times after a kill and after an orderly stop.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(CancellationToken cancellation)
    {
        using var cluster = new ServerCluster(Programs.Sampan);
        await cluster.StartAsync(cancellation);
        var (killed, stopped) = (TimeSpan.Zero, TimeSpan.Zero);
        var leader = Start();
        await leader.ReadAsync(cancellation);
        var next = Start();
        try
        {
            for (var run = 0; run < Kills + Stops; run++)
            {
                // The other instance waits for the lock now.
                await WaitForQueueAsync(cancellation);
                var begun = _time.GetTimestamp();
                if (run < Kills)
                {
                    leader.Kill();
                }
                else
                {
                    await leader.WriteAsync(Stop);
                }

                await next.ReadAsync(cancellation);
                var took = _time.GetElapsedTime(begun);
                (killed, stopped) = run < Kills ? (Max(killed, took), stopped) : (killed, Max(stopped, took));
                leader.Dispose();
                (leader, next) = (next, Start());
            }
        }
        finally
        {
            leader.Dispose();
            next.Dispose();
        }

        return
        [
            new Figure($"next leader after a kill, longest of {Kills}, TTL 5 s", killed.TotalSeconds, 7, "s"),
            new Figure($"next leader after an orderly stop, longest of {Stops}", stopped.TotalMilliseconds, 100, "ms"),
        ];
    }

    /// <summary>One instance of the program.</summary>
    public static Command InstanceCommand()
    {
        var endpoint = new Argument<string>("endpoint");
        var command = new Command("leader", "An instance with a leader service.") { endpoint };
        command.Hidden = true;
        command.SetAction(async (parsed, cancellation) =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
            builder.Services.AddEtcdClient(
                parsed.GetValue(endpoint) ?? string.Empty, options => options.SessionTtl = _ttl)
                .AddLeaderService<Service>("bench");
            using var host = builder.Build();
            await host.StartAsync(cancellation);
            await Console.In.ReadLineAsync(cancellation);
            await host.StopAsync(cancellation);
            return 0;
        });
        return command;
    }

    private static LoadProcess Start() => LoadProcess.Start("kit", "leader", ServerCluster.EndpointOf(0));

    private static async Task WaitForQueueAsync(CancellationToken cancellation)
    {
        using var connection = new EtcdConnection(new EtcdClientOptions { Endpoints = [ServerCluster.EndpointOf(0)] });
        var cache = new KeyRangeCache(connection, EtcdRange.Prefix($"{connection.Root}/locks/bench/"));
        await using (cache)
        {
            while ((await cache.ReadNextAsync(cancellation)).Keys.All.Count < 2)
            {
                // The program starts.
            }
        }

        // It reads the queue after it has created its key.
        await Task.Delay(TimeSpan.FromMilliseconds(200), _time, cancellation);
    }

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private sealed class Service(Leadership leadership) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await Console.Out.WriteLineAsync($"{leadership.FencingToken}", stoppingToken);
            await Task.Delay(Timeout.InfiniteTimeSpan, _time, stoppingToken);
        }
    }
}
