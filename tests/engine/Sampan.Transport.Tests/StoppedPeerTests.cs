using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Transport.Tests;

/// <summary>
/// Purpose: after the loss of a connection, a store learns at once whether the other process has ended. A connection
/// that can be opened again is no evidence of this.
/// </summary>
[Trait("Level", "Slow")]
public sealed class StoppedPeerTests : IDisposable
{
    private readonly List<PeerTransport> _running = [];

    /// <summary>Each store has opened the connection in one of the two cases.</summary>
    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void A_store_that_refuses_connections_is_reported_once_for_each_lost_one(ulong stays, ulong ends)
    {
        var (staying, ending) = (new TestHandler(stays, 10), new TestHandler(ends, 20));
        // The delays are so long that only an immediate attempt can succeed within the test.
        var stopped = Start(ends, ending, TimeSpan.FromMinutes(10));
        var left = Start(stays, staying, TimeSpan.FromMinutes(10), AddressOf(ends, stopped));
        stopped.SetPeers([AddressOf(stays, left)]);
        var first = Next(staying.Opening);
        stopped.Dispose();
        Assert.Equal((first, null), staying.Next());
        Assert.Equal(first, Next(staying.Stopped));
        Assert.Empty(staying.Stopped);
    }

    [Fact]
    public void A_connection_that_can_be_opened_again_is_no_report()
    {
        var (one, two) = (new TestHandler(1, 10), new TestHandler(2, 20));
        var second = Start(2, two, TimeSpan.FromMilliseconds(5));
        // One of the addresses refuses connections.
        var first = Start(1, one, TimeSpan.FromMilliseconds(5), AddressOf(2, second));
        first.SetAddresses(new StoreId(2), [$"127.0.0.1:{ClosedPort()}"]);
        for (var round = 0; round < 20; round++)
        {
            Next(one.Opening);
            Next(two.Opening);
            second.Disconnect(new StoreId(1), new BootId(10), "the next round");
            Assert.Null(one.Next().Message);
        }

        Assert.Empty(one.Stopped);
        Assert.Empty(two.Stopped);
    }

    /// <summary>Stops everything that is running.</summary>
    public void Dispose() => _running.ForEach(transport => transport.Dispose());

    private static StoreConnection Next(BlockingCollection<StoreConnection> reports) =>
        reports.TryTake(out var next, TimeSpan.FromSeconds(30)) ? next : throw new TimeoutException("nothing came");

    private static int ClosedPort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return Assert.IsType<IPEndPoint>(listener.LocalEndpoint).Port;
    }

    private static PeerAddress AddressOf(ulong store, PeerTransport transport) =>
        new(new StoreId(store), "127.0.0.1", transport.Endpoint.Port);

    private PeerTransport Start(ulong store, TestHandler handler, TimeSpan redial, params PeerAddress[] peers)
    {
        var options = new PeerTransportOptions
        {
            Store = new StoreId(store),
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            Peers = peers,
            RedialMin = redial,
            RedialMax = redial,
        };
        var transport = new PeerTransport(options, TimeProvider.System, new Prng(store), handler);
        _running.Add(transport);
        transport.Start(handler);
        return transport;
    }
}
