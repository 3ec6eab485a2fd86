using System.Globalization;
using Sampan.Load.Kit;

namespace Sampan.Load.Sagas;

/// <summary>Measures what many finished or waiting sagas cost.</summary>
internal static class StoredSagas
{
    private const int FewWaiting = 1000;
    private const double Mebibyte = 1 << 20;

    // A member fills its caches, which get a share of its memory. With little memory, the rest shows what it needs.
    private const long MemberBytes = 256 << 20;

    // The clusters take turns, because the speed of a machine can change within minutes.
    private const int Turns = 5, SecondPorts = 20;

    private static readonly TimeSpan _turn = TimeSpan.FromSeconds(25), _restAfterTurn = TimeSpan.FromSeconds(1);

    // A split can begin a minute after the last write.
    private static readonly TimeSpan _restAfterCopies = TimeSpan.FromSeconds(75);

    // Members return memory after ten seconds without requests.
    private static readonly TimeSpan _rest = TimeSpan.FromSeconds(30);

    /// <summary>The number of sagas; null for the default of each measurement.</summary>
    public static int? Count { get; set; }

    /// <summary>Compares the rate of a cluster with many finished sagas with that of a new one.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureFinishedAsync(CancellationToken cancellation)
    {
        var count = Count ?? 5_000_000;
        using var full = await SagaCluster.StartAsync(cancellation);
        var original = SagaProgram.Run(services: 1, callers: 1, TimeSpan.FromSeconds(1));
        await SagaCluster.AskAsync(full.Program, original, cancellation);
        await SagaCopies.AddAsync("order-0", count, cancellation);
        await full.AwaitRestAsync(_restAfterCopies, cancellation);

        using var fresh = await SagaCluster.StartAsync(folder: null, memoryBytes: null, SecondPorts, cancellation);
        await SagaRates.WarmUpAsync(full, cancellation);
        await SagaRates.WarmUpAsync(fresh, cancellation);
        List<SagaRates.Result> many = [], few = [];
        await Console.Error.WriteLineAsync("measuring", cancellation);
        for (var turn = 0; turn < Turns; turn++)
        {
            many.Add(await MeasureTurnAsync(full, cancellation));
            few.Add(await MeasureTurnAsync(fresh, cancellation));
        }

        var finished = $"with {TextOf(count)} finished ones";
        return
        [
            new("Sagas per second in a new cluster", RateOf(few), 0, string.Empty) { IsMinimum = true },
            new($"Sagas per second {finished}", RateOf(many), 0.8 * RateOf(few), string.Empty) { IsMinimum = true },
            new("CPU time of the members for a saga in a new cluster", CostOf(few), 1, "ms"),
            new($"CPU time of the members for a saga {finished}", CostOf(many), 1, "ms"),
        ];
    }

    /// <summary>Compares the memory for few and many waiting sagas, and measures timeouts beside the many.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureWaitingAsync(CancellationToken cancellation)
    {
        var count = Count ?? 1_000_000;
        using var cluster = await SagaCluster.StartAsync(folder: null, MemberBytes, offset: 0, cancellation);
        await SagaCluster.AskAsync(cluster.Program, SagaProgram.Store(FewWaiting), cancellation);
        var few = await MeasureMemoryAsync(cluster, cancellation);
        await SagaCopies.AddAsync(WaitingSaga.Name, count - FewWaiting, cancellation);
        var many = await MeasureMemoryAsync(cluster, cancellation);
        await Console.Error.WriteLineAsync("measuring", cancellation);
        var lateness = await SagaCluster.AskAsync(cluster.Program, SagaProgram.TimeOut, cancellation);
        await Console.Error.WriteLineAsync("measured", cancellation);
        var late = (lateness ?? string.Empty).Split(' ')
            .Select(text => double.Parse(text, CultureInfo.InvariantCulture)).Order().ToArray();
        await cluster.Members.StartAsync(cancellation);
        var restarted = await MeasureMemoryAsync(cluster, cancellation);
        var (first, second) = (TextOf(FewWaiting), TextOf(count));
        return
        [
            new($"Memory of the instance, {first} sagas", few.Instance, 0, "MiB") { IsMinimum = true },
            new($"Memory of the instance, {second} sagas", many.Instance, few.Instance + 50, "MiB"),
            new($"Memory of the largest member, {first} sagas", few.Member, 0, "MiB") { IsMinimum = true },
            new($"Memory of the largest member, {second} sagas", many.Member, few.Member + 50, "MiB"),
            new("The same after a restart of the members", restarted.Member, few.Member + 50, "MiB"),
            new($"Lateness of {late.Length} timeouts, median", late[late.Length / 2], 1000, "ms"),
            new($"Lateness of {late.Length} timeouts, maximum", late[^1], 1000, "ms"),
        ];
    }

    // The rest keeps the compactions of one cluster out of the other's turn. Their CPU time counts.
    private static async Task<SagaRates.Result> MeasureTurnAsync(SagaCluster cluster, CancellationToken cancellation)
    {
        var before = cluster.Members.CpuSeconds;
        var result = await SagaRates.MeasureAsync(cluster, _turn, cancellation);
        await cluster.AwaitRestAsync(_restAfterTurn, cancellation);
        return result with { Members = TimeSpan.FromSeconds(cluster.Members.CpuSeconds - before) / result.Calls.Count };
    }

    // These are means, because a median could omit the turns with compactions.
    private static double RateOf(List<SagaRates.Result> turns) => turns.Average(turn => turn.Calls.Rate);

    private static double CostOf(List<SagaRates.Result> turns) => turns.Average(turn => turn.Members.TotalMilliseconds);

    private static string TextOf(int count) => count.ToString("N0", CultureInfo.InvariantCulture);

    private static async Task<(double Instance, double Member)> MeasureMemoryAsync(
        SagaCluster cluster, CancellationToken cancellation)
    {
        await cluster.AwaitRestAsync(_rest, cancellation);
        var member = cluster.Members.Processes.Running.Max(process => LoadProcess.PrivateBytesOf(process.Id));
        return (cluster.Program.PrivateBytes / Mebibyte, member / Mebibyte);
    }
}
