using System.Globalization;
using Sampan.Cli.Bench;
using Sampan.Io;

namespace Sampan.Load;

/// <summary>
/// Measures the memory of one member: with 100,000 keys (16 B + 256 B), after two more puts for each of them, and at
/// rest.
/// </summary>
internal static class MemoryUse
{
    private const int Keys = 100_000;
    private const int PutsOfKey = 2;

    // Sampan returns memory after 10 seconds without requests, and Go within some minutes.
    private static readonly TimeSpan _rest = TimeSpan.FromSeconds(150);

    /// <summary>Measures both programs and returns a table.</summary>
    public static async Task<string> RunAsync(CancellationToken cancellation)
    {
        var table = new List<string>
        {
            "| one member | 100,000 keys | 200,000 more puts | at rest | bytes of a put, at rest |",
            "|---|--:|--:|--:|--:|",
        };
        foreach (var program in new[] { Programs.Sampan, Programs.Etcd }.OfType<string>())
        {
            var isEtcd = !string.Equals(program, Programs.Sampan, StringComparison.Ordinal);
            table.Add(await MeasureAsync(program, isEtcd, cancellation));
        }

        return string.Join('\n', table);
    }

    private static async Task<string> MeasureAsync(string program, bool isEtcd, CancellationToken cancellation)
    {
        var time = new BootTimeProvider();
        using var cluster = new ServerCluster(program, members: 1);
        await cluster.StartAsync(cancellation);
        using var load = new Cli.Bench.Load(Options, time);
        await load.FillAsync(progress: null, cancellation);
        await Task.Delay(_rest, time, cancellation);
        var filled = cluster.MemoryBytes;
        await load.RunAsync(progress: null, cancellation);
        var written = cluster.MemoryBytes;
        await Task.Delay(_rest, time, cancellation);
        var rested = cluster.MemoryBytes;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"| {(isEtcd ? "etcd" : "Sampan")} | {filled >> 20} MB | {written >> 20} MB | {rested >> 20} MB "
            + $"| {(rested - filled) / (Keys * PutsOfKey)} |");
    }

    private static LoadOptions Options => new()
    {
        Kind = LoadKind.Put,
        Endpoints = [ServerCluster.Endpoints[0]],
        Clients = 64,
        Connections = 8,
        Total = Keys * PutsOfKey,
        Duration = TimeSpan.FromMinutes(10),
        Keys = Keys,
        KeyBytes = 16,
        ValueBytes = 256,
        IsSerializable = false,
        IsFilled = true,
    };
}
