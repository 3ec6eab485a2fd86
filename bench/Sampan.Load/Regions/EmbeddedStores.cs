using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using Sampan.Io;
using Sampan.Load.Kit;
using Sampan.Placement;
using Sampan.TestSupport;

namespace Sampan.Load.Regions;

/// <summary>
/// Compares puts of three embedded stores in one process with those of three embedded nodes of Kahuna, alternately.
/// Kahuna needs another version of RocksDB, so it has a program of its own: <c>bench/kahuna/kahuna.cs</c>. Both
/// programs take a folder, the seconds and numbers of callers. For each number they print a line: puts a second, p50,
/// p99 and p99.9 in milliseconds, the CPU time of a put in microseconds, and the failed puts.
/// </summary>
internal static class EmbeddedStores
{
    private const int Keys = 100_000;
    private const int ValueBytes = 100;

    // The first number only lets the runtime optimize the code.
    private static readonly string[] _callers = ["256", "256", "64", "1024"];

    /// <summary>Returns the command that runs Sampan's stores.</summary>
    public static Command Command()
    {
        var arguments = new Argument<string[]>("arguments");
        var command = new Command("stores") { arguments };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => RunAsync(parsed.GetValue(arguments) ?? [], cancellation));
        return command;
    }

    /// <summary>Returns the ratios of the rates.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        for (var i = 0; i < run.Runs; i++)
        {
            await MeasureAsync(run, "Kahuna", "dotnet", ["run", "-c", "Release", "--file", FindKahuna(), "--"]);
            await MeasureAsync(run, "embedded", Environment.ProcessPath ?? string.Empty, ["regions", "stores"]);
        }

        return
        [
            .. _callers[2..].Select(callers => new Figure(
                $"embedded: put, {callers} callers, compared with Kahuna",
                run.Ratio($"embedded: put, {callers} callers", $"Kahuna: put, {callers} callers", one => one.Rate),
                2,
                "x")
            {
                IsMinimum = true,
            }),
            run.Failures("embedded"),
        ];
    }

    private static string FindKahuna([CallerFilePath] string source = "") =>
        Path.GetFullPath(Path.Combine(source, "../../../../bench/kahuna/kahuna.cs"));

    private static async Task MeasureAsync(RegionRun run, string name, string program, string[] arguments)
    {
        var folder = Directory.CreateTempSubdirectory("sampan-load-");
        var seconds = run.Duration.TotalSeconds.ToString(CultureInfo.InvariantCulture);
        using var process = Process.Start(
            new ProcessStartInfo(program, [.. arguments, folder.FullName, seconds, .. _callers])
            {
                RedirectStandardOutput = true,
                UseShellExecute = false,
            }) ?? throw new InvalidOperationException($"{program} did not start");
        try
        {
            var output = await process.StandardOutput.ReadToEndAsync(run.Cancellation);
            var lines = output.Split('\n');
            foreach (var callers in _callers[2..])
            {
                var line = Array.Find(lines, one => one.StartsWith($"{callers}:", StringComparison.Ordinal))
                    ?? throw new InvalidOperationException($"{name} has no result: {output}");
                double[] all = [.. line.Split(' ')[1..].Select(one => double.Parse(one, CultureInfo.InvariantCulture))];
                run.Add(
                    $"{name}: put, {callers} callers",
                    new Sample(all[0], all[1], all[2], all[3], all[4], LoadCpu: 0, (long)all[5]));
            }
        }
        finally
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None);
            folder.Delete(recursive: true);
        }
    }

    private static async Task RunAsync(string[] arguments, CancellationToken cancellation)
    {
        var time = new BootTimeProvider();
        var duration = TimeSpan.FromSeconds(double.Parse(arguments[1], CultureInfo.InvariantCulture));
        var ports = Ports.Take(RegionCluster.Members);
        var stores = await Task.WhenAll(ports.Select((_, store) => StartAsync(arguments[0], store, ports)));
        await stores[0].KeyValues().PutAsync("first", "put", cancellation);

        // The callers use the leader, as those of Kahuna do.
        var leader = stores.First(store =>
            store.Raft.TryGet(RegionNumber.ToGroup(RegionNumber.First), out var region) && region.Status.IsLeader);
        var keys = new KeySet(leader.KeyValues(), 'k', Keys, ValueBytes);
        foreach (var callers in arguments[2..])
        {
            var one = await Sample.MeasureAsync(
                time,
                () => 0,
                int.Parse(callers, CultureInfo.InvariantCulture),
                keys.PutAsync,
                Task.Delay(duration, time, cancellation));
            await Console.Out.WriteLineAsync(
                FormattableString.Invariant(
                $"{callers}: {one.Rate} {one.P50} {one.P99} {one.P999} {one.LoadCpu} {one.Failed}"),
                cancellation);
        }

        await Task.WhenAll(stores.Select(store => store.DisposeAsync().AsTask()));
    }

    // Like Kahuna with its default options, the store keeps all keys in one group.
    private static Task<SampanStore> StartAsync(string folder, int store, int[] ports)
    {
        var options = new SampanOptions { Store = (ulong)store + 1, DataPath = Path.Combine(folder, $"s{store}") };
        options.RequestTimeout = TimeSpan.FromSeconds(30);
        for (var i = 0; i < ports.Length; i++)
        {
            options.Stores.Add((ulong)i + 1, string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{ports[i]}"));
            options.Founders.Add((ulong)i + 1);
        }

        return SampanStore.StartAsync(options, groups => groups.AddKeyValues(
            keys => keys.Placement = new PlacementOptions { SplitRequests = long.MaxValue }));
    }
}
