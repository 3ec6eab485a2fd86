using System.Globalization;
using Sampan.Load.Kit;
using Sampan.Load.Regions;

namespace Sampan.Load.Queues;

/// <summary>Measures the rate, the latency and the cost of messages, compared with RabbitMQ and Kafka.</summary>
internal sealed class QueueSpeed(RegionRun run, long warmUpBytes)
{
    private const string Own = "Sampan", Peer = "RabbitMQ", Kafka = "Kafka";

    private static readonly TimeSpan _startLimit = TimeSpan.FromMinutes(5), _javaWarmUp = TimeSpan.FromMinutes(2);

    // Latencies come first. After the stream, they would depend on how many gigabytes each system has just written.
    private static readonly Workload[] _compared = [Workload.Waiting, Workload.Paced, Workload.Stream];

    private readonly List<(string System, Workload Workload, TrafficResult Result)> _results = [];

    /// <summary>Measures the installed systems alternately, and prints a table of the medians.</summary>
    public async Task<IReadOnlyList<Figure>> MeasureAsync()
    {
        using var cluster = await RegionCluster.StartWithQueueAsync(run);
        using var rabbit = Programs.Find("rabbitmq-server") is { } program ? new RabbitBroker(program, run.Time) : null;
        using var kafka = Programs.Find(ApacheKafka.Program) is null ? null : new ProcessGroup();
        List<(string Name, IBroker Broker)> all =
            [(Own, new KafkaBroker(KafkaClients.Servers, cluster.ReadCpuSeconds))];
        if (rabbit is not null)
        {
            await rabbit.StartAsync(run.Cancellation).WaitAsync(_startLimit, run.Time);
            all.Add((Peer, rabbit));
        }

        if (kafka is not null)
        {
            all.Add((Kafka, await ApacheKafka.StartAsync(kafka, run).WaitAsync(_startLimit, run.Time)));
        }

        run.Note($"installed systems: {string.Join(", ", all.Select(one => one.Name))}");
        foreach (var workload in _compared)
        {
            await MeasureAsync(workload, all);
        }

        await MeasureAsync(Workload.Wide, all[..1]);
        await Console.Out.WriteLineAsync(Describe());
        return FindFigures(isCompared: rabbit is not null);
    }

    // Each system is idle while another one is measured.
    private async Task MeasureAsync(Workload workload, List<(string Name, IBroker Broker)> systems)
    {
        var open = new List<(string Name, Traffic Traffic, ITopic Topic)>();
        try
        {
            foreach (var (name, broker) in systems)
            {
                var traffic = new Traffic(workload, broker, run.Time);
                open.Add((name, traffic, await broker.OpenAsync(workload, traffic.Receive, run.Cancellation)));
                var missingBytes = workload == Workload.Stream && name is not Peer ? warmUpBytes : 0;
                var duration = name is Kafka && workload == _compared[0] ? _javaWarmUp : run.Duration;
                do
                {
                    var warmUp = await traffic.MeasureAsync(open[^1].Topic, duration, run.Cancellation);
                    missingBytes -= warmUp.Messages * Traffic.MessageBytes;
                }
                while (missingBytes > 0);
            }

            for (var turn = 0; turn < Math.Max(run.Runs, 1) * open.Count; turn++)
            {
                var (name, traffic, topic) = open[turn % open.Count];
                var result = await traffic.MeasureAsync(topic, run.Duration, run.Cancellation);
                _results.Add((name, workload, result));
                await Console.Error.WriteLineAsync(RowOf(workload, name, result));
            }
        }
        finally
        {
            await Task.WhenAll(open.Select(one => one.Topic.DisposeAsync().AsTask()));
        }
    }

    private Figure[] FindFigures(bool isCompared)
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
        "\n| Workload | System | Per second | p99, ms | CPU, µs | Bytes written per byte | Ratio |\n"
        + "|---|---|--:|--:|--:|--:|--:|\n"
        + string.Join('\n', _results.Select(one => (one.Workload, one.System)).Distinct()
            .GroupBy(one => one.Workload)
            .SelectMany(rows => rows)
            .Select(row => RowOf(row.Workload, row.System, Median(row.System, row.Workload))));

    private string RowOf(Workload workload, string system, TrafficResult result) => string.Create(
        CultureInfo.InvariantCulture,
        $"| {workload.Name} | {system} | {result.Rate:N0} | {result.P99:N1} | {result.CpuPerMegabyte:N0} "
        + $"| {result.WrittenPerByte:F1} | {OwnRate(workload, system) / result.Rate:F1} |");

    private double? OwnRate(Workload workload, string system) => system is Own ? null : Median(Own, workload).Rate;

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

        double Of(Func<TrafficResult, double> figure) => RegionRun.Median(runs.Select(figure));
    }
}
