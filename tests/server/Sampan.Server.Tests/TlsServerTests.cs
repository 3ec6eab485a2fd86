using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Sampan.Protocol.Etcd;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport.Clocks;
using Sampan.TestSupport.Network;

namespace Sampan.Server.Tests;

/// <summary>Purpose: servers with certificates serve clients and each other with TLS, and refuse all others.</summary>
[Trait("Level", "Slow")]
public sealed class TlsServerTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-tls-server-").FullName;
    private readonly TlsFiles _files;

    /// <summary>Creates an authority.</summary>
    public TlsServerTests() => _files = new TlsFiles(_folder);

    [Fact]
    public async Task Three_members_with_TLS_everywhere_replicate()
    {
        await using var cluster = await TestCluster.StartAsync(_files.OptionsOf(3), _files.Client());
        foreach (var store in cluster.Stores)
        {
            await store.PutAsync(store.Options.Name, "written");
        }

        foreach (var store in cluster.Stores)
        {
            Assert.Equal("written", await store.GetAsync("store0"));
        }

        var members = await cluster.Stores[0].CallAsync<MemberListRequest, MemberListResponse>(new());
        Assert.All(members.Members, member => Assert.StartsWith(
            "https://localhost:", Assert.Single(member.PeerURLs), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task One_port_serves_calls_and_plain_HTTP(string version)
    {
        await using var store = await new TestStore(_files.OptionsOf(1)[0], tls: _files.Client()).StartAsync();
        await store.PutAsync("key", "value");
        using var request = new HttpRequestMessage(HttpMethod.Get, "/health")
        {
            Version = Version.Parse(version),
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        var answer = await store.Http.SendAsync(request);
        Assert.Equal((HttpStatusCode.OK, version), (answer.StatusCode, $"{answer.Version}"));
        using var range = new StringContent("{\"key\":\"a2V5\"}");
        var json = await store.Http.PostAsync("/v3/kv/range", range);
        Assert.Contains("\"value\":\"dmFsdWU=\"", await json.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    /// <summary>Prometheus can present a certificate, as clients of the API do.</summary>
    [Fact]
    public async Task The_certificate_of_a_plain_HTTP_request_names_its_user()
    {
        await using var store = await new TestStore(_files.OptionsOf(1)[0], tls: _files.Client()).StartAsync();
        foreach (var name in new[] { "root", "client", "other" })
        {
            await store.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = name, Password = "secret" });
        }

        await store.CallAsync<AuthRoleAddRequest, AuthRoleAddResponse>(new() { Name = "root" });
        await store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "root", Role = "root" });
        await store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "client", Role = "root" });
        await store.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        Assert.Equal(HttpStatusCode.OK, await StatusOfAsync("client"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusOfAsync("other"));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusOfAsync("unknown"));

        async Task<HttpStatusCode> StatusOfAsync(string name)
        {
            _files.Issue(name);
            using var http = new HttpClient(new SocketsHttpHandler { SslOptions = _files.Client(name) });
            using var answer = await http.GetAsync(new Uri($"{store.Options.ClientUrls[0]}/discovery/prometheus"));
            return answer.StatusCode;
        }
    }

    [Fact]
    public async Task A_client_without_a_certificate_is_refused_and_logged()
    {
        await using var store = await new TestStore(_files.OptionsOf(1)[0], tls: _files.Client(null)).StartAsync();
        await Assert.ThrowsAsync<RpcException>(() => store.CallAsync<StatusRequest, StatusResponse>(new()));
        Assert.StartsWith(
            "clients refused since the last report: 1; the last one is 127.0.0.1:",
            await store.Lines.WhenAsync("the other side presented no certificate"),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("client-cert-allowed-cn", "other", "CN=client, has none of the names that are allowed: other")]
    [InlineData("client-cert-allowed-hostname", "other", "CN=client, has none of the names that are allowed: other")]
    [InlineData("client-crl-file", null, "CN=client, or one of its authorities is revoked in ")]
    public async Task A_client_that_is_not_allowed_is_refused_and_logged(string flag, string? value, string reason)
    {
        var list = _files.PathOf("revoked.crl");
        File.WriteAllBytes(
            list, _files.Authority.Revoke(File.ReadAllText(_files.PathOf("client", "certificate.pem"))));
        await using var store = await new TestStore(
            _files.OptionsOf(1, (flag, value ?? list))[0], tls: _files.Client()).StartAsync();
        await Assert.ThrowsAsync<RpcException>(() => store.CallAsync<StatusRequest, StatusResponse>(new()));
        await store.Lines.WhenAsync(reason);
    }

    [Fact]
    public async Task A_client_needs_only_one_of_the_allowed_names()
    {
        await using var store = await new TestStore(
            _files.OptionsOf(1, ("client-cert-allowed-cn", "other,client"))[0], tls: _files.Client()).StartAsync();
        Assert.Equal("ok\n", await store.Http.GetStringAsync("/livez"));
    }

    [Fact]
    public async Task New_files_are_used_without_a_restart_and_broken_ones_are_not()
    {
        var time = new AdvancedTime();
        await using var store = await new TestStore(
            _files.OptionsOf(1)[0], tls: _files.Client(), time: time).StartAsync();
        var first = await SerialOfAsync(store);
        var path = _files.PathOf("store0", "certificate.pem");
        var whole = File.ReadAllText(path);
        File.WriteAllText(path, whole[..100]);
        time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(first, await SerialOfAsync(store));
        Assert.Contains(
            $"{path} (--cert-file) contains an incomplete certificate",
            await store.Lines.WhenAsync("for clients"),
            StringComparison.Ordinal);
        _files.Issue("store0");
        time.Advance(TimeSpan.FromSeconds(5));
        Assert.NotEqual(first, await SerialOfAsync(store));
        await store.Lines.WhenAsync("new connections of clients use the new certificates");
    }

    [Fact]
    public async Task A_member_of_another_authority_is_refused_with_a_reason_on_both_sides()
    {
        var options = _files.OptionsOf(2);
        using var other = new TestAuthority("other");
        other.Save(_files.PathOf("store1"), "store1", "localhost");
        await using var cluster = await TestCluster.StartAsync(options, _files.Client());
        await cluster.Stores[0].Lines.WhenAsync("CN=store1, was issued by CN=other, which is not an authority in");
        await cluster.Stores[1].Lines.WhenAsync("CN=store0, was issued by CN=authority, which is not an authority in");
    }

    [Fact]
    public async Task A_cluster_introduces_TLS_and_keeps_its_data()
    {
        var options = _files.OptionsOf(3);
        await using (var plain = await TestCluster.StartAsync([.. options.Select(TlsFiles.WithoutTls)]))
        {
            await plain.Stores[0].PutAsync("key", "value");
        }

        await using var cluster = await TestCluster.StartAsync(options, _files.Client());
        Assert.Equal("value", await cluster.Stores[1].GetAsync("key"));
    }

    [Fact]
    public async Task A_member_without_TLS_is_refused_with_a_reason_on_both_sides()
    {
        var options = _files.OptionsOf(2);
        await using var secure = await new TestStore(options[0], tls: _files.Client()).StartAsync();
        await using var plain = await new TestStore(TlsFiles.WithoutTls(options[1])).StartAsync();
        await secure.Lines.WhenAsync("the other store does not use TLS, which this store requires");
        await plain.Lines.WhenAsync("the other store requires TLS, but this store has no certificates");
    }

    /// <summary>Clients can use the certificate as their authority, also after a restart.</summary>
    [Fact]
    public async Task Servers_create_their_own_certificates()
    {
        (string, string)[] automatic =
        [
            ("auto-tls", "true"), ("peer-auto-tls", "true"), ("cert-file", ""), ("key-file", ""),
            ("trusted-ca-file", ""), ("client-cert-auth", ""), ("peer-cert-file", ""), ("peer-key-file", ""),
            ("peer-trusted-ca-file", ""), ("peer-client-cert-auth", ""),
        ];
        var options = _files.OptionsOf(2, automatic);
        string first;
        await using (var cluster = await TestCluster.StartAsync(options))
        {
            await cluster.Stores[0].Server.Published;
            first = File.ReadAllText(CertificateOf(options[0]));
        }

        var tls = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust },
        };
        tls.CertificateChainPolicy.CustomTrustStore.ImportFromPem(first);
        await using var again = await TestCluster.StartAsync(options, tls);
        await again.Stores[0].PutAsync("key", "value");
        Assert.Equal(first, File.ReadAllText(CertificateOf(options[0])));

        static string CertificateOf(ServerOptions store) =>
            Path.Combine(store.DataPath, "fixtures", "client", "cert.pem");
    }

    [Theory]
    [InlineData("cert-file", "TLS for clients is not possible: the certificate in ")]
    [InlineData("peer-cert-file", "TLS between members is not possible: the certificate in ")]
    public async Task An_expired_certificate_is_refused_before_anything_is_opened(string flag, string sentence)
    {
        _files.Issue("old", days: -1);
        var prefix = flag[..flag.IndexOf("cert", StringComparison.Ordinal)];
        var path = _files.PathOf("old", "certificate.pem");
        var options = _files.OptionsOf(1, (flag, path), ($"{prefix}key-file", _files.PathOf("old", "key.pem")))[0];
        await using var store = new TestStore(options, tls: _files.Client());
        var failure = await Assert.ThrowsAsync<ServerFailedException>(store.StartAsync);
        Assert.StartsWith($"{sentence}{path} (--{flag}) expired at ", failure.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(options.DataPath));
        using var listener = new TcpListener(options.PeerEndpoint);
        listener.Start();
    }

    private async Task<string> SerialOfAsync(TestStore store)
    {
        var serial = string.Empty;
        var tls = _files.Client();
        tls.RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
        {
            serial = certificate?.GetSerialNumberString() ?? string.Empty;
            return errors == SslPolicyErrors.None;
        };
        using var client = new HttpClient(new SocketsHttpHandler { SslOptions = tls });
        await client.GetAsync(new Uri($"{store.Options.ClientUrls[0]}/version"));
        return serial;
    }

    /// <summary>Deletes the files.</summary>
    public void Dispose()
    {
        _files.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
