using System.Net;
using System.Net.Sockets;
using Sampan.TestClusters;

namespace Sampan.Server.Tests;

/// <summary>Purpose: a member that exits during a handshake causes no error in the logs of the others.</summary>
[Trait("Level", "Slow")]
public sealed class InterruptedHandshakeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-handshake-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_closed_connection_is_no_refusal()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(2, _folder)[0]).StartAsync();
        using (var peer = new TcpClient())
        {
            await peer.ConnectAsync(IPAddress.Loopback, store.Server.Sockets!.Endpoint.Port);
        }

        var line = await store.Lines.WhenAsync("the other side closed the connection");
        Assert.Contains("did not complete", line, StringComparison.Ordinal);
    }
}
