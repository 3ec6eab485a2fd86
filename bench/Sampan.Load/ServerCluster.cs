using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Cli;
using Sampan.Io;
using Sampan.Protocol.Etcd;

namespace Sampan.Load;

/// <summary>A cluster of Sampan or etcd, which take the same flags. Each member is a process on this machine.</summary>
/// <param name="program">The path of the binary.</param>
/// <param name="members">The number of members.</param>
/// <param name="offset">Shifts the ports, so that several clusters can run at the same time.</param>
internal sealed class ServerCluster(string program, int members = 3, int offset = 0) : IDisposable
{
    private const int PeerPorts = 100;

    /// <summary>The client endpoints of three members without an offset.</summary>
    public static IReadOnlyList<Uri> Endpoints => [.. Enumerable.Range(0, 3).Select(member => new Uri(UrlOf(member)))];

    /// <summary>The client endpoints of this cluster.</summary>
    public IReadOnlyList<Uri> Members { get; } =
        [.. Enumerable.Range(offset, members).Select(port => new Uri(UrlOf(port)))];

    /// <summary>The processes, by the numbers of their members.</summary>
    public ProcessGroup Processes { get; } = new();

    /// <summary>Changes how a member is started.</summary>
    public Action<int, ProcessStartInfo>? Configure { get; init; }

    /// <summary>The CPU time that all members have used.</summary>
    public double CpuSeconds => Processes.CpuSeconds;

    /// <summary>The memory of all members.</summary>
    public long MemoryBytes => Processes.Running.Sum(process => process.WorkingSet64);

    /// <summary>The URL of a port, which is counted from <see cref="Programs.FirstPort"/>.</summary>
    public static string UrlOf(int port) =>
        FormattableString.Invariant($"http://127.0.0.1:{Programs.FirstPort + port}");

    /// <summary>The endpoint for a client. Clients are spread over three members.</summary>
    public static string EndpointOf(int client) => UrlOf(client % 3);

    /// <summary>Starts or restarts all members, and waits until they answer.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        for (var member = 0; member < members; member++)
        {
            Start(member);
        }

        await Task.WhenAll(Enumerable.Range(0, members).Select(member => AwaitAnswerAsync(member, cancellation)));
    }

    /// <summary>Starts a member with the data that it has. If it runs, it is killed first.</summary>
    public void Start(int member, bool isJoining = false)
    {
        string[] peers = [.. Enumerable.Range(offset + PeerPorts, members).Select(UrlOf)];
        var start = new ProcessStartInfo(program,
        [
            .. string.Equals(program, Programs.Etcd, StringComparison.Ordinal) ? Array.Empty<string>() : ["server"],
            "--name", $"m{member}",
            "--data-dir", Path.Combine(Processes.DataPath, $"m{member}"),
            "--listen-client-urls", UrlOf(offset + member),
            "--advertise-client-urls", UrlOf(offset + member),
            "--listen-peer-urls", peers[member],
            "--initial-advertise-peer-urls", peers[member],
            "--initial-cluster", string.Join(',', peers.Select((peer, i) => $"m{i}={peer}")),
            "--initial-cluster-state", isJoining ? "existing" : "new",
            "--quota-backend-bytes", "8589934592",
        ]);
        Configure?.Invoke(member, start);
        Processes.Kill(member);
        Processes.Start(member, start);
    }

    /// <summary>Waits until a member answers a linearizable read. Fails if any member has exited.</summary>
    public async Task AwaitAnswerAsync(int member, CancellationToken cancellation)
    {
        using var channel = GrpcClient.Connect(Members[member], receiveBytesMax: 1 << 20);
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8("k") };
        while (true)
        {
            try
            {
                await channel.CallAsync<RangeRequest, RangeResponse>(request, new(cancellationToken: cancellation));
                return;
            }
            catch (RpcException)
            {
                Processes.RequireRunning();
                await Task.Delay(TimeSpan.FromMilliseconds(10), new BootTimeProvider(), cancellation);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Processes.Dispose();
}
