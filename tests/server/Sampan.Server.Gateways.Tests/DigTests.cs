using System.Globalization;
using Sampan.TestClusters;
using Sampan.TestSupport.Processes;

namespace Sampan.Server.Gateways.Tests;

/// <summary>Purpose: <c>dig</c> finds the instances of a cluster, by UDP and TCP.</summary>
[Collection(ClusterTests.Name)]
public sealed class DigTests(SharedClusters clusters)
{
    private string _port = string.Empty;

    [Theory]
    [OnServer(ServerKind.Sampan, "dig")]
    [OnServer(ServerKind.Etcd, "dig")]
    public async Task The_instances_of_a_cluster_are_found(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        for (var i = 100; i < 200; i++)
        {
            await cluster.PutAsync(
                $"/sampan/services/dug/10.0.0.{i}:80", $$$"""{"uris":{"http":"http://10.0.0.{{{i}}}:80"}}""");
        }

        using var discovery = await DiscoveryCommand.StartAsync(cluster);
        _port = discovery.DnsPort.ToString(CultureInfo.InvariantCulture);
        string[] all = [.. Enumerable.Range(100, 100).Select(i => $"10.0.0.{i}")];

        // The answer is too long for a datagram, so dig repeats the query by TCP.
        Assert.Equal(all, await AskAsync("dug.service.sampan", "A", "+notcp"));
        Assert.Equal(all, await AskAsync("dug.service.sampan", "A", "+tcp"));
        Assert.Equal(100, (await AskAsync("_http._tcp.dug.service.sampan", "SRV", "+bufsize=8192", "+ignore")).Length);
        Assert.Contains("status: REFUSED", await DigAsync("example.org", "A"), StringComparison.Ordinal);
        var missing = await DigAsync("none.service.sampan", "A");
        Assert.Contains("status: NXDOMAIN", missing, StringComparison.Ordinal);
        Assert.DoesNotContain("malformed", missing, StringComparison.OrdinalIgnoreCase);
        discovery.Program.Signal("TERM");
        Assert.Equal(0, await discovery.Program.EndAsync());
    }

    private async Task<string[]> AskAsync(string name, string type, params string[] more)
    {
        // The program may still read the registry. It answers SERVFAIL until then, and dig asks again.
        string[] found = [];
        while (found.Length == 0)
        {
            var output = await DigAsync(name, type, ["+short", .. more]);
            found = output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        }

        return [.. found.Where(line => !line.StartsWith(';')).Order(StringComparer.Ordinal)];
    }

    private Task<string> DigAsync(string name, string type, params string[] more) =>
        ChildProcess.OutputOfAsync("dig", ["@127.0.0.1", "-p", _port, name, type, .. more]);
}
