using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Sampan.TestSupport.Network;
using Sampan.Transport.Tls;

namespace Sampan.Transport.Tests;

/// <summary>Purpose: each rule for certificates refuses the others, and is named on the side that has it.</summary>
public sealed class CertificateRulesTests : IDisposable
{
    private const string ServerOnly = "1.3.6.1.5.5.7.3.1";
    private const string ClientOnly = "1.3.6.1.5.5.7.3.2";

    private readonly TlsStores _stores = new();
    private readonly TestHandler _one = new(1, 10);
    private readonly TestHandler _two = new(2, 20);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Level", "Slow")]
    public void A_revoked_certificate_is_refused_by_either_side(bool isPem)
    {
        var files = _stores.FilesOf(1);
        var list = Path.Combine(_stores.FolderOf(1), "revoked");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var revoked = _stores.Authority.Revoke(
            _stores.Authority.Issue("other", key), File.ReadAllText(files.CertificatePath));
        if (isPem)
        {
            File.WriteAllText(list, "a note\n" + PemEncoding.WriteString("X509 CRL", _stores.Authority.Revoke())
                + "\r\n" + PemEncoding.WriteString("X509 CRL", revoked));
        }
        else
        {
            File.WriteAllBytes(list, revoked);
        }

        var rules = SettingsOf(2) with { RevocationList = new TlsFile(list, "--peer-crl-file") };
        var second = Start(_two, 2, rules);
        var first = Start(_one, 1, SettingsOf(1), (2, second));
        var expected = "refused: the certificate of the other store, CN=store-1, or one of its authorities is revoked "
            + $"in {list} (--peer-crl-file)";
        Assert.Equal(expected, _two.Hear("refused"));
        first.Dispose();
        var again = new TestHandler(1, 11);
        second.SetPeers([new(new(1), "127.0.0.1", Start(again, 1, SettingsOf(1)).Endpoint.Port)]);
        // The end of the first store may have closed a connection during its handshake.
        var heard = _two.Hear("refused");
        Assert.Equal(expected, heard.Contains("the other side closed", StringComparison.Ordinal)
            ? _two.Hear("refused")
            : heard);
    }

    [Fact]
    public void A_file_that_is_no_revocation_list_is_refused()
    {
        var list = Path.Combine(_stores.FolderOf(1), "revoked");
        var settings = SettingsOf(1) with { RevocationList = new TlsFile(list) };
        var pem = PemEncoding.WriteString("X509 CRL", _stores.Authority.Revoke());
        File.WriteAllText(list, pem[..^20]);
        AssertRefused($"{list} contains an incomplete revocation list", settings);
        File.WriteAllText(list, _stores.Authority.Pem);
        AssertRefused($"{list} contains no revocation list, or a damaged one", settings);
        File.WriteAllBytes(list, _stores.Authority.Revoke().AsSpan(0, 50));
        AssertRefused($"{list} contains no revocation list, or a damaged one", settings);
        AssertRefused("/ is a directory, not a file", settings with { RevocationList = new TlsFile("/") });
        AssertRefused(
            "/dev/zero is larger than 67108864 bytes", settings with { RevocationList = new TlsFile("/dev/zero") });
    }

