using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Connections;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.Testing;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: reads and writes work with any member, and a write takes effect once.</summary>
[Trait("Level", "Slow")]
public sealed class EtcdConnectionTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_transaction_requires_the_known_revisions(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        var first = await connection.WriteAsync(
            new EtcdTransaction().Put("t/a", "1", revision: 0).Put("t/b", "1", revision: 0), default);
        Assert.True(first.IsApplied);

        var second = await connection.WriteAsync(
            new EtcdTransaction().Put("t/a", "2", first.Revision).Delete("t/b", revision: 0), default);
        Assert.False(second.IsApplied);
        Assert.Equal(["t/a=1", "t/b=1"], TextOf(second.Found));

        var third = await connection.WriteAsync(
            new EtcdTransaction().Put("t/a", "2", first.Revision).Delete("t/b", first.Revision)
                .Require("t/c", revision: 0),
            default);
        Assert.True(third.IsApplied);
        Assert.Equal(["t/a=2"], TextOf(await connection.ReadAsync(EtcdRange.Prefix("t/"), default)));
        Assert.Null((await connection.ReadAsync(EtcdRange.Key("t/b"), default)).Find("t/b"));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Many_keys_are_read_in_pages_of_one_revision(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        foreach (var name in new[] { "a", "a/b", "b", "c", "d", "é", "z" })
        {
            await cluster.PutAsync($"pages/{name}", "1");
        }

        var all = await connection.ReadAsync(EtcdRange.Prefix("pages/"), default);
        Assert.Equal(7, all.All.Count);
        var limits = CallLimits.Once with { Total = TimeSpan.FromMinutes(1) };
        foreach (var pageKeys in new[] { 1, 3, 7, 8 })
        {
            var pages = await connection.ReadAsync(EtcdRange.Prefix("pages/"), pageKeys, limits, default);
            Assert.Equal(TextOf(all), TextOf(pages));
            Assert.True(pages.Revision >= all.Revision);
        }
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_write_whose_answer_was_lost_takes_effect_once(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var link = new Link(cluster.Addresses[0]);
        using var connection = new EtcdConnection(new EtcdClientOptions
        {
            Endpoints = { link.Address },
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        await connection.ReadAsync(EtcdRange.Key("lost"), default);
        using var observer = cluster.Connect();
        await using var observed = new KeyRangeCache(observer, EtcdRange.Key("lost"));
        await observed.ReadNextAsync(default);

        link.Silence();
        var writing = connection.WriteAsync(new EtcdTransaction().Put("lost", "unique", revision: 0), default);
        await observed.ReadNextAsync(default);
        link.Break();
        Assert.True(await writing is { IsApplied: true, IsOutcomeUnknown: true });
        Assert.Equal(1, (await observer.ReadAsync(EtcdRange.Key("lost"), default)).Find("lost")?.Version);
    }

    [Fact]
    public async Task A_refused_connection_does_not_make_the_write_of_another_client_look_like_the_own()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync("winner", "taken");
        var closed = $"http://127.0.0.1:{Ports.Take(1)[0]}";

        // With this clock, no attempt times out.
        using var connection = new EtcdConnection(
            new EtcdClientOptions { Endpoints = { closed, $"{cluster.Addresses[0]}" } },
            new ManualTime(),
            NullLogger.Instance);
        if (connection.Endpoints.Current.Address != new Uri(closed))
        {
            connection.Endpoints.Leave(connection.Endpoints.Current);
        }

        var result = await connection.WriteAsync(new EtcdTransaction().Put("winner", "taken", revision: 0), default);
        Assert.Equal((2, false, false), (result.Attempts, result.IsApplied, result.IsOutcomeUnknown));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task One_member_that_answers_suffices(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var unused = Ports.Take(1)[0];
        using var connection = new EtcdConnection(new EtcdClientOptions
        {
            Endpoints = { $"127.0.0.1:{unused}", cluster.Addresses[0].ToString() },
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        Assert.Empty((await connection.ReadAsync(EtcdRange.Prefix("none/"), default)).All);
    }

    [Fact]
    public async Task Without_an_answer_the_error_names_each_endpoint()
    {
        var ports = Ports.Take(2);
        using var connection = new EtcdConnection(new EtcdClientOptions
        {
            Endpoints = { $"127.0.0.1:{ports[0]}", $"127.0.0.1:{ports[1]}" },
            RequestTimeout = TimeSpan.Zero,
        });
        var error = await Assert.ThrowsAsync<EtcdException>(
            () => connection.ReadAsync(EtcdRange.Prefix(string.Empty), default));
        Assert.True(error.IsRetryable);
        var expected = ports.Order().Select(port => $"http://127.0.0.1:{port}: Connection refused");
        Assert.Equal($"No endpoint answered ({string.Join("; ", expected)}).", error.Message);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_user_logs_in_again_when_its_token_ends(ServerKind kind)
    {
        await using var cluster = await Cluster.StartAsync(kind);
        var options = new EtcdClientOptions
        {
            Endpoints = { cluster.Addresses[0].ToString() },
            UserName = "root",
            Password = "secret",
            RequestTimeout = TimeSpan.FromMinutes(1),
        };
        using var connection = new EtcdConnection(options);
        // Without users, the name is ignored.
        Assert.True((await connection.WriteAsync(new EtcdTransaction().Put("a", "1", 0), default)).IsApplied);
        await cluster.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = "root", Password = "secret" });
        await cluster.CallAsync<AuthRoleAddRequest, AuthRoleAddResponse>(new() { Name = "root" });
        await cluster.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "root", Role = "root" });
        await cluster.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());

        Assert.Equal(["a=1"], TextOf(await connection.ReadAsync(EtcdRange.Prefix(string.Empty), default)));
        await using var cache = new KeyRangeCache(connection, EtcdRange.Key("a"));
        Assert.Equal(["a=1"], TextOf((await cache.ReadNextAsync(default)).Keys));
        await using (var session = await connection.OpenSessionAsync(default))
        {
            Assert.False(session.IsLost);
        }

        using var other = new EtcdConnection(options with { Password = "wrong" });
        var error = await Assert.ThrowsAsync<EtcdException>(() => other.ReadAsync(EtcdRange.Key("a"), default));
        Assert.Equal("etcdserver: authentication failed, invalid user ID or password", error.Message);
        Assert.False(error.IsRetryable);
    }

    [Fact]
    public async Task Certificates_are_presented_and_checked()
    {
        var folder = Directory.CreateTempSubdirectory("sampan-etcd-client-").FullName;
        using (var files = new TlsFiles(folder))
        {
            await using var store = await new TestStore(files.OptionsOf(1)[0], tls: files.Client()).StartAsync();
            var options = new EtcdClientOptions
            {
                Endpoints = { store.Options.ClientUrls[0] },
                TrustedCaFile = files.AuthorityPath,
                CertificateFile = files.PathOf("client", "certificate.pem"),
                KeyFile = files.PathOf("client", "key.pem"),
                RequestTimeout = TimeSpan.Zero,
            };
            await store.PutAsync("a", "1");
            using var connection = new EtcdConnection(options with { RequestTimeout = TimeSpan.FromMinutes(1) });
            Assert.Equal(["a=1"], TextOf(await connection.ReadAsync(EtcdRange.Prefix(string.Empty), default)));

            using var untrusting = new EtcdConnection(options with { TrustedCaFile = null });
            var error = await Assert.ThrowsAsync<EtcdException>(
                () => untrusting.ReadAsync(EtcdRange.Key("a"), default));
            Assert.Contains("certificate is invalid", error.Message, StringComparison.Ordinal);
        }

        Directory.Delete(folder, recursive: true);
    }

    private static IEnumerable<string> TextOf(EtcdKeys keys) =>
        keys.All.Values.Select(key => $"{key.Key}={key.Text}").Order(StringComparer.Ordinal);
}
