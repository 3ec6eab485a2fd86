using System.Net.Security;
using System.Net.Sockets;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.TestSupport.Network;

namespace Sampan.Transport.Tests;

/// <summary>
/// Purpose: connections with TLS keep the guarantees of plain ones, and only stores with a valid certificate connect.
/// </summary>
[Trait("Level", "Slow")]
public sealed class TlsTests : IDisposable
{
    private readonly TlsStores _stores = new();
    private readonly TestHandler _one = new(1, 10);
    private readonly TestHandler _two = new(2, 20);
    private readonly ManualResetEventSlim _mayRead = new();

    [Fact]
    public void Messages_arrive_in_order_in_both_directions()
    {
        var second = _stores.Start(2, _two);
        var first = _stores.Start(1, _one, (2, second));
        _one.Hear("connected 2");
        _two.Hear("connected 1");
        for (var i = 0UL; i < 1_000; i++)
        {
            first.Send(new StoreId(2), TlsStores.Heartbeat(i));
            second.Send(new StoreId(1), TlsStores.Heartbeat(i));
        }

        for (var i = 0UL; i < 1_000; i++)
        {
            Assert.Equal(i, _two.Next().Message?.Raft?.Round);
            Assert.Equal(i, _one.Next().Message?.Raft?.Round);
        }
    }

    [Fact]
    public void Three_stores_connect_to_each_other()
    {
        var three = new TestHandler(3, 30);
        var second = _stores.Start(2, _two);
        var third = _stores.Start(3, three, (2, second));
        var first = _stores.Start(1, _one, (2, second), (3, third));
        _one.Hear("connected");
        _one.Hear("connected");
        three.Hear("connected");
        three.Hear("connected");
        first.Send(new StoreId(3), TlsStores.Heartbeat(1));
        Assert.Equal(1UL, three.Next().Message?.Raft?.Round);
        third.Send(new StoreId(2), TlsStores.Heartbeat(2));
        Assert.Equal(2UL, _two.Next().Message?.Raft?.Round);
    }

    [Fact]
    public void Snapshots_arrive_whole()
    {
        var first = _stores.Start(1, _one, (2, _stores.Start(2, _two)));
        _one.Hear("connected 2");
        var bytes = new byte[3_000_000];
        new Prng(1).Fill(bytes);
        for (var i = 0; i < 3; i++)
        {
            first.Send(new StoreId(2), TlsStores.Chunk(bytes));
        }

        for (var i = 0; i < 3; i++)
        {
            Assert.True(_two.Next().Message?.Snapshot?.Bytes.Span.SequenceEqual(bytes));
        }
    }

    /// <summary>The other store reads nothing, so the writing thread waits for the socket.</summary>
    [Fact]
    public void A_forwarded_proposal_is_lost_only_with_its_connection()
    {
        _two.OnReceived = _ => _mayRead.Wait(TimeSpan.FromSeconds(60));
        var second = _stores.Start(2, _two);
        var first = _stores.Start(_one, TlsStores.OptionsOf(1, _stores.FilesOf(1)) with
        {
            Peers = [new PeerAddress(new StoreId(2), "127.0.0.1", second.Endpoint.Port)],
            ForwardBytesMax = 1,
        });
        _one.Hear("connected 2");
        var proposal = StoreMessage.Of(new ForwardedProposal
        {
            Group = new GroupId(3),
            Replica = new ReplicaId(2),
            Origin = default,
            Command = new byte[1_000_000],
        });
        while (_one.Inbox.Count == 0)
        {
            first.Send(new StoreId(2), proposal);
        }

        Assert.Null(_one.Next().Message);
        first.Dispose();
    }

    [Theory]
    [InlineData(-1, "expired at ")]
    [InlineData(130, "is not valid before ")]
    public void A_certificate_at_the_wrong_time_is_named_and_its_replacement_is_used(int days, string problem)
    {
        _stores.Authority.Save(_stores.FolderOf(2), "store-2", days: days);
        var second = _stores.Start(2, _two);
        _stores.Start(1, _one, (2, second));
        Assert.StartsWith(
            $"refused: the certificate of the other store, CN=store-2, {problem}",
            _one.Hear("refused"),
            StringComparison.Ordinal);
        Assert.StartsWith(
            $"refused: the certificate of this store in {_stores.FilesOf(2).CertificatePath} {problem}",
            _two.Hear("refused"),
            StringComparison.Ordinal);
        _stores.Authority.Save(_stores.FolderOf(2), "store-2");
        _stores.Time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal("certificates: changed", _two.Hear("certificates"));
        _one.Hear("connected 2");
    }

    [Fact]
    public void Unusable_new_files_are_reported_once_and_the_earlier_certificates_remain()
    {
        var second = _stores.Start(2, _two);
        var files = _stores.FilesOf(2);
        var key = File.ReadAllText(files.KeyPath);
        File.WriteAllText(files.KeyPath, key[..60]);
        for (var boot = 10UL; boot < 14; boot++)
        {
            _stores.Time.Advance(TimeSpan.FromSeconds(5));
            var one = new TestHandler(1, boot);
            using var first = _stores.Start(1, one, (2, second));
            one.Hear("connected 2");
        }

        Assert.Single(_two.Said, $"certificates: {files.KeyPath} contains no complete private key in PEM format");
        File.WriteAllText(files.KeyPath, key);
        _stores.Time.Advance(TimeSpan.FromSeconds(5));
        _stores.Start(1, _one, (2, second));
        Assert.Equal("certificates: changed", _two.Hear("certificates: changed"));
        _one.Hear("connected 2");
    }

