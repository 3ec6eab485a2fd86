using System.CommandLine;
using System.Globalization;
using Medallion.Threading;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using Sampan.Cli.Bench;
using Sampan.Documents;
using Sampan.Io;
using Sampan.Load.Kit;

namespace Sampan.Load;

/// <summary>
/// Measures the packages for services on three members of Sampan and of etcd, alternately: how soon a change of the
/// configuration reaches all instances, and how soon a released lock has its next holder.
/// </summary>
internal sealed class Services
{
    private const string Document = "bench";
    private const string Name = "At";
    private const int Changes = 20;
    private const int HandOvers = 300;

    private readonly BootTimeProvider _time = new();
    private readonly int _runs;
    private readonly int _instances;

    private Services(int runs, int instances) => (_runs, _instances) = (runs, instances);

    /// <summary>Returns the command.</summary>
    public static Command Command(Option<int> runs)
    {
        var instances = new Option<int>("--instances")
        {
            Description = "Number of instances that use the configuration.",
            DefaultValueFactory = _ => 1000,
        };
        var command = new Command(
            "services",
            "Measures the packages for services on three members of Sampan and of etcd, alternately: changes of the\n"
            + "configuration, and locks that another process waits for.")
        {
            runs, instances,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var services = new Services(parsed.GetValue(runs), parsed.GetValue(instances));
            var text = await services.RunAsync(cancellation);
            await Console.Out.WriteLineAsync(text, cancellation);
            return 0;
        });
        return command;
    }

    /// <summary>Measures how soon a change of the configuration reaches all instances, on Sampan alone.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureChangesAsync(CancellationToken cancellation)
    {
        const int Programs = 1_000;
        using var cluster = new ServerCluster(Load.Programs.Sampan);
        await cluster.StartAsync(cancellation);
        var folder = Directory.CreateTempSubdirectory("sampan-load-");
        var latencies = await new Services(runs: 1, Programs).ChangeAsync(folder.FullName, cancellation);
        folder.Delete(recursive: true);
        await Console.Error.WriteLineAsync(
            string.Create(
            CultureInfo.InvariantCulture, $"configuration: p50 {latencies.Quantile(0.5):F0} ms"),
            cancellation);
        return
        [
            new Figure("a change of the configuration, until 1,000 instances use it, p99",
                latencies.Quantile(0.99), 1_000, "ms"),
        ];
    }

    private Task<string> RunAsync(CancellationToken cancellation) => AlternateRuns.MeasureAsync(
        _runs, started => MeasureAsync(started, cancellation), cancellation);

    private async Task MeasureAsync(AlternateRuns.StartedCluster started, CancellationToken cancellation)
    {
        var (cluster, isPeer, dataPath, results) = started;
        (string Name, Func<string, CancellationToken, Task<LatencyHistogram>> Run)[] workloads =
        [
            (string.Create(CultureInfo.InvariantCulture, $"change of the configuration, {_instances:N0} instances"),
                ChangeAsync),
            ("released lock, until its next holder has it", (_, ended) => HandOverAsync(ended)),
        ];
        foreach (var (name, run) in workloads)
        {
            var cpu = cluster.CpuSeconds;
            var begun = _time.GetTimestamp();
            var latencies = await run(dataPath, cancellation);
            var one = new Measurement
            {
                Workload = name,
                System = isPeer ? "etcd" : "Sampan",
                Rate = latencies.Count / _time.GetElapsedTime(begun).TotalSeconds,
                P50 = latencies.Quantile(0.5),
                P99 = latencies.Quantile(0.99),
                CpuMicroseconds = (cluster.CpuSeconds - cpu) * 1e6 / latencies.Count,
                Failed = 0,
            };
            results.Add(one);
            await Console.Error.WriteLineAsync(
                string.Create(
                CultureInfo.InvariantCulture,
                $"{(isPeer ? "etcd" : "sampan")} {name}: p50 {one.P50:F1} p99 {one.P99:F1} ms"),
                cancellation);
        }
    }

    // The time begins before the command reads the document, and ends when the program sees the new value.
    private async Task<LatencyHistogram> ChangeAsync(string dataPath, CancellationToken cancellation)
    {
        using var connection = new EtcdConnection(OptionsOf(client: 0));
        var publisher = new DocumentPublisher(connection, Document, "bench", _time);
        var reader = new DocumentReader(connection, Document);
        var programs = new IConfigurationRoot[_instances];
        var latencies = new LatencyHistogram();
        try
        {
            for (var instance = 0; instance < _instances; instance++)
            {
                programs[instance] = StartProgram(dataPath, instance);
            }

            // The first change is not measured, because the programs compile their code.
            for (var change = 0; change <= Changes; change++)
            {
                var begun = _time.GetTimestamp().ToString(CultureInfo.InvariantCulture);
                var seen = Task.WhenAll(programs.Select(program => SeeAsync(program, begun)));
                var release = await publisher.PublishAsync(
                    values => values[Name] = begun, rollout: null, note: null, cancellation);
                foreach (var took in await seen.WaitAsync(cancellation))
                {
                    if (change > 0)
                    {
                        latencies.Add((long)took.TotalMicroseconds);
                    }
                }

                // As the command does, this waits until all instances have written that they use the release.
                await reader.WaitForAsync(release!.Value, CancellationToken.None, cancellation);
            }
        }
        finally
        {
            Array.ForEach(programs, program => (program as IDisposable)?.Dispose());
        }

        return latencies;
    }

    private static IConfigurationRoot StartProgram(string dataPath, int instance) => new ConfigurationBuilder()
        .AddSampanConfiguration(EndpointOf(instance), [Document], options =>
        {
            options.Instance = $"instance{instance}";
            options.LastGoodFile = Path.Combine(dataPath, $"last-good-{instance}.json");
        })
        .Build();

    private async Task<TimeSpan> SeeAsync(IConfigurationRoot program, string value)
    {
        var begun = long.Parse(value, CultureInfo.InvariantCulture);
        var seen = new TaskCompletionSource<TimeSpan>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var changes = ChangeToken.OnChange(program.GetReloadToken, () =>
        {
            if (string.Equals(program[Name], value, StringComparison.Ordinal))
            {
                seen.TrySetResult(_time.GetElapsedTime(begun));
            }
        });
        return await seen.Task;
    }

    // Two processes take the lock in turns, each with its own session.
    private async Task<LatencyHistogram> HandOverAsync(CancellationToken cancellation)
    {
        const string Lock = "bench";
        using var one = new EtcdConnection(OptionsOf(client: 0));
        using var two = new EtcdConnection(OptionsOf(client: 1));
        var queue = EtcdRange.Prefix($"{one.Root}/locks/{Lock}/");
        var firstSession = new EtcdSharedSession(one);
        var secondSession = new EtcdSharedSession(two);
        await using var first = firstSession;
        await using var second = secondSession;
        EtcdLockProvider[] processes = [new(one, firstSession), new(two, secondSession)];
        var latencies = new LatencyHistogram();
        var handle = await processes[0].AcquireLockAsync(Lock, timeout: null, cancellation);
        for (var number = 1; number <= HandOvers; number++)
        {
            var next = processes[number % 2].AcquireLockAsync(Lock, timeout: null, cancellation);
            while ((await one.ReadAsync(queue, cancellation)).All.Count < 2)
            {
                // The other process has not created its key yet.
            }

            var begun = _time.GetTimestamp();
            await handle.DisposeAsync();
            handle = await next;
            latencies.Add((long)_time.GetElapsedTime(begun).TotalMicroseconds);
        }

        await handle.DisposeAsync();
        return latencies;
    }

    private static EtcdClientOptions OptionsOf(int client) => new() { Endpoints = [EndpointOf(client)] };

    private static string EndpointOf(int client) =>
        ServerCluster.Endpoints[client % ServerCluster.Endpoints.Count].ToString();
}
