using System.Net;
using System.Net.Sockets;
using System.Text;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Tests;

/// <summary>Purpose: stores exchange messages with those that only know version 4 of the protocol.</summary>
[Trait("Level", "Slow")]
public sealed class EarlierReleaseTests : IDisposable
{
    private const int TermBytes = sizeof(ulong);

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

    /// <summary>Such a store refuses the hello of every other version.</summary>
    [Fact]
    public void After_its_refusal_it_gets_the_hello_and_the_messages_of_version_4()
    {
        _transport.Start(_handler);
        using (var first = new UnknownPeer(_listener.AcceptSocket()))
        {
            Assert.Equal(Handshake.NewestProtocol, ReadHello(first).Protocol);
            first.Send(UnknownPeer.Frame(
                FrameKind.Refuse,
                PriorityClasses.Control,
                Encoding.UTF8.GetBytes("store 1 speaks version 7 of the peer protocol, store 2 version 4: bring both "
                    + "to the same release")));
        }

        using var second = new UnknownPeer(_listener.AcceptSocket());
        Assert.Equal(Handshake.OldestProtocol, ReadHello(second).Protocol);
        Answer(second, accept: []);
        Assert.Equal("connected 2", _handler.Said.Take());

        var forwarded = new ForwardedProposal
        {
            Group = new GroupId(3),
            Replica = new ReplicaId(2),
            Origin = new Origin(new StoreId(1), new BootId(10), 1),
            Command = "command"u8.ToArray(),
        };
        // Version 4 has no such message.
        _transport.Send(new StoreId(2), Heartbeat());
        _transport.Send(new StoreId(2), StoreMessage.Of(forwarded));
        var whole = new ByteWriter();
        StoreMessageCodec.Write(whole, StoreMessage.Of(forwarded));
        var (kind, payload) = second.ReadFrame();
        Assert.Equal(FrameKind.Last, kind);
        Assert.Equal(whole.Written.Length - TermBytes, payload.Length);
        Assert.True(StoreMessageCodec.TryRead(payload, kept: null, out var read, Handshake.OldestProtocol));
        Assert.Equal("command"u8.ToArray(), read.Forward?.Command.ToArray());
    }

    /// <summary>One of them was of an earlier release when the other one connected last.</summary>
    [Fact]
    public void Two_later_stores_that_use_its_hello_exchange_later_messages()
    {
        _transport.Start(_handler);
        using var peer = new UnknownPeer(_transport.Endpoint);
        peer.Send(UnknownPeer.Hello(Facts()));
        Assert.Equal(Handshake.OldestProtocol, ReadHello(peer).Protocol);
        var (kind, highest) = peer.ReadFrame();
        Assert.Equal((FrameKind.Accept, Handshake.NewestProtocol), (kind, BitConverter.ToUInt32(highest)));
        peer.Send(UnknownPeer.Frame(FrameKind.Accept, PriorityClasses.Control, highest));
        _handler.Hear("connected 2");
        _transport.Send(new StoreId(2), Heartbeat());
        Assert.True(StoreMessageCodec.TryRead(peer.ReadFrame().Payload, kept: null, out var read));
        Assert.NotNull(read.Heartbeat);
    }

    /// <summary>Stops the store.</summary>
    public void Dispose()
    {
        _transport.Dispose();
        _listener.Dispose();
    }

    private static Handshake Facts() =>
        new TestHandler(2, 20).Introduce(new StoreId(1)) with { Protocol = Handshake.OldestProtocol };

    private static StoreMessage Heartbeat() => StoreMessage.Of(new StoreHeartbeat
    {
        Worker = 0,
        Workers = 1,
        Stamp = Instant.Zero,
        Echo = Instant.Zero,
        StoppedLeaders = 0,
    });

    private static void Answer(UnknownPeer peer, byte[] accept)
    {
        peer.Send(UnknownPeer.Hello(Facts()));
        peer.Send(UnknownPeer.Frame(FrameKind.Accept, PriorityClasses.Control, accept));
        Assert.Equal(FrameKind.Accept, peer.ReadFrame().Kind);
    }

    private static Handshake ReadHello(UnknownPeer peer)
    {
        var (kind, payload) = peer.ReadFrame();
        Assert.Equal(FrameKind.Hello, kind);
        Assert.True(HandshakeCodec.TryReadHello(new ByteReader(payload.AsMemory(8)), out var hello));
        return hello;
    }
}
