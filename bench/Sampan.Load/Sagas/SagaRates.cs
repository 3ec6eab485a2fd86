using Sampan.Load.Kit;

namespace Sampan.Load.Sagas;

/// <summary>Measures empty sagas of two steps, and what they cost, beside DTM if it is installed.</summary>
internal static class SagaRates
{
    private const int Runs = 3;
    private const int CallerCount = 64;

    private static readonly TimeSpan _warmUp = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _duration = TimeSpan.FromSeconds(10);

    /// <summary>The medians of alternating runs.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(CancellationToken cancellation)
    {
        using var cluster = await SagaCluster.StartAsync(cancellation);
        using var dtm = await Dtm.StartAsync(cancellation);
        using var connection = new EtcdConnection(new EtcdClientOptions { Endpoints = [ServerCluster.EndpointOf(0)] });
        var (own, peer) = (new List<Result>(), new List<Result>());
        for (var run = 0; run <= Runs; run++)
        {
            // The first run warms up.
            var duration = run == 0 ? _warmUp : _duration;
            own.Add(await MeasureAsync(cluster, connection, duration, cancellation));
            if (dtm is not null)
            {
                var before = dtm.ProcessorTime;
                var calls = await Callers.RunAsync(CallerCount, duration, _ => dtm.RunAsync());
                peer.Add(new Result(calls, (dtm.ProcessorTime - before) / calls.Count, TimeSpan.Zero, 0));
            }

            await Console.Error.WriteLineAsync($"{own[^1]} {peer.LastOrDefault()}", cancellation);
        }

        var servers = Median(own, result => result.Servers.TotalMilliseconds);
        var figures = new List<Figure>
        {
            new("Sagas per second", Median(own, result => result.Calls.Rate), 0, string.Empty)
            {
                IsMinimum = true,
            },
            new("CPU time of the members for a saga", servers, 1, "ms"),
            new(
                "CPU time of the application for a saga",
                Median(own, result => result.Program.TotalMilliseconds), 1, "ms"),
            new("Writes for a saga", Median(own, result => result.Writes), 3.1, string.Empty),
        };
        if (dtm is not null)
        {
            var rate = Median(peer, result => result.Calls.Rate);
            figures.Add(new Figure(
                $"Sagas per second, as a multiple of DTM's {rate:N0}",
                Median(own, result => result.Calls.Rate) / rate, 5, "x")
            { IsMinimum = true });
            figures.Add(new Figure(
                "CPU time of the members, as a multiple of DTM's",
                servers / Median(peer, result => result.Servers.TotalMilliseconds), 1, "x"));
        }

        return figures;
    }

    private static async Task<Result> MeasureAsync(
        SagaCluster cluster, EtcdConnection connection, TimeSpan duration, CancellationToken cancellation)
    {
        var (servers, program) = (cluster.Members.CpuSeconds, cluster.Program.ProcessorTime);
        var before = await RevisionAsync(connection, cancellation);
        var calls = Callers.Parse(await SagaCluster.AskAsync(
            cluster.Program, SagaProgram.Run(services: 1, CallerCount, duration), cancellation));
        var writes = await RevisionAsync(connection, cancellation) - before;
        return new Result(
            calls,
            TimeSpan.FromSeconds(cluster.Members.CpuSeconds - servers) / calls.Count,
            (cluster.Program.ProcessorTime - program) / calls.Count,
            writes / (double)calls.Count);
    }

    private static async Task<long> RevisionAsync(EtcdConnection connection, CancellationToken cancellation) =>
        (await connection.ReadAsync(EtcdRange.Key("any"), cancellation)).Revision;

    private static double Median(List<Result> results, Func<Result, double> figure) =>
        results.Skip(1).Select(figure).Order().ElementAt(Runs / 2);

    private sealed record Result(Callers Calls, TimeSpan Servers, TimeSpan Program, double Writes);
}
