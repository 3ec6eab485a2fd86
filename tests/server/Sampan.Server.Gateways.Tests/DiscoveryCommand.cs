using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Server.Gateways.Tests;

/// <summary>A running <c>sampan discovery</c>.</summary>
internal sealed class DiscoveryCommand : IDisposable
{
    private DiscoveryCommand(ChildProcess program, int[] ports) => (Program, DnsPort, HttpAddress, ConsulPort) =
        (program, ports[0], $"127.0.0.1:{ports[1]}", $"{ports[2]}");

    public ChildProcess Program { get; }

    public int DnsPort { get; }

    public string HttpAddress { get; }

    public string ConsulPort { get; }

    public static async Task<DiscoveryCommand> StartAsync(Cluster cluster)
    {
        var ports = Ports.Take(3);
        var program = new ChildProcess(
            TestedProgram.Path,
            "discovery",
            "--endpoints", cluster.Addresses[0].Authority,
            "--listen-dns-address", $"127.0.0.1:{ports[0]}",
            "--listen-http-address", $"127.0.0.1:{ports[1]}",
            "--listen-consul-address", $"127.0.0.1:{ports[2]}");
        await program.LineAsync("answers Prometheus at");
        return new DiscoveryCommand(program, ports);
    }

    public void Dispose() => Program.Dispose();
}
