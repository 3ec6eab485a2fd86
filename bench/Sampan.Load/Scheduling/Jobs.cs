using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Quartz;
using Sampan.Io;
using Sampan.Load.Kit;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Load.Scheduling;

/// <summary>
/// Measures how many jobs three instances start in a second, with the store of Sampan and with Quartz's own store in
/// PostgreSQL, alternately.
/// </summary>
internal sealed class Jobs
{
    private const int Nodes = 3;
    private const int Triggers = 1_000;
    private const string Sampan = "Sampan";
    private const string Postgres = "PostgreSQL";

    // All triggers are always due, so the stores limit the instances.
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(10);

    // After this time, the runtime has optimized most methods.
    private static readonly TimeSpan _warmUp = TimeSpan.FromSeconds(20);

    private readonly BootTimeProvider _time = new();
    private readonly TimeSpan _duration;
    private readonly List<Result> _results = [];

    private Jobs(TimeSpan duration) => _duration = duration;

    /// <summary>Returns the command.</summary>
    public static Command Command(Option<int> runs, Option<int> seconds)
    {
        var only = new Option<string?>("--only") { Description = "Measures only this store: sampan or postgres." };
        var command = new Command(
            "jobs",
            "Measures how many jobs three instances start in a second: with the store of Sampan on three members, and\n"
            + "with Quartz's own store in PostgreSQL, alternately. Needs PostgreSQL (Debian: postgresql).")
        {
            runs, seconds, only,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var jobs = new Jobs(TimeSpan.FromSeconds(parsed.GetValue(seconds)));
            await jobs.RunAsync(parsed.GetValue(runs), parsed.GetValue(only), cancellation);
            await Console.Out.WriteLineAsync(jobs.Describe(), cancellation);
            return 0;
        });
        command.Add(NodeCommand.Create());
        return command;
    }

    /// <summary>Measures both stores, and returns how many times as many jobs that of Sampan starts.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureRatioAsync(CancellationToken cancellation)
    {
        const int runs = 3;
        var jobs = new Jobs(TimeSpan.FromSeconds(5));
        await jobs.RunAsync(runs, only: null, cancellation);
        var rates = jobs._results.ToLookup(result => result.Store, result => result.Rate, StringComparer.Ordinal);
        return
        [
            new Figure(
                "jobs: firings a second, beside Quartz's store in PostgreSQL",
                Median(rates[Sampan]) / Median(rates[Postgres]),
                Limit: 3,
                "x") { IsMinimum = true },
        ];
    }

    private async Task RunAsync(int runs, string? only, CancellationToken cancellation)
    {
        for (var run = 0; run < runs; run++)
        {
            if (only is not "postgres")
            {
                using var cluster = new ServerCluster(Programs.Sampan);
                await cluster.StartAsync(cancellation);
                await MeasureAsync(
                    Sampan,
                    [.. ServerCluster.Endpoints.Select(endpoint => endpoint.ToString())],
                    () => cluster.CpuSeconds,
                    cancellation);
            }

            if (only is not "sampan")
            {
                using var server = new PostgresServer(Ports.Take(1)[0], isDurable: true);
                await MeasureAsync(
                    Postgres,
                    [.. Enumerable.Repeat(server.ConnectionString, Nodes)],
                    () => ProcessTimes.SecondsOf(server.ProcessId),
                    cancellation);
            }
        }
    }

    private async Task MeasureAsync(
        string store, string[] addresses, Func<double> serverSeconds, CancellationToken cancellation)
    {
        await ScheduleAsync(addresses[0], cancellation);
        var nodes = addresses.Select(Start).ToList();
        try
        {
            await Task.Delay(_warmUp, _time, cancellation);
            var (begin, before, server, own) = (
                _time.GetTimestamp(), await CountAsync(nodes), serverSeconds(), CpuOf(nodes));
            await Task.Delay(_duration, _time, cancellation);
            var count = await CountAsync(nodes) - before;
            var result = new Result(
                store,
                count / _time.GetElapsedTime(begin).TotalSeconds,
                (serverSeconds() - server) * 1e6 / count,
                (CpuOf(nodes) - own) * 1e6 / count);
            _results.Add(result);
            await Console.Error.WriteLineAsync(result.ToString(), cancellation);
        }
        finally
        {
            foreach (var node in nodes)
            {
                node.Kill();
                await node.WaitForExitAsync(CancellationToken.None);
                node.Dispose();
            }
        }
    }

    private static async Task ScheduleAsync(string address, CancellationToken cancellation)
    {
        using var host = SchedulerHost.Create(address);
        var scheduler = await SchedulerHost.GetAsync(host, cancellation);
        var schedule = SimpleScheduleBuilder.Create().WithInterval(_interval).RepeatForever()
            .WithMisfireInstruction(SimpleTriggerMisfireInstruction.IgnoreMisfires);
        var jobs = Enumerable.Range(0, Triggers).ToDictionary(
            number => JobBuilder.Create<CountedJob>().WithIdentity(NameOf(number)).Build(),
            IReadOnlyCollection<ITrigger> (number) =>
                [TriggerBuilder.Create().WithIdentity(NameOf(number)).StartNow().WithSchedule(schedule).Build()]);
        await scheduler.ScheduleJobs(jobs, cancellationToken: cancellation);
        await scheduler.Shutdown(cancellationToken: cancellation);
    }

    private static string NameOf(int number) => string.Create(CultureInfo.InvariantCulture, $"job{number}");

    private static Process Start(string address) => Process.Start(new ProcessStartInfo(
        Environment.ProcessPath ?? throw new InvalidOperationException("the program has no path"),
        ["jobs", NodeCommand.Name, address])
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        UseShellExecute = false,
    }) ?? throw new InvalidOperationException("an instance did not start");

    private static async Task<long> CountAsync(List<Process> nodes)
    {
        var sum = 0L;
        foreach (var node in nodes)
        {
            await node.StandardInput.WriteLineAsync();
            await node.StandardInput.FlushAsync();
            sum += long.Parse(
                await node.StandardOutput.ReadLineAsync()
                    ?? throw new InvalidOperationException("an instance has ended"),
                CultureInfo.InvariantCulture);
        }

        return sum;
    }

    private static double CpuOf(List<Process> nodes)
    {
        nodes.ForEach(node => node.Refresh());
        return nodes.Sum(node => node.TotalProcessorTime.TotalSeconds);
    }

    private string Describe()
    {
        var lines = _results.GroupBy(result => result.Store, StringComparer.Ordinal).Select(runs => new Result(
            runs.Key,
            Median(runs.Select(run => run.Rate)),
            Median(runs.Select(run => run.ServerMicroseconds)),
            Median(runs.Select(run => run.NodeMicroseconds)))).ToList();
        var ratio = lines is [var sampan, var postgres]
            ? string.Create(CultureInfo.InvariantCulture, $"\n\nThe first one fires {sampan.Rate / postgres.Rate:F1}x.")
            : string.Empty;
        return $"""
            | store | firings/s | CPU µs of the servers | CPU µs of the instances |
            |---|--:|--:|--:|
            {string.Join('\n', lines)}{ratio}
            """;
    }

    private static double Median(IEnumerable<double> figures)
    {
        var sorted = figures.Order().ToArray();
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    /// <summary>The result of a run; processor time is that of one firing.</summary>
    private sealed record Result(string Store, double Rate, double ServerMicroseconds, double NodeMicroseconds)
    {
        public override string ToString() => string.Create(
            CultureInfo.InvariantCulture,
            $"| {Store} | {Rate:N0} | {ServerMicroseconds:N0} | {NodeMicroseconds:N0} |");
    }
}
