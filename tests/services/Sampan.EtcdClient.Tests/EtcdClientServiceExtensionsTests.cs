using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport.Clocks;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: a program has one connection and one session, and both end with it.</summary>
[Trait("Level", "Slow")]
public sealed class EtcdClientServiceExtensionsTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private static readonly TimeSpan _ttl = TimeSpan.FromSeconds(300);

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task The_parts_of_a_program_share_a_session_that_ends_with_it(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var observer = cluster.Connect();
        EtcdConnection connection;
        await using (var program = new ServiceCollection().AddPatientEtcdClient(cluster.Addresses[0].ToString())
            .BuildServiceProvider())
        {
            connection = program.GetRequiredService<EtcdConnection>();
            var shared = program.GetRequiredService<EtcdSharedSession>();
            var sessions = await Task.WhenAll(shared.GetAsync(default), shared.GetAsync(default));
            Assert.Same(sessions[0], sessions[1]);
            await connection.WriteAsync(
                new EtcdTransaction().Put("shared/a", "1", revision: 0, sessions[0].LeaseId), default);
            Assert.Single((await observer.ReadAsync(EtcdRange.Key("shared/a"), default)).All);
        }

        Assert.Empty((await observer.ReadAsync(EtcdRange.Key("shared/a"), default)).All);
        await Assert.ThrowsAsync<ObjectDisposedException>(
            () => connection.ReadAsync(EtcdRange.Key("shared/a"), default));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_lost_session_is_replaced(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var time = new EarlyTime();
        using var connection = new EtcdConnection(
            new EtcdClientOptions { Endpoints = { cluster.Addresses[0].ToString() }, SessionTtl = _ttl },
            time,
            NullLogger.Instance);
        await using var shared = new EtcdSharedSession(connection);
        var first = await shared.GetAsync(default);
        await cluster.CallAsync<LeaseRevokeRequest, LeaseRevokeResponse>(new() { ID = first.LeaseId });
        var lost = new TaskCompletionSource();
        await using var registration = first.Lost.Register(lost.SetResult);
        await time.ElapseAsync(_ttl / 3);
        await lost.Task;

        var second = await shared.GetAsync(default);
        Assert.False(second.IsLost);
        Assert.NotEqual(first.LeaseId, second.LeaseId);
    }

    [Fact]
    public void Wrong_calls_fail_at_once()
    {
        var services = new ServiceCollection();
        var error = Assert.Throws<ArgumentException>(() => services.AddEtcdClient("ftp://a"));
        Assert.StartsWith("Endpoints:0 is \"ftp://a\"; it must be", error.Message, StringComparison.Ordinal);
        error = Assert.Throws<ArgumentException>(() => services.AddEtcdClient("a:1", options => options.Root = "x/"));
        Assert.StartsWith("Root is \"x/\"", error.Message, StringComparison.Ordinal);

        services.AddEtcdClient("a:1");
        Assert.Throws<InvalidOperationException>(() => services.AddEtcdClient("a:1"));
    }
}
