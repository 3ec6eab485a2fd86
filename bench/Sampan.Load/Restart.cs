using System.Globalization;
using Sampan.Cli.Bench;
using Sampan.Io;

namespace Sampan.Load;

/// <summary>
/// Measures the time from the restart of a killed member with a million keys (16 B + 64 B) to its first linearizable
/// read.
/// </summary>
internal sealed class Restart
{
    private const int Keys = 1_000_000;
    private const int KeyBytes = 16;
    private const int ValueBytes = 64;

    private readonly BootTimeProvider _time = new();
    private readonly int _runs;

    /// <summary>Creates a measurement with this number of restarts.</summary>
    public Restart(int runs) => _runs = runs;

    /// <summary>Runs the measurement and returns the results.</summary>
    public async Task<string> RunAsync(CancellationToken cancellation)
    {
        var lines = new List<string>();
        foreach (var program in new[] { Programs.Sampan, Programs.Etcd }.OfType<string>())
        {
            var isEtcd = !string.Equals(program, Programs.Sampan, StringComparison.Ordinal);
            using var cluster = new ServerCluster(program, members: 1);
            await cluster.StartAsync(cancellation);
            using (var filling = new Cli.Bench.Load(Options, _time))
            {
                await filling.FillAsync(progress: null, cancellation);
            }

            var seconds = new List<double>();
            for (var run = 0; run < _runs; run++)
            {
                var begun = _time.GetTimestamp();
                await cluster.StartAsync(cancellation);
                seconds.Add(_time.GetElapsedTime(begun).TotalSeconds);
            }

            seconds.Sort();
            lines.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"{(isEtcd ? "etcd" : "Sampan")}: {seconds[seconds.Count / 2]:F2} s from start to the first "
                + $"linearizable "
                + $"read of one member with {Keys:N0} keys (median of {_runs}; {seconds[0]:F2} to {seconds[^1]:F2})"));
        }

        return string.Join(Environment.NewLine, lines);
    }

    private static LoadOptions Options => new()
    {
        Kind = LoadKind.Put,
        Endpoints = [ServerCluster.Endpoints[0]],
        Clients = 8,
        Connections = 8,
        Total = 1,
        Duration = TimeSpan.Zero,
        Keys = Keys,
        KeyBytes = KeyBytes,
        ValueBytes = ValueBytes,
        IsSerializable = false,
    };
}
