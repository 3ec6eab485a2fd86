using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Sampan.Services.Tests;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Server.Gateways.Tests;

/// <summary>Purpose: Prometheus finds the instances, and follows them.</summary>
[Collection(ClusterTests.Name)]
public sealed class PrometheusTests(SharedClusters clusters)
{
    [Theory]
    [OnServer(ServerKind.Sampan, "prometheus")]
    [OnServer(ServerKind.Etcd, "prometheus")]
    public async Task Targets_follow_the_registry(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var folder = Directory.CreateTempSubdirectory("sampan-prometheus-").FullName;
        using var discovery = await DiscoveryCommand.StartAsync(cluster);
        var address = $"127.0.0.1:{Ports.Take(1)[0]}";
        var file = Path.Combine(folder, "prometheus.yml");
        var example = await DiscoveryPage.ReadAsync(
            "yaml", ("127.0.0.1:8601", discovery.HttpAddress), ("refresh_interval: 10s", "refresh_interval: 1s"));
        await File.WriteAllTextAsync(file, $"global:\n  scrape_interval: 1s\n{example}");
        using (var prometheus = new ChildProcess(
            "prometheus", $"--config.file={file}", $"--storage.tsdb.path={folder}/data",
            $"--web.listen-address={address}"))
        {
            await using (var first = await StartAsync(cluster, prometheus))
            {
                await first.Application.StopAsync();
            }

            await using var next = await StartAsync(cluster, prometheus);
            using var http = new HttpClient();
            using var answer = JsonDocument.Parse(
                await http.GetStringAsync($"http://{address}/api/v1/targets?state=active"));
            var targets = answer.RootElement.GetProperty("data").GetProperty("activeTargets").EnumerateArray()
                .Select(Describe).Where(target => target.Contains("job=billing", StringComparison.Ordinal));
            Assert.StartsWith(
                $"{next.Address}metrics instance={next.Address.Authority} job=billing version=",
                Assert.Single(targets),
                StringComparison.Ordinal);
        }

        Directory.Delete(folder, recursive: true);
    }

    // Starts an instance, and waits until Prometheus reads its metrics.
    private static async Task<ServiceProgram> StartAsync(Cluster cluster, ChildProcess prometheus)
    {
        var isRead = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var program = await ServiceProgram.StartAsync(
            cluster.Addresses[0].ToString(),
            "billing",
            before: null,
            http =>
            {
                isRead.TrySetResult();
                return http.Response.WriteAsync("bills 1\n");
            },
            "--SampanServices:Zone=b",
            "--SampanServices:DrainTime=00:00:00");
        await prometheus.WhileRunningAsync(isRead.Task);
        return program;
    }

    private static string Describe(JsonElement target) =>
        $"{target.GetProperty("scrapeUrl")} " + string.Join(' ', target.GetProperty("labels").EnumerateObject()
            .OrderBy(label => label.Name, StringComparer.Ordinal).Select(label => $"{label.Name}={label.Value}"));
}
