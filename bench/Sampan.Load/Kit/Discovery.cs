using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.ServiceDiscovery;
using Sampan.Cli.Bench;
using Sampan.Io;

namespace Sampan.Load.Kit;

/// <summary>
/// Measures how soon callers use a change of the registry: from the request that writes the record of an instance until
/// the addresses that an <c>HttpClient</c> of the caller uses contain the new one.
/// </summary>
internal sealed class Discovery
{
    private const int Instances = 10_000;
    private const int ChangesPerSecond = 100;

    // Records that a transaction writes at the start. A member of etcd accepts 128.
    private const int BatchSize = 100;

    // Callers that start at the same time. All at once would need longer than the first request waits.
    private const int StartingMax = 20;

    // Each change gives an instance another port, by which callers recognize it. The first one of all instances is 1.
    private const int PortsMax = 65_535;

    private static readonly TimeSpan _warmUp = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _duration = TimeSpan.FromSeconds(20);

    private readonly BootTimeProvider _time = new();
    private readonly int _services;
    private readonly int _callers;
    private readonly long[] _revisions = new long[Instances];
    private readonly long[] _begun = new long[PortsMax + 1];

    // Guards the latencies.
    private readonly Lock _gate = new();
    private readonly LatencyHistogram _latencies = new();
    private long _measuredFrom = long.MaxValue;

    private Discovery(int services, int callers) => (_services, _callers) = (services, callers);

    /// <summary>The time until callers use a change, for many services and for a large one.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(CancellationToken cancellation) =>
    [
        await new Discovery(services: 100, callers: 1_000).RunAsync(cancellation),
        await new Discovery(services: 1, callers: 10).RunAsync(cancellation),
    ];

    private async Task<Figure> RunAsync(CancellationToken cancellation)
    {
        using var cluster = new ServerCluster(Programs.Sampan);
        await cluster.StartAsync(cancellation);
        using var connection = new EtcdConnection(new EtcdClientOptions { Endpoints = [ServerCluster.EndpointOf(0)] });
        for (var first = 0; first < Instances; first += BatchSize)
        {
            await WriteAsync(connection, [.. Enumerable.Range(first, BatchSize)], port: 1, cancellation);
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var callers = new List<Task>();
        using var starting = new SemaphoreSlim(StartingMax);
        for (var caller = 0; caller < _callers; caller++)
        {
            await starting.WaitAsync(cancellation);
            callers.Add(FollowAsync(caller, starting, end.Token));
        }

        for (var caller = 0; caller < StartingMax; caller++)
        {
            await starting.WaitAsync(cancellation);
        }

        await ChangeAsync(connection, cancellation);
        await end.CancelAsync();
        await Task.WhenAll(callers);
        await Console.Error.WriteLineAsync(
            string.Create(
            CultureInfo.InvariantCulture,
            $"discovery, {_services} services: {_latencies.Count} changes seen, p50 {_latencies.Quantile(0.5):F1} ms"),
            cancellation);
        return new Figure(
            string.Create(
                CultureInfo.InvariantCulture,
                $"a change of the registry, until {_callers:N0} callers use it, p99 ({ChangesPerSecond} changes/s, "
                + $"{Instances:N0} instances, {_services} services)"),
            _latencies.Quantile(0.99), 200, "ms");
    }

    // Instances change in turn, but neighbors belong to different services.
    private async Task ChangeAsync(EtcdConnection connection, CancellationToken cancellation)
    {
        var started = _time.GetTimestamp();
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1) / ChangesPerSecond, _time);
        var writes = new List<Task>();
        for (var port = 2; _time.GetElapsedTime(started) < _warmUp + _duration; port++)
        {
            var now = _time.GetTimestamp();
            if (_time.GetElapsedTime(started) >= _warmUp && _measuredFrom == long.MaxValue)
            {
                lock (_gate)
                {
                    _measuredFrom = now;
                }
            }

            _begun[port] = now;
            writes.Add(WriteAsync(connection, [port], port, cancellation));
            await timer.WaitForNextTickAsync(cancellation);
        }

        await Task.WhenAll(writes);
        await Task.Delay(TimeSpan.FromSeconds(1), _time, cancellation);
    }

    private async Task WriteAsync(EtcdConnection connection, int[] instances, int port, CancellationToken cancellation)
    {
        var transaction = new EtcdTransaction();
        foreach (var instance in instances)
        {
            var host = $"10.0.{instance / 250}.{instance % 250}";
            transaction.Put(
                $"{connection.Root}/services/s{instance % _services}/{host}:80",
                $$$"""{"uris":{"http":"http://{{{host}}}:{{{port}}}"},"version":"1.4.2","state":"ready"}""",
                _revisions[instance]);
        }

        var result = await connection.WriteAsync(transaction, cancellation);
        Array.ForEach(instances, instance => _revisions[instance] = result.Revision);
    }

    private async Task FollowAsync(int caller, SemaphoreSlim starting, CancellationToken stop)
    {
        await using var services = new ServiceCollection().AddLogging()
            .AddSingleton<IConfiguration>(new ConfigurationBuilder().Build())
            .AddEtcdClient(ServerCluster.EndpointOf(caller)).AddSampanDiscovery().BuildServiceProvider();
        var resolver = services.GetRequiredService<ServiceEndpointResolver>();
        var url = string.Create(CultureInfo.InvariantCulture, $"http://s{caller % _services}");
        var seen = Array.Empty<int>();
        try
        {
            while (true)
            {
                var found = await FindAsync(resolver, url, stop);
                var ports = found.Endpoints.Select(endpoint => ((UriEndPoint)endpoint.EndPoint).Uri.Port).ToArray();
                if (seen.Length == 0)
                {
                    starting.Release();
                }
                else
                {
                    Add([.. ports.Where((port, index) => port != seen[index])]);
                }

                seen = ports;
                var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                using var registration = found.ChangeToken.RegisterChangeCallback(_ => changed.TrySetResult(), null);
                await changed.Task.WaitAsync(stop);
            }
        }
        catch (OperationCanceledException)
        {
            // The measurement has ended.
        }
    }

    private static async Task<ServiceEndpointSource> FindAsync(
        ServiceEndpointResolver resolver, string url, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                return await resolver.GetEndpointsAsync(url, stop);
            }
            catch (EtcdException)
            {
                // The cluster is busy, because many callers start.
            }
        }
    }

    private void Add(int[] ports)
    {
        var now = _time.GetTimestamp();
        lock (_gate)
        {
            foreach (var port in ports.Where(port => _begun[port] >= _measuredFrom))
            {
                _latencies.Add((long)_time.GetElapsedTime(_begun[port], now).TotalMicroseconds);
            }
        }
    }
}
