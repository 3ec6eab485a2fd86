using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Transport.Tests;

/// <summary>
/// Tests two stores on the loopback interface. Every wait is for an event; its limit only ends a failing test.
/// </summary>
[Trait("Level", "Slow")]
public sealed class PeerTransportTests : IDisposable
{
    private readonly List<PeerTransport> _running = [];

    [Fact]
    public void Messages_arrive_in_order_and_answers_find_their_way_back()
    {
        var two = new TestHandler(2, 20);
        var one = new TestHandler(1, 10);
        var second = Start(2, two);
        var first = Start(1, one, second);
        one.Hear("connected 2");
        two.Hear("connected 1");
        for (var i = 0UL; i < 1_000; i++)
        {
            first.Send(new StoreId(2), Heartbeat(i));
            second.Send(new StoreId(1), Heartbeat(i));
        }

        for (var i = 0UL; i < 1_000; i++)
        {
            Assert.Equal(i, two.Next().Message?.Raft?.Round);
            Assert.Equal(i, one.Next().Message?.Raft?.Round);
        }
    }

    [Fact]
    public void Peers_reach_a_store_at_each_of_its_addresses()
    {
        var two = new TestHandler(2, 20);
        var any = new IPEndPoint(IPAddress.Loopback, 0);
        var second = StartAt(2, two, any, [], any);
        var from = 10UL;
        foreach (var port in second.Ports)
        {
            from++;
            StartBeside(from, new TestHandler(from, from), [new PeerAddress(new(2), "127.0.0.1", port)]);
            two.Hear($"connected {from}");
        }
    }

    [Fact]
    public void A_message_larger_than_a_frame_arrives_whole()
    {
        var two = new TestHandler(2, 20);
        var one = new TestHandler(1, 10);
        var first = Start(1, one, Start(2, two));
        one.Hear("connected 2");
        var payload = new byte[3_000_000];
        new Prng(1).Fill(payload);
        first.Send(new StoreId(2), Append(payload));
        first.Send(new StoreId(2), Append([7]));
        Assert.Equal(payload, two.Next().Message?.Raft?.Entries[0].Payload.ToArray());
        Assert.Equal([7], two.Next().Message?.Raft?.Entries[0].Payload.ToArray());
    }

    /// <summary>I-50: the heartbeats of a thousand other groups arrive between the entries of a quiet one.</summary>
    [Fact]
    public void Entries_that_are_kept_keep_nothing_else_in_memory()
    {
        var two = new TestHandler(2, 20);
        var one = new TestHandler(1, 10);
        var first = Start(1, one, Start(2, two));
        one.Hear("connected 2");
        var chunks = new HashSet<byte[]>();
        for (var i = 0; i < 100; i++)
        {
            first.Send(new StoreId(2), Append([1, 2, 3]));
            for (var j = 0UL; j < 100; j++)
            {
                first.Send(new StoreId(2), Heartbeat(j));
            }
        }

        for (var i = 0; i < 100 * 101; i++)
        {
            foreach (var entry in two.Next().Message?.Raft?.Entries ?? [])
            {
                Assert.True(MemoryMarshal.TryGetArray(entry.Payload, out var slice));
                chunks.Add(slice.Array ?? []);
            }
        }

        Assert.InRange(chunks.Count, 1, 2);
    }

    [Fact]
    public void A_store_that_comes_back_is_dialed_again_and_the_loss_is_told_once()
    {
        var two = new TestHandler(2, 20);
        var one = new TestHandler(1, 10);
        var second = Start(2, two);
        var endpoint = second.Endpoint;
        var first = Start(1, one, second);
        one.Hear("connected 2");
        second.Dispose();
        Assert.Null(one.Next().Message);
        var again = new TestHandler(2, 21);
        Start(2, again, endpoint);
        one.Hear("connected 2");
        again.Hear("connected 1");
        first.Send(new StoreId(2), Heartbeat(5));
        Assert.Equal(5UL, again.Next().Message?.Raft?.Round);
        Assert.Empty(one.Inbox);
    }

    /// <summary>A host that accepts connections but never sends anything.</summary>
    [Fact]
    public void A_peer_that_never_answers_holds_up_no_other_R21_R51()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var port = Assert.IsType<IPEndPoint>(silent.LocalEndpoint).Port;
        var two = new TestHandler(2, 20);
        var one = new TestHandler(1, 10);
        var second = Start(2, two);
        var first = StartBeside(1, one, [
            new PeerAddress(new StoreId(3), "127.0.0.1", port),
            new PeerAddress(new StoreId(2), "127.0.0.1", second.Endpoint.Port)]);
        one.Hear("connected 2");
        two.Hear("connected 1");
        for (var i = 0UL; i < 1_000; i++)
        {
            first.Send(new StoreId(3), Heartbeat(i));
            first.Send(new StoreId(2), Heartbeat(i));
        }

