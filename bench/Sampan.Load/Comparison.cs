using System.Globalization;
using Grpc.Core;
using Sampan.Cli;
using Sampan.Cli.Bench;
using Sampan.Io;
using Sampan.Protocol.Etcd;

namespace Sampan.Load;

/// <summary>
/// Measures the standard workloads with Sampan and etcd alternately, so that disturbances of the machine affect both.
/// </summary>
internal sealed class Comparison
{
    private const int ReceiveBytesMax = 1 << 20;
    private const int Keys = 100_000;
    private const int WarmingClients = 256;

    private static readonly TimeSpan _warming = TimeSpan.FromSeconds(5);

    private readonly BootTimeProvider _time = new();
    private readonly int _runs;
    private readonly TimeSpan _duration;
    private readonly int[] _clients;

    /// <summary>Creates a comparison with this number of runs.</summary>
    public Comparison(int runs, TimeSpan duration, int[] clients)
    {
        _runs = runs;
        _duration = duration;
        _clients = clients;
    }

    /// <summary>Runs the comparison and returns the table of results.</summary>
    public async Task<string> RunAsync(string? only, CancellationToken cancellation)
    {
        var sampan = Programs.Sampan;
        var etcd = Programs.Etcd;
        var results = new List<Measurement>();
        for (var run = 0; run < _runs; run++)
        {
            if (only is not "etcd")
            {
                results.AddRange(await MeasureAsync(false, sampan, run, cancellation));
            }

            if (etcd is not null && only is not "sampan")
            {
                results.AddRange(await MeasureAsync(true, etcd, run, cancellation));
            }
        }

        return ResultTable.Of(results);
    }

    private async Task<List<Measurement>> MeasureAsync(
        bool isEtcd, string program, int run, CancellationToken cancellation)
    {
        using var cluster = new ServerCluster(program);
        await cluster.StartAsync(cancellation);
        await FillAsync(cancellation);
        foreach (var kind in (LoadKind[])[LoadKind.Put, LoadKind.Get])
        {
            // A server in use has compiled its code long ago.
            using var warming = new Cli.Bench.Load(OptionsOf(kind, WarmingClients, _warming), _time);
            await warming.RunAsync(progress: null, cancellation);
        }

        var results = new List<Measurement>();
        foreach (var clients in _clients)
        {
            results.Add(await MeasureAsync(cluster, isEtcd, LoadKind.Put, clients, cancellation));
        }

        await ForgetWritesAsync(cancellation);
        foreach (var clients in _clients)
        {
            results.Add(await MeasureAsync(cluster, isEtcd, LoadKind.Get, clients, cancellation));
        }

        results.Add(await MeasureAsync(cluster, isEtcd, LoadKind.Page, 16, cancellation));
        foreach (var result in results)
        {
            await Console.Error.WriteLineAsync(
                string.Create(
                CultureInfo.InvariantCulture,
                $"run {run + 1} {(isEtcd ? "etcd" : "sampan")} {result.Workload}: {result.Rate:F0}/s "
                + $"p50 {result.P50:F2} "
                + $"p99 {result.P99:F1} cpu {result.CpuMicroseconds:F0} us"),
                cancellation);
        }

        return results;
    }

    private async Task<Measurement> MeasureAsync(
        ServerCluster cluster, bool isEtcd, LoadKind kind, int clients, CancellationToken cancellation)
    {
        using (var warming = new Cli.Bench.Load(OptionsOf(kind, clients, _duration / 4), _time))
        {
            await warming.RunAsync(progress: null, cancellation);
        }

        using var load = new Cli.Bench.Load(OptionsOf(kind, clients, _duration), _time);
        var before = cluster.CpuSeconds;
        var report = await load.RunAsync(progress: null, cancellation);
        var cpu = cluster.CpuSeconds - before;
        var name = kind switch
        {
            LoadKind.Put => "Put",
            LoadKind.Get => "Get",
            _ => "Page of 100 keys",
        };
        return new Measurement
        {
            Workload = $"{name}, {clients:N0} caller{(clients == 1 ? string.Empty : "s")}",
            System = isEtcd ? "etcd" : "Sampan",
            Rate = report.Rate,
            P50 = report.Latencies.Quantile(0.5),
            P99 = report.Latencies.Quantile(0.99),
            CpuMicroseconds = cpu * 1e6 / Math.Max(1, report.Succeeded),
            Failed = report.Failed,
        };
    }

    private async Task FillAsync(CancellationToken cancellation)
    {
        using var filling = new Cli.Bench.Load(OptionsOf(LoadKind.Put, 1, _duration), _time);
        await filling.FillAsync(progress: null, cancellation);
    }

    // For every read, etcd 3.4 copies all writes since the last commit without a key. Lease grants cause such commits,
    // so etcd is measured at its best. Sampan makes no such copies.
    private async Task ForgetWritesAsync(CancellationToken cancellation)
    {
        using var channel = GrpcClient.Connect(ServerCluster.Endpoints[0], ReceiveBytesMax);
        for (var i = 0; i < 3; i++)
        {
            try
            {
                await channel.CallAsync<LeaseGrantRequest, LeaseGrantResponse>(
                    new LeaseGrantRequest { TTL = 600 },
                    new CallOptions(cancellationToken: cancellation));
                await Task.Delay(TimeSpan.FromMilliseconds(200), _time, cancellation);
            }
            catch (RpcException)
            {
                return;
            }
        }
    }

    private static LoadOptions OptionsOf(LoadKind kind, int clients, TimeSpan duration) => new()
    {
        Kind = kind,
        Endpoints = ServerCluster.Endpoints,
        Clients = clients,
        Connections = 8,
        Total = 0,
        Duration = duration,
        Keys = Keys,
        KeyBytes = 16,
        ValueBytes = 256,
        IsSerializable = false,
        IsFilled = true,
    };
}
