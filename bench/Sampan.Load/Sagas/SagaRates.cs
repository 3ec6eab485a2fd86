using System.Diagnostics;
using System.Globalization;
using Sampan.Load.Kit;

namespace Sampan.Load.Sagas;

/// <summary>Measures empty sagas of two steps, and what they cost, beside the peers that are installed.</summary>
/// <remarks>The systems run one after the other, because some of them use the processor while they are idle.</remarks>
internal static class SagaRates
{
    private const int Runs = 3;
    private const int CallerCount = 64;

    // The directory of an earlier build of this program, and a copy of bench/saga-peers after `npm install`.
    private const string EarlierVariable = "LOAD_EARLIER", PeersVariable = "LOAD_SAGA_PEERS";

    private static readonly TimeSpan _warmUp = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan _duration = TimeSpan.FromSeconds(5);

    /// <summary>The medians of each system.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(CancellationToken cancellation)
    {
        var own = await MeasureBuildAsync(folder: null, cancellation);
        List<Figure> figures =
        [
            new("Sagas per second", own.Calls.Rate, 0, string.Empty) { IsMinimum = true },
            new("CPU time of the members for a saga", own.Members.TotalMilliseconds, 1, "ms"),
            new("CPU time of the application for a saga", own.Program.TotalMilliseconds, 1, "ms"),
        ];
        if (Environment.GetEnvironmentVariable(EarlierVariable) is { Length: > 0 } earlier)
        {
            Compare("the earlier build", (await MeasureBuildAsync(earlier, cancellation)).Calls, 1.5);
        }

        if (Environment.GetEnvironmentVariable(PeersVariable) is { Length: > 0 } peers)
        {
            Compare("Restate with three nodes", await MeasurePeerAsync($"{peers}/restate.js", 3, cancellation), 2);
            Compare("Restate with one node", await MeasurePeerAsync($"{peers}/restate.js", 1, cancellation), 2);
            Compare("Temporal with one node", await MeasurePeerAsync($"{peers}/temporal.js", 1, cancellation), 2);
        }

        if (await MeasureDtmAsync(cancellation) is { } dtm)
        {
            Compare("DTM", dtm, 5);
        }

        return figures;

        void Compare(string name, Callers peer, double goal) => figures.Add(new Figure(
            string.Create(CultureInfo.InvariantCulture, $"Ratio to {name}, which runs {peer.Rate:N0} per second"),
            own.Calls.Rate / peer.Rate,
            goal,
            string.Empty)
        { IsMinimum = true });
    }

    /// <summary>Runs sagas until their code is compiled and the caches are filled.</summary>
    public static Task WarmUpAsync(SagaCluster cluster, CancellationToken cancellation) =>
        AskAsync(cluster.Program, _warmUp, cancellation);

    /// <summary>Measures one run.</summary>
    public static async Task<Result> MeasureAsync(
        SagaCluster cluster, TimeSpan duration, CancellationToken cancellation)
    {
        var members = cluster.Members.CpuSeconds;
        var program = cluster.Program.ProcessorTime;
        var calls = await AskAsync(cluster.Program, duration, cancellation);
        var result = new Result(
            calls,
            TimeSpan.FromSeconds(cluster.Members.CpuSeconds - members) / calls.Count,
            (cluster.Program.ProcessorTime - program) / calls.Count);
        await Console.Error.WriteLineAsync($"{result}", cancellation);
        return result;
    }

    private static async Task<Result> MeasureBuildAsync(string? folder, CancellationToken cancellation)
    {
        using var cluster = await SagaCluster.StartAsync(folder, memoryBytes: null, offset: 0, cancellation);
        await WarmUpAsync(cluster, cancellation);
        List<Result> results = [];
        for (var run = 0; run < Runs; run++)
        {
            results.Add(await MeasureAsync(cluster, _duration, cancellation));
        }

        return results.OrderBy(result => result.Calls.Rate).ElementAt(Runs / 2);
    }

    private static async Task<Callers> MeasurePeerAsync(string script, int nodes, CancellationToken cancellation)
    {
        using var services = await SagaCluster.StartServicesAsync(cancellation);
        using var files = new ProcessGroup();
        using var peer = LoadProcess.Start(new ProcessStartInfo(
            "node", [script, files.DataPath, $"{Programs.FirstPort + 350}", StepServices.UrlOf(0, ""), $"{nodes}"]));
        await peer.ReadAsync(cancellation);
        return await FindMedianAsync(duration => AskAsync(peer, duration, cancellation));
    }

    private static async Task<Callers?> MeasureDtmAsync(CancellationToken cancellation)
    {
        using var dtm = await Dtm.StartAsync(cancellation);
        if (dtm is null)
        {
            return null;
        }

        using var services = await SagaCluster.StartServicesAsync(cancellation);
        return await FindMedianAsync(duration => Callers.RunAsync(CallerCount, duration, _ => dtm.RunAsync()));
    }

    private static async Task<Callers> FindMedianAsync(Func<TimeSpan, Task<Callers>> measure)
    {
        await measure(_warmUp);
        List<Callers> results = [];
        for (var run = 0; run < Runs; run++)
        {
            results.Add(await measure(_duration));
            await Console.Error.WriteLineAsync($"{results[^1]}");
        }

        return results.OrderBy(result => result.Rate).ElementAt(Runs / 2);
    }

    private static async Task<Callers> AskAsync(LoadProcess program, TimeSpan duration, CancellationToken stop) =>
        Callers.Parse(await SagaCluster.AskAsync(program, SagaProgram.Run(services: 1, CallerCount, duration), stop));

    /// <summary>One run, with the CPU time of the members and of the application for a saga.</summary>
    internal sealed record Result(Callers Calls, TimeSpan Members, TimeSpan Program);
}
