using System.Net;
using System.Net.Sockets;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport.Streams;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Tests;

/// <summary>Purpose: stores exchange messages with those of the last release, and with no older ones.</summary>
[Trait("Level", "Slow")]
public sealed class EarlierReleaseTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly TestHandler _handler = new(1, 10);
    private readonly PeerTransport _transport;

    /// <summary>Creates a store that knows another one's address.</summary>
    public EarlierReleaseTests()
    {
        _listener.Start();
        var port = Assert.IsType<IPEndPoint>(_listener.LocalEndpoint).Port;
        _transport = new PeerTransport(
            new PeerTransportOptions
            {
                Store = new StoreId(1),
                Listen = new IPEndPoint(IPAddress.Loopback, 0),
                Peers = [new PeerAddress(new StoreId(2), "127.0.0.1", port)],
                RedialMin = TimeSpan.FromTicks(1),
                RedialMax = TimeSpan.FromMilliseconds(5),
            },
            TimeProvider.System,
            new Prng(1),
            _handler);
    }

    /// <summary>Version 0.4 also supports older protocols, and names its highest one again when it accepts.</summary>
    [Fact]
    public void A_store_of_the_last_release_gets_messages()
    {
        _transport.Start(_handler);
        using var peer = new UnknownPeer(_listener.AcceptSocket());
        var hello = ReadHello(peer);
        Assert.Equal((11u, 11u), (hello.ProtocolMin, hello.Protocol));
        peer.Send(UnknownPeer.Hello(Facts(protocol: 11)));
        peer.Send(UnknownPeer.Frame(FrameKind.Accept, PriorityClasses.Control, [11, 0, 0, 0]));
        Assert.Equal(FrameKind.Accept, peer.ReadFrame().Kind);
        _handler.Hear("connected 2");

        var heartbeat = new StoreHeartbeat { Stamp = Instant.Zero, Echo = Instant.Zero, StoppedLeaders = 7 };
        _transport.Send(new StoreId(2), StoreMessage.Of(heartbeat));
        Assert.True(StoreMessageCodec.TryRead(peer.ReadFrame().Payload, kept: null, out var read));
        Assert.Equal(heartbeat, read.Heartbeat);
    }

    [Fact]
    public void A_new_member_that_asks_an_older_cluster_is_told_the_way()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(_listener.LocalEndpoint);
        using var peer = new UnknownPeer(_listener.AcceptSocket());
        peer.Send(UnknownPeer.Hello(Facts(protocol: 9)));

        var options = new PeerTransportOptions { Store = default, Listen = new(IPAddress.Loopback, 0), Peers = [] };
        using var stream = new PeerStream(socket, options, TimeProvider.System);
        Assert.Contains("version 9 of the peer protocol", stream.Ask(out var members), StringComparison.Ordinal);
        Assert.Null(members);
    }

    /// <summary>Stops the store.</summary>
    public void Dispose()
    {
        _transport.Dispose();
        _listener.Dispose();
    }

    private static Handshake Facts(uint protocol) =>
        new TestHandler(2, 20).Introduce(new StoreId(1)) with { Protocol = protocol, ProtocolMin = 4 };

    private static Handshake ReadHello(UnknownPeer peer)
    {
        var (kind, payload) = peer.ReadFrame();
        Assert.Equal(FrameKind.Hello, kind);
        Assert.True(HandshakeCodec.TryReadHello(new ByteReader(payload.AsMemory(8)), out var hello));
        return hello;
    }
}
