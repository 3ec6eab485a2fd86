using System.CommandLine;
using System.Globalization;
using Sampan.Io;
using Sampan.Load.Kit;

namespace Sampan.Load.Queues;

/// <summary>Measures the figures that are required of the message queue, compared with RabbitMQ.</summary>
internal sealed class QueueCommand(TimeSpan duration, long warmUpBytes)
{
    private const string Own = "Sampan", Peer = "RabbitMQ";

    private static readonly BootTimeProvider _time = new();
    private static readonly TimeSpan _startLimit = TimeSpan.FromMinutes(5);

    private readonly List<(string System, Workload Workload, TrafficResult Result)> _results = [];

    /// <summary>Returns the command.</summary>
    public static Command Command(Option<int> runs, Option<int> seconds)
    {
        var warmUp = new Option<int>("--warm-up-mib")
        {
            Description = "MiB of messages that Sampan gets before it is measured, so that its log is compacted.",
            DefaultValueFactory = _ => 1024,
        };
        var command = new Command(
            "queue",
            "Measures three members of Sampan and three nodes of RabbitMQ with quorum queues, alternately, with\n"
            + "messages of 1 KB. Needs `rabbitmq-server` and `epmd` in PATH; without them, only Sampan is measured.\n"
            + "Exit code 1 if a required figure is missed.")
        {
            runs, seconds, warmUp,
        };
        command.SetAction((parsed, cancellation) =>
            new QueueCommand(TimeSpan.FromSeconds(parsed.GetValue(seconds)), (long)parsed.GetValue(warmUp) << 20)
                .RunAsync(parsed.GetValue(runs), cancellation));
        return command;
    }

    private async Task<int> RunAsync(int runs, CancellationToken cancellation)
    {
        var rabbit = Programs.Find("rabbitmq-server");
        if (rabbit is null)
        {
            await Console.Error.WriteLineAsync("rabbitmq-server is not in PATH, so only Sampan is measured.")
                .ConfigureAwait(false);
        }

        Workload[] compared = [Workload.Stream, Workload.Waiting, Workload.Paced];
        for (var run = 0; run < Math.Max(runs, 1); run++)
        {
            using (var own = new SampanBroker(_time))
            {
                await MeasureAsync(Own, own, [.. compared, Workload.Wide], cancellation).ConfigureAwait(false);
            }

            if (rabbit is not null)
            {
                using var peer = new RabbitBroker(rabbit, _time);
                await MeasureAsync(Peer, peer, compared, cancellation).ConfigureAwait(false);
            }
        }

        var figures = FindFigures(isCompared: rabbit is not null);
        var exitCode = await Figures.MeasureAsync([("queue", _ => Task.FromResult(figures))], [], cancellation)
            .ConfigureAwait(false);
        await Console.Out.WriteLineAsync(Describe()).ConfigureAwait(false);
        return exitCode;
    }

    private async Task MeasureAsync(string system, IBroker broker, Workload[] workloads, CancellationToken cancellation)
    {
        using (var limit = new CancellationTokenSource(_startLimit, _time))
        using (var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation))
        {
            await broker.StartAsync(either.Token).ConfigureAwait(false);
        }

        var missingBytes = system is Own ? warmUpBytes : 0;
        foreach (var workload in workloads)
        {
            var traffic = new Traffic(workload, broker, _time);
            var topic = await broker.OpenAsync(workload, traffic.Receive, cancellation).ConfigureAwait(false);
            await using (topic.ConfigureAwait(false))
            {
                do
                {
                    var warmUp = await traffic.MeasureAsync(topic, duration, cancellation).ConfigureAwait(false);
                    missingBytes -= warmUp.Messages * Traffic.MessageBytes;
                }
                while (missingBytes > 0);

                var result = await traffic.MeasureAsync(topic, duration, cancellation).ConfigureAwait(false);
                _results.Add((system, workload, result));
                await Console.Error.WriteLineAsync($"{system}, {workload.Name}: {result}").ConfigureAwait(false);
            }
        }
    }

    private IReadOnlyList<Figure> FindFigures(bool isCompared)
    {
        var stream = Median(Own, Workload.Stream);
        Figure[] own =
        [
            new("rate with 1,000 partitions, as a multiple of that with 12",
                Median(Own, Workload.Wide).Rate / stream.Rate, 0.5, "x") { IsMinimum = true },
            new("bytes written for each byte of messages", stream.WrittenPerByte, 2.2, string.Empty),
        ];
        return !isCompared ? own :
        [
            new("rate, as a multiple of RabbitMQ's", Ratio(Workload.Stream, one => one.Rate), 4, "x")
            {
                IsMinimum = true,
            },
            new("CPU time, as a multiple of RabbitMQ's", Ratio(Workload.Stream, one => one.CpuPerMegabyte), 0.2, "x"),
            .. own,
            new("rate of 64 callers, as a multiple of RabbitMQ's", Ratio(Workload.Waiting, one => one.Rate), 1, "x")
            {
                IsMinimum = true,
            },
            new("p99 until the handler, as a multiple of RabbitMQ's", Ratio(Workload.Paced, one => one.P99), 1, "x"),
        ];
    }

    private string Describe() =>
        "\n| workload | system | messages/s | p99 until the handler, ms | CPU ms for a MB | bytes written for a byte |\n"
        + "|---|---|--:|--:|--:|--:|\n"
        + string.Join('\n', _results.Select(one => (one.Workload, one.System)).Distinct()
            .GroupBy(one => one.Workload)
            .SelectMany(rows => rows)
            .Select(row => RowOf(row.Workload, row.System, Median(row.System, row.Workload))));

    private static string RowOf(Workload workload, string system, TrafficResult result) => string.Create(
        CultureInfo.InvariantCulture,
        $"| {workload.Name} | {system} | {result.Rate:N0} | {result.P99:N1} | {result.CpuPerMegabyte:N0} "
        + $"| {result.WrittenPerByte:F2} |");

    private double Ratio(Workload workload, Func<TrafficResult, double> figure) =>
        figure(Median(Own, workload)) / figure(Median(Peer, workload));

    private TrafficResult Median(string system, Workload workload)
    {
        var runs = _results
            .Where(one => one.Workload == workload && string.Equals(one.System, system, StringComparison.Ordinal))
            .Select(one => one.Result).ToArray();
        return new TrafficResult(
            (long)Of(one => one.Messages),
            Of(one => one.Rate),
            Of(one => one.P99),
            Of(one => one.CpuPerMegabyte),
            Of(one => one.WrittenPerByte));

        double Of(Func<TrafficResult, double> figure)
        {
            var sorted = runs.Select(figure).Order().ToArray();
            return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
        }
    }
}
