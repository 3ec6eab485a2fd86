using System.Net;
using System.Net.Sockets;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport.Streams;

namespace Sampan.Transport.Tests;

/// <summary>Purpose: either store of a pair can open the connection, and a pair keeps one.</summary>
public sealed class BothDialTests : IDisposable
{
    private readonly List<PeerTransport> _running = [];

    /// <summary>The store with the larger ID knows the other one's address, which knows none.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void The_larger_ID_connects_too()
    {
        var (one, two) = (new TestHandler(1, 10), new TestHandler(2, 20));
        var first = Create(1, one);
        first.Start(one);
        Create(2, two, AddressOf(1, first)).Start(two);
        Assert.Equal("connected 2", one.Hear("connected"));
        Assert.Equal("connected 1", two.Hear("connected"));
    }

    /// <summary>
    /// No handshake is accepted before both stores have one of the other, so they cross each time. If each side kept
    /// another connection, both would be closed, again and again.
    /// </summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void Stores_that_connect_at_the_same_moment_keep_the_same_connection()
    {
        const int Rounds = 100;
        var (one, two) = (new TestHandler(1, 10), new TestHandler(2, 20));
        var (first, second) = (Create(1, one), Create(2, two));
        var crossing = new Crossing();
        one.OnAccepting = accept => crossing.Accept(1, accept);
        two.OnAccepting = accept => crossing.Accept(2, accept);
        one.OnOpened = connection => first.Send(new StoreId(2), Message(connection.Number));
        two.OnOpened = connection => second.Send(new StoreId(1), Message(connection.Number));
        first.SetPeers([AddressOf(2, second)]);
        second.SetPeers([AddressOf(1, first)]);
        first.Start(one);
        second.Start(two);
        for (var round = 0; round < Rounds; round++)
        {
            Settle(one, first, new StoreId(2));
            crossing.Begin();
            first.Disconnect(new StoreId(2), new BootId(20), "the next round");
        }

        // In each round, the first of the two connections can open and be replaced by the one that stays.
        Assert.InRange(one.Opening.Count, Rounds, Rounds * 2);
        Assert.InRange(two.Opening.Count, Rounds, Rounds * 2);
    }