    [Theory]
    [InlineData("store-2", null, true)]
    [InlineData("store-3", null, false)]
    [InlineData(null, "127.0.0.1", true)]
    [InlineData(null, "store-2", false)]
    [Trait("Level", "Slow")]
    public void Only_allowed_names_connect(string? name, string? host, bool isAllowed)
    {
        var rules = SettingsOf(1) with
        {
            AllowedNames = name is null ? [] : ["other", name],
            AllowedHosts = host is null ? [] : ["other", host],
        };
        Start(_one, 1, rules, (2, Start(_two, 2, SettingsOf(2))));
        if (isAllowed)
        {
            _two.Hear("connected 1");
        }
        else
        {
            Assert.Equal(
                "refused: the certificate of the other store, CN=store-2, has none of the names that are allowed: "
                + $"other, {name ?? host}",
                _one.Hear("refused"));
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void Opened_and_accepted_connections_may_have_different_certificates()
    {
        var two = SettingsWithTwo(2);
        Start(_one, 1, SettingsWithTwo(1), (2, Start(_two, 2, two)));
        _one.Hear("connected 2");
        AssertRefused(
            $"the certificate in {two.Certificate} does not allow this use",
            two with { ClientCertificate = null, ClientKey = null });
    }

    [Theory]
    [InlineData(true, true, "Fits")]
    [InlineData(true, false, "Fits")]
    [InlineData(true, null, "Fits")]
    [InlineData(false, true, "Foreign")]
    [InlineData(false, false, "Wrong")]
    [InlineData(false, null, "Foreign")]
    [InlineData(null, true, "Fits")]
    [InlineData(null, false, "Wrong")]
    [InlineData(null, null, "Fits")]
    public void The_known_host_counts_before_the_named_one(bool? fitsKnown, bool? fitsNamed, string fit) =>
        Assert.Equal(fit, $"{HostRules.For(fitsKnown, fitsNamed)}");

    /// <summary>The second store has the first one at localhost, but at a port where it does not answer.</summary>
    [Theory]
    [InlineData("localhost", "localhost:1", null, "Fits")]
    [InlineData("wiki.example", "wiki.example:1", null, "Foreign")]
    [InlineData("wiki.example", "localhost:1", null, "Wrong")]
    [InlineData("wiki.example", "localhost:1", "store-1", "Fits")]
    [Trait("Level", "Slow")]
    public void A_store_that_connects_needs_a_certificate_for_its_host(
        string host, string named, string? allowed, string fit)
    {
        _stores.Authority.Save(_stores.FolderOf(1), "store-1", host);
        _one.Address = named;
        using var silent = new Socket(SocketType.Stream, ProtocolType.Tcp);
        silent.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var second = _stores.Start(_two, TlsStores.OptionsOf(2, certificates: null) with
        {
            Tls = SettingsOf(2) with { AllowedNames = allowed is null ? [] : [allowed] },
            Peers = [new(new(1), "localhost", Assert.IsType<IPEndPoint>(silent.LocalEndPoint).Port)],
        });
        Start(_one, 1, SettingsOf(1), (2, second));
        if (fit is "Wrong")
        {
            _one.Hear("refused: the certificate of store 1 is not valid for the host in its own address");
            Assert.Empty(_two.Decided);
        }
        else
        {
            _two.Hear("connected 1");
            Assert.Equal(fit is "Foreign", _two.Decided.Take().HasForeignCertificate);
        }
    }

    [Fact]
    public void A_separate_certificate_for_connecting_needs_the_own_host_or_allowed_names()
    {
        _stores.Authority.Save(_stores.FolderOf(9), "store-1", "other.example");
        var other = SettingsOf(9);
        var settings = SettingsOf(1) with { ClientCertificate = other.Certificate, ClientKey = other.Key };
        settings = settings with { OwnHost = "127.0.0.1" };
        AssertRefused($"the certificate in {other.Certificate} is not valid for 127.0.0.1, only for other", settings);
        _ = new CertificateSource(settings with { AllowedNames = ["store-1"] }, _stores.Time, _ => { });
        _ = new CertificateSource(SettingsWithTwo(1) with { OwnHost = "127.0.0.1" }, _stores.Time, _ => { });
    }

    /// <summary>As in Go's programs, every certificate in the file is trusted, not only roots.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void An_intermediate_authority_is_trusted_like_a_root()
    {
        using var middle = _stores.Authority.Delegate("middle");
        foreach (var store in (ulong[])[1, 2])
        {
            middle.Save(_stores.FolderOf(store), $"store-{store}");
        }

        Start(_one, 1, SettingsOf(1), (2, Start(_two, 2, SettingsOf(2))));
        _one.Hear("connected 2");
        _two.Hear("connected 1");
    }

    /// <summary>The issuer has the name of the trusted authority, but another key.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Level", "Slow")]
    public void A_forged_intermediate_authority_is_not_trusted(bool isSent)
    {
        using var middle = _stores.Authority.Delegate("middle");
        using var forged = _stores.Authority.Delegate("middle");
        middle.Save(_stores.FolderOf(2), "store-2");
        forged.Save(_stores.FolderOf(1), "store-1");
        if (isSent)
        {
            File.AppendAllText(_stores.FilesOf(1).CertificatePath, "\n" + forged.Pem);
        }

        var trusted = SettingsOf(2);
        var rules = SettingsOf(1) with { IsMutual = false, Authority = trusted.Authority };
        Start(_one, 1, rules, (2, Start(_two, 2, trusted)));
        Assert.Equal(
            "refused: the certificate of the other store, CN=store-1, was issued by CN=middle, or another authority of "
            + $"its chain, with another key than that in {trusted.Authority}",
            _two.Hear("refused"));
    }

    /// <summary>The same with root authorities.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void An_authority_that_was_created_again_is_another_one()
    {
        using var again = new TestAuthority("authority");
        again.Save(_stores.FolderOf(1), "store-1");
        Start(_one, 1, SettingsOf(1), (2, Start(_two, 2, SettingsOf(2))));
        Assert.Contains(
            "was issued by CN=authority, or another authority of its chain, with another key than that in ",
            _one.Hear("refused"),
            StringComparison.Ordinal);
    }

    /// <summary>Clients of the server often have certificates of the same authority.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void A_certificate_for_clients_is_not_one_of_a_store()
    {
        var client = SettingsWithTwo(1) with { IsMutual = false };
        var second = Start(_two, 2, SettingsOf(2));
        Start(_one, 1, client, (2, second));
        Assert.StartsWith(
            "refused: the certificate of the other store, CN=store-1, does not allow this use: its extended key usage",
            _two.Hear("refused"),
            StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void Stores_with_their_own_certificates_encrypt_without_checks()
    {
        var settings = new TlsSettings { SelfSigned = new SelfSignedCertificate(["a"], 1, _stores.Time, null) };
        Start(_one, 1, settings, (2, Start(_two, 2, settings)));
        _one.Hear("connected 2");
    }

    [Theory]
    [InlineData(SslProtocols.Tls12, SslProtocols.Tls13, false)]
    [InlineData(SslProtocols.Tls13, SslProtocols.Tls12 | SslProtocols.Tls13, true)]
    [InlineData(SslProtocols.Tls12, SslProtocols.Tls12 | SslProtocols.Tls13, true)]
    [Trait("Level", "Slow")]
    public void Versions_must_overlap(SslProtocols one, SslProtocols two, bool isOpen)
    {
        var second = Start(_two, 2, SettingsOf(2) with { Protocols = two });
        Start(_one, 1, SettingsOf(1) with { Protocols = one }, (2, second));
        _one.Hear(isOpen ? "connected 2" : "refused");
    }

    /// <summary>As in etcd, the names limit TLS 1.2 only.</summary>
    [Theory]
    [InlineData("TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", SslProtocols.Tls12, true)]
    [InlineData("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", SslProtocols.Tls12, false)]
    [InlineData("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", SslProtocols.Tls13, true)]
    [Trait("Level", "Slow")]
    public void Cipher_suites_are_limited(string name, SslProtocols version, bool isOpen)
    {
        var suite = CipherSuites.Find(name) ?? default(TlsCipherSuite);
        var second = Start(_two, 2, SettingsOf(2) with { CipherSuites = [suite] });
        Start(_one, 1, SettingsOf(1) with { Protocols = version }, (2, second));
        _one.Hear(isOpen ? "connected 2" : "refused");
    }

    /// <summary>Stops everything that is running.</summary>
    public void Dispose() => _stores.Dispose();

    private TlsSettings SettingsOf(ulong store) => TlsSettings.Of(_stores.FilesOf(store), ownHost: null);

    private TlsSettings SettingsWithTwo(ulong store)
    {
        var settings = SettingsOf(store);
        var (server, client) = (new TlsFile(PathOf("server")), new TlsFile(PathOf("client")));
        foreach (var (file, usage) in new[] { (server, ServerOnly), (client, ClientOnly) })
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var certificate = _stores.Authority.Issue($"store-{store}", key, usage: usage);
            File.WriteAllText(file.Path, certificate + "\n" + key.ExportPkcs8PrivateKeyPem());
        }

        return settings with { Certificate = server, Key = server, ClientCertificate = client, ClientKey = client };

        string PathOf(string name) => Path.Combine(_stores.FolderOf(store), $"{name}.pem");
    }

    private PeerTransport Start(
        TestHandler handler, ulong store, TlsSettings settings, params (ulong Store, PeerTransport At)[] peers) =>
        _stores.Start(handler, TlsStores.OptionsOf(store, certificates: null) with
        {
            Tls = settings,
            Peers = [.. peers.Select(one => new PeerAddress(new(one.Store), "127.0.0.1", one.At.Endpoint.Port))],
        });

    private void AssertRefused(string reason, TlsSettings settings) => Assert.StartsWith(
        reason,
        Assert.Throws<InvalidDataException>(() => new CertificateSource(settings, _stores.Time, _ => { })).Message,
        StringComparison.Ordinal);
}
