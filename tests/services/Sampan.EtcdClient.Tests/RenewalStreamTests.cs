using Grpc.Core;
using Sampan.Connections;
using Sampan.TestClusters;
using Sampan.TestSupport.Network;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: a renewal fails in one way when its connection breaks, at whatever moment.</summary>
[Trait("Level", "Slow")]
public sealed class RenewalStreamTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    // The connection has to break during a write, which happens in some of these attempts.
    private const int Connections = 50;

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_broken_connection_is_an_RpcException(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var link = new Link(cluster.Addresses[0]);
        using var connection = new EtcdConnection(new EtcdClientOptions
        {
            Endpoints = { link.Address },
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        await using var session = await connection.OpenSessionAsync(default);
        using var stream = new RenewalStream(session.LeaseId);
        for (var i = 0; i < Connections; i++)
        {
            await stream.RenewAsync(connection.Endpoints.Current, default);
            var renewals = RenewAsync(stream, connection.Endpoints.Current);
            link.Break();
            await Assert.ThrowsAsync<RpcException>(() => renewals);
        }
    }

    private static async Task RenewAsync(RenewalStream stream, Endpoint endpoint)
    {
        while (true)
        {
            await stream.RenewAsync(endpoint, default);
        }
    }
}
