using System.Globalization;
using Sampan.Io;
using Sampan.Load.Kit;

namespace Sampan.Load.Sagas;

/// <summary>Measures what many finished or waiting sagas cost.</summary>
internal static class StoredSagas
{
    private const int FewWaiting = 1000;
    private const double Mebibyte = 1 << 20;

    // A member fills its caches, which get a share of its memory. With little memory, the rest shows what it needs.
    private const long MemberBytes = 256 << 20;

    // Long enough to include the compactions that the sagas cause.
    private static readonly TimeSpan _duration = TimeSpan.FromMinutes(2);

    // Members return memory after ten seconds without requests, and regions finish their splits.
    private static readonly TimeSpan _rest = TimeSpan.FromSeconds(30);
    private static readonly BootTimeProvider _time = new();

    /// <summary>The number of sagas; null for the default of each measurement.</summary>
    public static int? Count { get; set; }

    /// <summary>Compares the rate of a cluster with many finished sagas with that of a new one.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureFinishedAsync(CancellationToken cancellation)
    {
        var count = Count ?? 5_000_000;
        SagaRates.Result full;
        using (var cluster = await SagaCluster.StartAsync(cancellation))
        {
            var original = SagaProgram.Run(services: 1, callers: 1, TimeSpan.FromSeconds(1));
            await SagaCluster.AskAsync(cluster.Program, original, cancellation);
            await SagaCopies.AddAsync("order-0", count, cancellation);
            await Task.Delay(_rest, _time, cancellation);
            full = await SagaRates.MeasureAsync(cluster, runs: 1, _duration, cancellation);
        }

        // The speed of a machine can change during the long time that the copies take.
        using var empty = await SagaCluster.StartAsync(cancellation);
        var fresh = await SagaRates.MeasureAsync(empty, runs: 1, _duration, cancellation);
        var finished = $"with {TextOf(count)} finished ones";
        return
        [
            new("Sagas per second in a new cluster", fresh.Calls.Rate, 0, string.Empty) { IsMinimum = true },
            new($"Sagas per second {finished}", full.Calls.Rate, 0.8 * fresh.Calls.Rate, string.Empty)
            {
                IsMinimum = true,
            },
            new("CPU time of the members for a saga in a new cluster", fresh.Members.TotalMilliseconds, 1, "ms"),
            new($"CPU time of the members for a saga {finished}", full.Members.TotalMilliseconds, 1, "ms"),
        ];
    }

    /// <summary>Compares the memory for few and many waiting sagas, and measures timeouts beside the many.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureWaitingAsync(CancellationToken cancellation)
    {
        var count = Count ?? 1_000_000;
        using var cluster = await SagaCluster.StartAsync(folder: null, MemberBytes, cancellation);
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

    private static string TextOf(int count) => count.ToString("N0", CultureInfo.InvariantCulture);

    private static async Task<(double Instance, double Member)> MeasureMemoryAsync(
        SagaCluster cluster, CancellationToken cancellation)
    {
        await Task.Delay(_rest, _time, cancellation);
        var member = cluster.Members.Processes.Running.Max(process => LoadProcess.PrivateBytesOf(process.Id));
        return (cluster.Program.PrivateBytes / Mebibyte, member / Mebibyte);
    }
}