        for (var i = 0UL; i < 1_000; i++)
        {
            Assert.Equal(i, two.Next().Message?.Raft?.Round);
        }
    }

    [Fact]
    public void What_is_exchanged_with_a_store_is_counted()
    {
        var two = new TestHandler(2, 20);
        var one = new TestHandler(1, 10);
        var second = Start(2, two);
        var first = StartBeside(1, one, [
            new PeerAddress(new StoreId(3), "127.0.0.1", second.Endpoint.Port),
            new PeerAddress(new StoreId(2), "127.0.0.1", second.Endpoint.Port)]);
        one.Hear("connected 2");
        two.Hear("connected 1");
        first.Send(new StoreId(2), Append(new byte[100_000]));
        Assert.NotNull(two.Next().Message);
        first.Send(new StoreId(3), Heartbeat(1));
        first.Send(new StoreId(3), Heartbeat(2));
        var received = Assert.Single(second.GetTraffic());
        Assert.Equal((new StoreId(1), true, 0L), (received.Store, received.IsConnected, received.SentBytes));
        Assert.InRange(received.ReceivedBytes, 100_000, 101_000);
        var sent = first.GetTraffic();
        Assert.Equal([2UL, 3UL], sent.Select(peer => peer.Store.Value));
        Assert.Equal((false, 0L, 2L), (sent[1].IsConnected, sent[1].SentBytes, sent[1].SendFailures));
        Assert.Equal((0L, 0L), (sent[0].ReceivedBytes, sent[0].SendFailures));
        Assert.InRange(sent[0].SentBytes, 0, received.ReceivedBytes);
        Assert.True(sent[0].RoundTrip > TimeSpan.Zero);
        Assert.Null(sent[1].RoundTrip);
    }

    [Fact]
    public void A_host_that_nobody_knows_is_told()
    {
        var one = new TestHandler(1, 10);
        StartBeside(1, one, [new PeerAddress(new StoreId(2), "256.1.1.1", 2380)]);
        Assert.Contains("its host, 256.1.1.1:", one.Hear("refused"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_refusal_is_told_to_both_sides()
    {
        var two = new TestHandler(2, 20) { Refusal = "another cluster; check --initial-cluster-token" };
        var one = new TestHandler(1, 10);
        Start(1, one, Start(2, two));
        Assert.Contains("another cluster", one.Hear("refused"), StringComparison.Ordinal);
        Assert.Contains("another cluster", two.Hear("refused"), StringComparison.Ordinal);
        Assert.Empty(two.Inbox);
    }

    /// <summary>The observer is called on threads where an unhandled exception would end the process (I-71).</summary>
    [Fact]
    public void An_observer_that_throws_ends_nothing()
    {
        var two = new TestHandler(2, 20) { IsThrowing = true };
        var one = new TestHandler(1, 10) { Refusal = "not yet", IsThrowing = true };
        var first = Start(1, one, Start(2, two));
        two.Hear("refused");
        one.Refusal = null;
        one.Hear("connected 2");
        first.Send(new StoreId(2), Heartbeat(7));
        Assert.Equal(7UL, two.Next().Message?.Raft?.Round);
    }

    /// <summary>A store that a recovery excluded learns it, even if it opened the connection (I-36).</summary>
    [Fact]
    public void What_a_refusal_shows_reaches_the_side_that_dialed()
    {
        var two = new TestHandler(2, 20)
        {
            Refusal = "it was given up",
            Shown = new TestHandler(2, 20).Introduce(new StoreId(1)) with { RecoveryGeneration = 7 },
        };
        var one = new TestHandler(1, 10) { Refusal = "understood" };
        Start(1, one, Start(2, two));
        Assert.True(one.Decided.TryTake(out var shown, TimeSpan.FromSeconds(30)));
        Assert.Equal(7UL, shown.RecoveryGeneration);
    }

    [Fact]
    public void What_is_sent_without_a_stream_is_reported()
    {
        var one = new TestHandler(1, 10);
        var first = Start(1, one);
        first.Send(new StoreId(2), Append([1]));
        Assert.Equal("unreachable 2 3", one.Hear("unreachable"));
        first.Send(new StoreId(2), StoreMessage.Of(new ForwardedProposal
        {
            Group = new GroupId(3),
            Replica = new ReplicaId(2),
            Origin = default,
        }));
        Assert.Equal(new StoreId(2), one.Next().From.Store);
        first.Send(new StoreId(2), StoreMessage.Of(new SnapshotFrame
        {
            Kind = SnapshotFrameKind.Credit,
            Group = new GroupId(3),
            Transfer = 9,
            CreditBytes = 1,
        }));
        Assert.Equal("unsent 2 Credit of transfer 9", one.Hear("unsent"));
    }

    [Fact]
    public void A_stream_is_told_before_its_messages()
    {
        var two = new TestHandler(2, 20);
        var one = new TestHandler(1, 10);
        var first = Start(1, one, Start(2, two));
        one.Hear("connected 2");
        first.Send(new StoreId(2), Heartbeat(1));
        var from = two.Next().From;
        Assert.True(two.Opening.TryTake(out var opened));
        Assert.Equal(from, opened);
    }

    [Fact]
    public void Whoever_is_expelled_delivers_nothing_more_and_may_come_back()
    {
        var two = new TestHandler(2, 20);
        var one = new TestHandler(1, 10);
        var second = Start(2, two);
        two.OnReceived = from => second.Expel(from, "no store says that");
        var first = Start(1, one, second);
        one.Hear("connected 2");
        for (var i = 0UL; i < 100; i++)
        {
            first.Send(new StoreId(2), Heartbeat(i));
        }

        var (from, message) = two.Next();
        Assert.Equal(0UL, message?.Raft?.Round);
        Assert.Equal((from, null), two.Next());
        Assert.Contains("no store says that", two.Hear("unknown"), StringComparison.Ordinal);
        Assert.Contains("no store says that", two.Hear("lost 1"), StringComparison.Ordinal);
        two.OnReceived = null;
        two.Hear("connected 1");
        second.Expel(from, "its stream is gone already");
        one.Hear("connected 2");
        first.Send(new StoreId(2), Heartbeat(7));
        Assert.NotNull(two.Next().Message);
    }

    [Fact]
    public void Only_the_life_that_is_meant_is_disconnected()
    {
        var two = new TestHandler(2, 20);
        var second = Start(2, two);
        Start(1, new TestHandler(1, 10), second);
        two.Hear("connected 1");
        second.Disconnect(new StoreId(1), new BootId(9), "an earlier life");
        second.Disconnect(new StoreId(1), new BootId(10), "it was removed");
        Assert.Equal("lost 1: it was removed", two.Hear("lost 1"));
        two.Hear("connected 1");
    }

    [Fact]
    public void A_newer_stream_ends_the_older_one_before_it_delivers()
    {
        var two = new TestHandler(2, 20);
        var second = Start(2, two);
        var one = new TestHandler(1, 10);
        Start(1, one, second);
        one.Hear("connected 2");
        two.Hear("connected 1");
        var reborn = new TestHandler(1, 11);
        var again = Start(1, reborn, second);
        reborn.Hear("connected 2");
        again.Send(new StoreId(2), Heartbeat(9));
        var lost = two.Next();
        Assert.Null(lost.Message);
        Assert.Equal(new BootId(10), lost.From.Boot);
        var next = two.Next();
        // The older process may have connected again in the meantime, which closes the newer stream.
        Assert.True(next.Message is null || next.From.Number > lost.From.Number);
    }

    /// <summary>Stops everything that is running.</summary>
    public void Dispose()
    {
        foreach (var transport in _running)
        {
            transport.Dispose();
        }
    }

    private PeerTransport Start(ulong store, TestHandler handler, params PeerTransport[] peers) =>
        Start(store, handler, new IPEndPoint(IPAddress.Loopback, 0), peers);

    private PeerTransport Start(ulong store, TestHandler handler, IPEndPoint listen, params PeerTransport[] peers) =>
        StartAt(
            store,
            handler,
            listen,
            [.. peers.Select(peer => new PeerAddress(new StoreId(2), "127.0.0.1", peer.Endpoint.Port))]);

    private PeerTransport StartBeside(ulong store, TestHandler handler, PeerAddress[] peers) =>
        StartAt(store, handler, new IPEndPoint(IPAddress.Loopback, 0), peers);

    private PeerTransport StartAt(
        ulong store, TestHandler handler, IPEndPoint listen, PeerAddress[] peers, params IPEndPoint[] alsoListen)
    {
        var options = new PeerTransportOptions
        {
            Store = new StoreId(store),
            Listen = listen,
            AlsoListen = alsoListen,
            Peers = peers,
            RedialMin = TimeSpan.FromMilliseconds(1),
            RedialMax = TimeSpan.FromMilliseconds(5),
        };
        var transport = new PeerTransport(options, TimeProvider.System, new Prng(store), handler);
        _running.Add(transport);
        transport.Start(handler);
        return transport;
    }

    private static StoreMessage Heartbeat(ulong round) => StoreMessage.Of(new Message
    {
        Kind = MessageKind.Heartbeat,
        Group = new GroupId(3),
        From = new ReplicaId(1),
        To = new ReplicaId(2),
        Term = 1,
        Round = round,
    });

    private static StoreMessage Append(byte[] payload) => StoreMessage.Of(new Message
    {
        Kind = MessageKind.Append,
        Group = new GroupId(3),
        From = new ReplicaId(1),
        To = new ReplicaId(2),
        Term = 1,
        Entries = [new Entry(EntryKind.Command, 1, 1, 0, payload)],
    });
}
