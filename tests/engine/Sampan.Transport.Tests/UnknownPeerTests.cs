using System.Net;
using FsCheck;
using FsCheck.Fluent;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.TestSupport;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Tests;

/// <summary>
/// Tests that a process that connects to the peer port without being a store learns nothing, blocks no store, and stops
/// nothing. The same applies to a store with damaged data.
/// </summary>
[Trait("Level", "Slow")]
public sealed class UnknownPeerTests : IDisposable
{
    private readonly TestHandler _handler = new(2, 20);
    private readonly PeerTransport _transport;
    private readonly List<PeerTransport> _others = [];

    /// <summary>Starts a transport.</summary>
    public UnknownPeerTests()
    {
        _transport = Make(2, _handler, handshake: TimeSpan.FromSeconds(30));
        _transport.Start(_handler);
    }

    [Fact]
    public void Whoever_is_refused_learns_nothing_but_why()
    {
        _handler.Refusal = "who are you?";
        using var unknownPeer = new UnknownPeer(_transport.Endpoint);
        unknownPeer.Send(UnknownPeer.Hello(Facts(7)));
        Assert.Equal(
            UnknownPeer.Frame(FrameKind.Refuse, PriorityClasses.Control, "who are you?"u8), unknownPeer.ReadToEnd());
    }

    [Fact]
    public void A_silent_crowd_keeps_no_store_out_and_is_shown_the_door()
    {
        var silent = Enumerable.Range(0, 40).Select(_ => new UnknownPeer(_transport.Endpoint)).ToList();
        AssertGoesOn();
        // All except those within the limit.
        silent.Take(40 - 8).ToList().ForEach(unknownPeer => Assert.Empty(unknownPeer.ReadToEnd()));
        silent.ForEach(unknownPeer => unknownPeer.Dispose());
    }

    [Fact]
    public void A_byte_now_and_then_does_not_keep_a_connection()
    {
        var handler = new TestHandler(3, 30);
        using var impatient = Make(3, handler, handshake: TimeSpan.FromMilliseconds(50));
        impatient.Start(handler);
        using var unknownPeer = new UnknownPeer(impatient.Endpoint);
        var hello = UnknownPeer.Frame(FrameKind.Hello, PriorityClasses.Control, new byte[4000]);
        unknownPeer.Send(hello.AsSpan(0, 20));
        // The remaining bytes would take hours.
        var said = handler.Said;
        for (var i = 20; said.Count == 0; i = Math.Min(i + 1, hello.Length - 1))
        {
            unknownPeer.Send(hello.AsSpan(i, i < 2000 ? 1 : 0));
        }

        Assert.Contains("sent no hello in time", handler.Hear("refused"), StringComparison.Ordinal);
    }

    [Fact]
    public void What_strangers_say_is_told_once_and_forges_nothing()
    {
        for (var i = 0; i < 20; i++)
        {
            using var unknownPeer = new UnknownPeer(_transport.Endpoint);
            unknownPeer.Send(UnknownPeer.Frame(FrameKind.Accept, PriorityClasses.Control, "\ncrit: forged"u8));
            unknownPeer.ReadToEnd();
        }

        var refused = new TestHandler(1, 10);
        _handler.Refusal = "no\ncrit: forged";
        var other = Make(1, refused, TimeSpan.FromSeconds(30), _transport.Endpoint);
        other.Start(refused);
        Assert.Equal("refused: no?crit: forged", refused.Hear("refused"));
        other.Stop();
        Assert.Single(_handler.Said, said => said.StartsWith("unknown", StringComparison.Ordinal));
        Assert.DoesNotContain(_handler.Said, said => said.Contains("crit", StringComparison.Ordinal)
            && said.StartsWith("unknown", StringComparison.Ordinal));
    }

    /// <summary>A hello and messages that are truncated or changed anywhere, with correct or wrong checksums.</summary>
    [Fact]
    public void No_bytes_end_a_transport()
    {
        Prop.ForAll(Gen.Choose(1, int.MaxValue).ToArbitrary(), seed =>
        {
            var prng = new Prng((ulong)seed);
            using var unknownPeer = new UnknownPeer(_transport.Endpoint);
            if (prng.NextBelow(4) == 0)
            {
                unknownPeer.Send(Damages.Of(prng, UnknownPeer.Hello(Facts(7))));
            }
            else if (unknownPeer.Shake(Facts(7)))
            {
                for (var i = 0; i < 5; i++)
                {
                    var frames = UnknownPeer.Frames(RandomMessages.Draw(prng));
                    unknownPeer.Send(prng.NextBelow(2) == 0 ? frames : Damages.Of(prng, frames));
                }
            }

            unknownPeer.Finish();
            unknownPeer.ReadToEnd();
        }).Check(RandomCases.Of(usual: 400));
        AssertGoesOn();
    }

    /// <summary>Stops everything that is running.</summary>
    public void Dispose()
    {
        _others.ForEach(other => other.Dispose());
        _transport.Dispose();
    }

    private static Handshake Facts(ulong store) => new TestHandler(store, store * 10).Introduce(new StoreId(2));

    private static PeerTransport Make(
        ulong store, TestHandler handler, TimeSpan handshake, params IPEndPoint[] second) => new(
        new PeerTransportOptions
        {
            Store = new StoreId(store),
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            Peers = [.. second.Select(endpoint => new PeerAddress(new StoreId(2), "127.0.0.1", endpoint.Port))],
            HandshakeTimeout = handshake,
            RedialMin = TimeSpan.FromMilliseconds(1),
            RedialMax = TimeSpan.FromMilliseconds(5),
            LobbyMax = 8,
        },
        TimeProvider.System,
        new Prng(store),
        handler);

    private void AssertGoesOn()
    {
        var handler = new TestHandler(1, 10);
        var honest = Make(1, handler, TimeSpan.FromSeconds(30), _transport.Endpoint);
        _others.Add(honest);
        honest.Start(handler);
        handler.Hear("connected 2");
        honest.Send(new StoreId(2), StoreMessage.Of(new Message
        {
            Kind = MessageKind.Heartbeat,
            Group = new GroupId(3),
            From = new ReplicaId(1),
            To = new ReplicaId(2),
            Term = 1,
        }));
        StoreConnection from;
        do
        {
            from = _handler.Next().From;
        }
        while (from.Store != new StoreId(1));
        Assert.Equal(new BootId(10), from.Boot);
    }
}
