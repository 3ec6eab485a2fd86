using System.Globalization;
using Sampan.Load.Kit;
using Sampan.Load.Regions;

namespace Sampan.Load.Queues;

/// <summary>Measures the rate, the latency and the cost of messages, compared with RabbitMQ.</summary>
internal sealed class QueueSpeed(RegionRun run, long warmUpBytes)
{
    private const string Own = "Sampan", Peer = "RabbitMQ";

    private static readonly TimeSpan _startLimit = TimeSpan.FromMinutes(5);

    // Latencies come first. After the stream, they would depend on how many gigabytes each system has just written.
    private static readonly Workload[] _compared = [Workload.Waiting, Workload.Paced, Workload.Stream];

    private readonly List<(string System, Workload Workload, TrafficResult Result)> _results = [];

    /// <summary>Measures both systems alternately, and prints a table of the medians.</summary>
    public async Task<IReadOnlyList<Figure>> MeasureAsync()
    {
        var rabbit = Programs.Find("rabbitmq-server");
        if (rabbit is null)
        {
            run.Note($"rabbitmq-server is not in PATH, so only Sampan is measured");
        }

        for (var number = 0; number < Math.Max(run.Runs, 1); number++)
        {
            using (var cluster = await RegionCluster.StartWithQueueAsync(run))
            {
                await MeasureAsync(Own, new SampanBroker(cluster), [.. _compared, Workload.Wide]);
            }

            if (rabbit is not null)
            {
                using var peer = new RabbitBroker(rabbit, run.Time);
                await peer.StartAsync(run.Cancellation).WaitAsync(_startLimit, run.Time);
                await MeasureAsync(Peer, peer, _compared);
            }
        }

        await Console.Error.WriteLineAsync(Describe());
        return FindFigures(isCompared: rabbit is not null);
    }

    private async Task MeasureAsync(string system, IBroker broker, Workload[] workloads)
    {
        var missingBytes = system is Own ? warmUpBytes : 0;
        foreach (var workload in workloads)
        {
            var traffic = new Traffic(workload, broker, run.Time);
            var topic = await broker.OpenAsync(workload, traffic.Receive, run.Cancellation);
            await using (topic)
            {
                do
                {
                    var warmUp = await traffic.MeasureAsync(topic, run.Duration, run.Cancellation);
                    missingBytes -= warmUp.Messages * Traffic.MessageBytes;
                }
                while (missingBytes > 0 && workload.IsBatched);

                var result = await traffic.MeasureAsync(topic, run.Duration, run.Cancellation);
                _results.Add((system, workload, result));
                await Console.Error.WriteLineAsync(RowOf(workload, system, result));
            }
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
        "\n| workload | system | messages/s | p99 until the handler, ms | CPU ms per MB | bytes written per byte |\n"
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

        double Of(Func<TrafficResult, double> figure) => RegionRun.Median(runs.Select(figure));
    }
}