    [Fact]
    public void A_certificate_of_another_authority_is_refused_by_both_sides()
    {
        using var other = new TestAuthority("other");
        other.Save(_stores.FolderOf(2), "store-2");
        var second = _stores.Start(2, _two);
        var first = _stores.Start(1, _one, (2, second));
        Assert.Equal(
            "refused: the certificate of the other store, CN=store-2, was issued by CN=other, which is not an "
            + $"authority in {_stores.FilesOf(1).AuthorityPath}, or an intermediate certificate is missing",
            _one.Hear("refused"));
        second.SetPeers([new PeerAddress(new StoreId(1), "127.0.0.1", first.Endpoint.Port)]);
        _two.Hear("refused: the certificate of the other store, CN=store-1, was issued by CN=authority");
    }

    /// <summary>
    /// Only the accepting side has an address to check. The other one gets no name check, as in etcd.
    /// </summary>
    [Fact]
    public void The_certificate_must_be_valid_for_the_address_that_was_dialed()
    {
        _stores.Authority.Save(_stores.FolderOf(2), "store-2", host: "store-2.example");
        var second = _stores.Start(2, _two);
        var first = _stores.Start(1, _one, (2, second));
        Assert.Contains(
            "CN=store-2, is not valid for 127.0.0.1, only for store-2.example",
            _one.Hear("refused"),
            StringComparison.Ordinal);
        second.SetPeers([new PeerAddress(new StoreId(1), "127.0.0.1", first.Endpoint.Port)]);
        _two.Hear("connected 1");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_store_with_TLS_and_one_without_explain_it_to_each_other(bool isDialedPlain)
    {
        var second = _stores.Start(2, _two, isDialedPlain ? null : _stores.FilesOf(2));
        _stores.Start(1, _one, isDialedPlain ? _stores.FilesOf(1) : null, (2, second));
        var (plain, secure) = isDialedPlain ? (_two, _one) : (_one, _two);
        Assert.Contains("the other store requires TLS", plain.Hear("refused"), StringComparison.Ordinal);
        Assert.Contains("does not use TLS", secure.Hear("refused"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_client_without_a_certificate_learns_nothing()
    {
        var second = _stores.Start(2, _two);
        using var client = new TcpClient();
        client.Connect(second.Endpoint);
        using var stream = new SslStream(
            client.GetStream(), leaveInnerStreamOpen: false, (_, server, _, _) => server is not null);
        stream.AuthenticateAsClient("127.0.0.1");
        Assert.Equal(0, stream.Read(new byte[1]));
        Assert.Contains("presented no certificate", _two.Hear("refused"), StringComparison.Ordinal);
        Assert.Empty(_two.Decided);
    }

    [Fact]
    public void A_client_of_another_protocol_is_no_store()
    {
        using var peer = new UnknownPeer(_stores.Start(2, _two).Endpoint);
        peer.Send("GET / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"u8);
        Assert.Empty(peer.ReadToEnd());
        Assert.Contains("neither TLS nor the hello", _two.Hear("unknown"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_peer_that_stalls_in_the_TLS_handshake_is_disconnected()
    {
        var second = _stores.Start(_two, TlsStores.OptionsOf(2, _stores.FilesOf(2)) with
        {
            HandshakeTimeout = TimeSpan.FromMilliseconds(50),
        });
        using var peer = new UnknownPeer(second.Endpoint);
        // The beginning of a TLS record with 5,000 bytes, which would take hours.
        peer.Send([22, 3, 1, 19, 136, 1, 0]);
        for (var i = 0; _two.Said.Count == 0; i++)
        {
            peer.Send(new byte[i < 2000 ? 1 : 0]);
        }

        Assert.Contains("TLS handshake in time", _two.Hear("refused"), StringComparison.Ordinal);
    }

    [Fact]
    public void No_bytes_end_a_transport()
    {
        var second = _stores.Start(2, _two);
        var prng = new Prng(7);
        for (var i = 0; i < 200; i++)
        {
            var bytes = new byte[prng.NextBelow(300)];
            prng.Fill(bytes);
            // A TLS record with a message of the handshake, or anything else.
            byte[] header = [22, 3, 1, 0, (byte)prng.NextBelow(256), (byte)(1 + prng.NextBelow(20))];
            using var peer = new UnknownPeer(second.Endpoint);
            peer.Send(prng.NextBelow(4) == 0 ? bytes : [.. header, .. bytes]);
            peer.Finish();
            peer.ReadToEnd();
        }

        _stores.Start(1, _one, (2, second));
        _one.Hear("connected 2");
    }

    /// <summary>Stops everything that is running.</summary>
    public void Dispose()
    {
        _mayRead.Set();
        _stores.Dispose();
        _mayRead.Dispose();
    }
}
