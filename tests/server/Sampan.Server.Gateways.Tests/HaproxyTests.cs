using System.Net;
using Sampan.Services.Tests;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Server.Gateways.Tests;

/// <summary>Purpose: behind HAProxy, no request fails while all instances of a service are restarted.</summary>
[Collection(ClusterTests.Name)]
public sealed class HaproxyTests(SharedClusters clusters)
{
    private const int Instances = 3;

    // HAProxy takes turns, so an instance without a request among so many gets none.
    private const int Turns = 10 * Instances;

    // Only ends a load whose end does not come.
    private const int RequestsMax = 1_000_000;

    private static readonly TimeSpan _drainTime = TimeSpan.FromSeconds(20);

    private readonly Queue<ServiceProgram> _running = [];
    private int _requests;

    [Theory]
    [OnServer(ServerKind.Sampan, "haproxy")]
    [OnServer(ServerKind.Etcd, "haproxy")]
    public async Task Instances_restart_in_turn_without_a_failed_request(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var folder = Directory.CreateTempSubdirectory("sampan-haproxy-").FullName;
        using var discovery = await DiscoveryCommand.StartAsync(cluster);
        var address = $"127.0.0.1:{Ports.Take(1)[0]}";
        var file = Path.Combine(folder, "haproxy.cfg");
        await File.WriteAllTextAsync(file, await DiscoveryPage.ReadAsync(
            "haproxy", ("127.0.0.1:8600", $"127.0.0.1:{discovery.DnsPort}"), ("127.0.0.1:8080", address)));
        using var haproxy = new ChildProcess("haproxy", "-db", "-f", file);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{address}") };
        for (var i = 0; i < Instances; i++)
        {
            await StartAsync(cluster);
        }

        await UntilReadyAsync(http, haproxy);
        await LoadAsync(http, AreAllUsed);
        for (var i = 0; i < Instances; i++)
        {
            var old = _running.Dequeue();
            var stopping = old.Application.StopAsync();
            await LoadAsync(http, ports => !ports.Contains($"{old.Address.Port}"));
            var restarting = RestartAsync(old, stopping, cluster);
            await LoadAsync(http, ports => restarting.IsCompleted && AreAllUsed(ports));
            await restarting;
        }

        foreach (var program in _running)
        {
            await program.DisposeAsync();
        }

        Directory.Delete(folder, recursive: true);
    }

    private bool AreAllUsed(IReadOnlySet<string> ports) =>
        ports.SetEquals(_running.Select(program => $"{program.Address.Port}"));

    private async Task StartAsync(Cluster cluster) => _running.Enqueue(await ServiceProgram.StartAsync(
        cluster.Addresses[0].ToString(), "orders", settings: $"--SampanServices:DrainTime={_drainTime}"));

    private async Task RestartAsync(ServiceProgram old, Task stopping, Cluster cluster)
    {
        await old.Time.ElapseAsync(_drainTime);
        await stopping;
        await old.DisposeAsync();
        await StartAsync(cluster);
    }

    // HAProxy starts, and then has no server yet.
    private static async Task UntilReadyAsync(HttpClient http, ChildProcess haproxy)
    {
        var isReady = false;
        while (!isReady)
        {
            try
            {
                using var response = await haproxy.WhileRunningAsync(http.GetAsync("/"));
                isReady = response.StatusCode == HttpStatusCode.OK;
            }
            catch (HttpRequestException)
            {
                // It does not listen yet.
            }
        }
    }

    // Sends requests, all of which must succeed, until the ports that have answered the last ones are as expected.
    private async Task LoadAsync(HttpClient http, Func<IReadOnlySet<string>, bool> isEnd)
    {
        var last = new HashSet<string>();
        do
        {
            last.Clear();
            for (var i = 0; i < Turns; i += 2)
            {
                last.UnionWith(await Task.WhenAll(http.GetStringAsync("/"), http.GetStringAsync("/")));
                _requests += 2;
            }

            Assert.InRange(_requests, 1, RequestsMax);
        }
        while (!isEnd(last));
    }
}
