using Microsoft.Extensions.Logging;
using Sampan.Connections;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;
using Sampan.TestSupport.Network;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: a session lasts while its process runs, and ends before the cluster deletes its keys.</summary>
[Trait("Level", "Slow")]
public sealed class EtcdSessionTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private static readonly TimeSpan _ttl = TimeSpan.FromSeconds(300);

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_session_is_renewed_and_its_end_deletes_its_keys(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var time = new EarlyTime();
        using var connection = Connect(cluster.Addresses[0].ToString(), time);
        var session = await connection.OpenSessionAsync(default);
        await connection.WriteAsync(new EtcdTransaction().Put("session/a", "1", 0, session.LeaseId), default);
        for (var i = 0; i < 5; i++)
        {
            await time.ElapseAsync(_ttl / 3);
            Assert.False(session.Lost.IsCancellationRequested);
        }

        await session.DisposeAsync();
        Assert.True(session.IsLost);
        Assert.Empty((await connection.ReadAsync(EtcdRange.Key("session/a"), default)).All);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_session_without_answers_is_lost_a_second_before_its_lease(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var time = new EarlyTime();
        var lines = new LogLines();
        await using var link = new Link(cluster.Addresses[0]);
        using var logs = lines.Factory();
        using var connection = Connect(link.Address, time, logs.CreateLogger("client"));
        await using var session = await connection.OpenSessionAsync(default);
        using var measurements = new Measurements();
        link.Cut();
        Assert.False(session.IsLost);
        await time.ElapseAsync(_ttl - TimeSpan.FromSeconds(1));
        Assert.True(session.IsLost);
        Assert.True(session.Lost.IsCancellationRequested);
        await lines.WhenAsync("is lost: no member has renewed its lease in time");
        Assert.Equal(1, measurements.Read("sampan.session.lost"));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_session_survives_a_dead_connection(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var time = new EarlyTime();
        await using var link = new Link(cluster.Addresses[0]);
        using var connection = Connect(link.Address, time);
        await using var session = await connection.OpenSessionAsync(default);
        link.Silence();
        await time.ElapseAsync(_ttl / 3);
        await time.ElapseAsync(CallLimits.Once.Attempt);

        // The next interval begins only after a renewal over another connection.
        await time.ElapseAsync(_ttl / 3);
        await time.ElapseAsync(_ttl / 3);
        Assert.False(session.IsLost);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_renewal_without_an_answer_also_moves_the_watches(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var time = new EarlyTime();
        await using var link = new Link(cluster.Addresses[0]);
        await using var other = new Link(cluster.Addresses[0]);
        using var connection = Connect($"{link.Address},{other.Address}", time);
        await using var session = await connection.OpenSessionAsync(default);
        await using var cache = new KeyRangeCache(connection, EtcdRange.Key("session/moved"));
        await cache.ReadNextAsync(default);
        link.Silence();
        other.Silence();
        var next = cache.ReadNextAsync(default);
        await cluster.PutAsync("session/moved", "1");
        await time.ElapseAsync(_ttl / 3);
        await time.ElapseAsync(CallLimits.Once.Attempt);
        Assert.Equal("1", (await next).Keys.Find("session/moved")?.Text);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_session_whose_lease_was_revoked_is_lost(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var time = new EarlyTime();
        using var connection = Connect(cluster.Addresses[0].ToString(), time);
        await using var session = await connection.OpenSessionAsync(default);
        await cluster.CallAsync<LeaseRevokeRequest, LeaseRevokeResponse>(new() { ID = session.LeaseId });
        var lost = new TaskCompletionSource();
        await using var registration = session.Lost.Register(lost.SetResult);
        await time.ElapseAsync(_ttl / 3);
        await lost.Task;
    }

    private static EtcdConnection Connect(string address, TimeProvider time, ILogger? logger = null) => new(
        new EtcdClientOptions { Endpoints = { address }, SessionTtl = _ttl },
        time,
        logger ?? Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance);
}