    /// <summary>The other store has the larger ID, and has opened the second and the third connection.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void Of_crossing_connections_that_of_the_smaller_ID_stays_unless_it_was_lost()
    {
        var handler = new TestHandler(1, 10);
        var peer = new Peer(new StoreId(2), handler);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var own = Open(listener, isPreferred: true, before: 0);
        using var crossing = Open(listener, isPreferred: false, before: 0);
        using var later = Open(listener, isPreferred: false, before: 1);

        Assert.True(peer.Open(own, new BootId(20)));
        Assert.False(peer.Open(crossing, new BootId(20)));
        Assert.Same(own, peer.Current);
        Assert.Empty(handler.Inbox);

        // The other store knew the first connection and opened another one, so it has lost the first.
        Assert.True(peer.Open(later, new BootId(20)));
        Assert.Same(later, peer.Current);
        Assert.Single(handler.Inbox);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void An_address_that_changes_takes_effect_without_a_restart()
    {
        var (one, two, moved) = (new TestHandler(1, 10), new TestHandler(2, 20), new TestHandler(2, 21));
        var second = Create(2, two);
        second.Start(two);
        var first = Create(1, one, AddressOf(2, second));
        first.Start(one);
        one.Hear("connected 2");
        second.Dispose();
        one.Hear("lost 2");

        var elsewhere = Create(2, moved);
        elsewhere.Start(moved);
        first.SetPeers([AddressOf(2, elsewhere)]);

        one.Hear("connected 2");
        Assert.Equal("connected 1", moved.Hear("connected"));
        Assert.Throws<ArgumentException>(() => first.SetPeers([new PeerAddress(new StoreId(2), "host", 0)]));
    }

    /// <summary>
    /// Two stores that were recovered separately know each other only from their settings. One attempt tells both.
    /// </summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void A_store_is_contacted_once_although_the_settings_no_longer_name_it()
    {
        var (one, two) = (new TestHandler(1, 10), new TestHandler(2, 20));
        var second = Create(2, two);
        second.Start(two);
        var first = Create(1, one, AddressOf(2, second));
        first.SetPeers([]);
        first.Start(one);
        one.Hear("connected 2");
    }

    /// <summary>
    /// The reported address is the newest, but it may be wrong: then the one from the settings is tried.
    /// </summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void All_known_addresses_are_tried()
    {
        var (one, two) = (new TestHandler(1, 10), new TestHandler(2, 20));
        var second = Create(2, two);
        var first = Create(1, one, AddressOf(2, second));
        first.SetAddresses(new StoreId(2), [$"127.0.0.1:{ClosedPort()}", "not an address"]);
        first.Start(one);
        second.Start(two);
        one.Hear("connected 2");
        second.Dispose();
        one.Hear("lost 2");

        // The engine reports the address of a store that has moved.
        var moved = new TestHandler(2, 21);
        var elsewhere = Create(2, moved);
        elsewhere.Start(moved);
        first.SetAddresses(new StoreId(2), [$"127.0.0.1:{elsewhere.Endpoint.Port}"]);
        moved.Hear("connected 1");
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void A_store_can_stop_while_it_learns_addresses_and_connects()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        for (var round = 0; round < 50; round++)
        {
            var handler = new TestHandler(1, 10);
            var transport = Create(1, handler);
            using var begun = new ManualResetEventSlim();
            transport.Start(handler);
            var learning = new Thread(() =>
            {
                for (var store = 2UL; store < 10; store++)
                {
                    transport.SetAddresses(new StoreId(store), [$"{listener.LocalEndpoint}"]);
                    begun.Set();
                }
            });
            learning.Start();
            begun.Wait();

            var failure = Record.Exception(transport.Stop);

            learning.Join();
            Assert.Null(failure);
            while (listener.Pending())
            {
                listener.AcceptSocket().Dispose();
            }
        }
    }

    [Fact]
    public void An_advertised_address_must_be_one()
    {
        var failure = Assert.Throws<ArgumentException>(() => new PeerTransportOptions
        {
            Store = new StoreId(1),
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            Peers = [],
            AdvertisedAddress = "http://host:1",
        }.Validate());
        Assert.StartsWith("AdvertisedAddress is 'http://host:1'", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Stops everything that is running.</summary>
    public void Dispose() => _running.ForEach(transport => transport.Dispose());

    /// <summary>Holds accepted handshakes until both stores have one.</summary>
    private sealed class Crossing
    {
        // Guards the fields below.
        private readonly Lock _gate = new();
        private readonly List<Action> _waiting = [];
        private readonly HashSet<int> _stores = [];

        public void Begin()
        {
            lock (_gate)
            {
                _stores.Clear();
            }
        }

        public void Accept(int store, Action accept)
        {
            Action[] ready;
            lock (_gate)
            {
                _stores.Add(store);
                _waiting.Add(accept);
                if (_stores.Count < 2)
                {
                    return;
                }

                ready = [.. _waiting];
                _waiting.Clear();
            }

            Array.ForEach(ready, action => action());
        }
    }

    private static void Settle(TestHandler handler, PeerTransport transport, StoreId other)
    {
        while (true)
        {
            var (from, message) = handler.Next();
            if (message is not null && transport.IsConnected(other) && from == handler.Opening.Last())
            {
                return;
            }
        }
    }

    private static PeerStream Open(TcpListener listener, bool isPreferred, ulong before)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(listener.LocalEndpoint);
        return new PeerStream(socket, OptionsOf(1), TimeProvider.System)
        {
            IsPreferred = isPreferred,
            NumberBefore = before,
        };
    }

    private static int ClosedPort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return Assert.IsType<IPEndPoint>(listener.LocalEndpoint).Port;
    }

    private static PeerAddress AddressOf(ulong store, PeerTransport transport) =>
        new(new StoreId(store), "127.0.0.1", transport.Endpoint.Port);

    private static StoreMessage Message(ulong round) => StoreMessage.Of(new Message
    {
        Kind = MessageKind.Heartbeat,
        Group = new GroupId(3),
        From = new ReplicaId(1),
        To = new ReplicaId(2),
        Term = 1,
        Round = round,
    });

    private static PeerTransportOptions OptionsOf(ulong store, params PeerAddress[] peers) => new()
    {
        Store = new StoreId(store),
        Listen = new IPEndPoint(IPAddress.Loopback, 0),
        Peers = peers,
        RedialMin = TimeSpan.FromTicks(1),
        RedialMax = TimeSpan.FromMilliseconds(5),
    };

    private PeerTransport Create(ulong store, TestHandler handler, params PeerAddress[] peers)
    {
        var transport = new PeerTransport(OptionsOf(store, peers), TimeProvider.System, new Prng(store), handler);
        _running.Add(transport);
        return transport;
    }
}
