using System.Globalization;
using System.Runtime.CompilerServices;
using Sampan.Cli.Bench;
using Sampan.Io;

namespace Sampan.Load;

/// <summary>
/// Measures one member with many keys (16 B + 64 B): its memory, puts, puts while all keys are written again, which
/// makes Sampan take snapshots, and a restart after <c>kill -9</c>.
/// </summary>
internal sealed class LargeState
{
    private const int KeyBytes = 16;
    private const int ValueBytes = 64;
    private const int Callers = 16;

    // Long enough for two hundred pauses.
    private static readonly TimeSpan _putsTime = TimeSpan.FromSeconds(30);

    private readonly BootTimeProvider _time = new();
    private readonly int _keys;

    /// <summary>Creates a measurement with this number of keys.</summary>
    public LargeState(int keys) => _keys = keys;

    /// <summary>Runs the measurement and returns the results of each program as soon as they exist.</summary>
    public async IAsyncEnumerable<string> RunAsync(
        string? only, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (var program in new[] { Programs.Sampan, Programs.Etcd }.OfType<string>())
        {
            var name = string.Equals(program, Programs.Sampan, StringComparison.Ordinal) ? "sampan" : "etcd";
            if (only is null || string.Equals(only, name, StringComparison.Ordinal))
            {
                yield return await MeasureAsync(name, program, cancellation);
            }
        }
    }

    private async Task<string> MeasureAsync(string name, string program, CancellationToken cancellation)
    {
        using var cluster = new ServerCluster(program, members: 1);
        await cluster.StartAsync(cancellation);
        await FillAsync(cancellation);
        var bytes = cluster.MemoryBytes / _keys;

        var usual = await MeasurePutsAsync(
            cluster, name is "sampan", stop => Task.Delay(_putsTime, _time, stop), cancellation);
        var whileFilling = await MeasurePutsAsync(cluster, name is "sampan", FillAsync, cancellation);

        var begun = _time.GetTimestamp();
        await cluster.StartAsync(cancellation);
        var restart = _time.GetElapsedTime(begun).TotalSeconds;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"""
            {name}, {_keys:N0} keys: {bytes} bytes of memory a key; restart {restart:F1} s
              puts: {usual}
              puts while all keys are written again: {whileFilling}
            """);
    }

    // Measures puts, and the pauses of garbage collection in the server, until another task ends.
    private async Task<string> MeasurePutsAsync(
        ServerCluster cluster,
        bool isSampan,
        Func<CancellationToken, Task> until,
        CancellationToken cancellation)
    {
        using var writing = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var load = new Cli.Bench.Load(Options(Callers, TimeSpan.FromDays(1)), _time);
        var folder = cluster.Processes.DataPath;
        using var recording = isSampan ? GcPauses.Record(cluster.Processes.Running[0].Id, folder) : null;
        var puts = load.RunAsync(progress: null, writing.Token);
        await until(cancellation);
        await writing.CancelAsync();
        var report = await puts;
        var pauses = recording is null
            ? await EtcdPausesAsync(cancellation)
            : Describe(await recording.EndAsync(cancellation));
        var latencies = report.Latencies;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{report.Rate:F0} a second, p50 {latencies.Quantile(0.5):F1}, p99 {latencies.Quantile(0.99):F0}, "
            + $"longest {latencies.Quantile(1):F0} ms, {report.Failed} failed; garbage collection: {pauses}");
    }

    private static string Describe(IReadOnlyList<double> pauses)
    {
        if (pauses.Count is 0)
        {
            return "no pause";
        }

        double Quantile(double part) => pauses[(int)Math.Min(pauses.Count * part, pauses.Count - 1)];
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{pauses.Count} pauses, p50 {Quantile(0.5):F1}, p99 {Quantile(0.99):F1}, longest {pauses[^1]:F1}, "
            + $"together {pauses.Sum():F0} ms");
    }

    // Go's runtime has no events; its metrics have quantiles of the last pauses, without the p99.
    private static async Task<string> EtcdPausesAsync(CancellationToken cancellation)
    {
        const string Name = "go_gc_duration_seconds";
        using var http = new HttpClient();
        var text = await http.GetStringAsync(new Uri(ServerCluster.Endpoints[0], "/metrics"), cancellation);
        return string.Join(", ", text.Split('\n').Where(line => line.StartsWith(Name, StringComparison.Ordinal)));
    }

    private LoadOptions Options(int clients, TimeSpan duration) => new()
    {
        Kind = LoadKind.Put,
        Endpoints = [ServerCluster.Endpoints[0]],
        Clients = clients,
        Connections = 8,
        Total = 0,
        Duration = duration,
        Keys = _keys,
        KeyBytes = KeyBytes,
        ValueBytes = ValueBytes,
        IsSerializable = false,
        IsFilled = true,
    };

    private async Task FillAsync(CancellationToken cancellation)
    {
        using var filling = new Cli.Bench.Load(Options(clients: 8, TimeSpan.FromSeconds(1)), _time);
        await filling.FillAsync(progress: null, cancellation);
    }
}
