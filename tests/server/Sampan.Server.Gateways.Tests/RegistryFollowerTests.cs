using Sampan.Server.Gateways.Registry;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Server.Gateways.Tests;

/// <summary>Purpose: DNS, Prometheus and Consul's API get the newest services, also after a failure.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class RegistryFollowerTests(SharedClusters clusters)
{
    private static readonly RegistryChange _instance = new(
        "/sampan/services/orders/10.0.0.7:80", """{"uris":{"http":"http://10.0.0.7:80"}}"""u8.ToArray());

    [Fact]
    public async Task Services_are_read_again_after_an_unexpected_failure()
    {
        var (time, lines) = (new EarlyTime(), new LogLines());
        await using var follower = new RegistryFollower(new FailingRegistry(), "/sampan", time, lines);
        follower.Start();
        await lines.WhenAsync("the loop 'registry of services' has failed");
        await time.ElapseAsync(TimeSpan.FromSeconds(1));
        await follower.HasRead;
        Assert.Equal(["orders"], follower.Current?.Keys);
    }

    [Fact]
    public async Task The_registry_of_a_cluster_can_be_read_again()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync("/again/services/orders/a", "{}");
        using var connection = new EtcdConnection(
            new EtcdClientOptions { Endpoints = { $"{cluster.Addresses[0]}" }, Root = "/again" });
        var registry = new ClusterRegistry(connection);
        for (var i = 0; i < 2; i++)
        {
            Assert.Equal("/again/services/orders/a", Assert.Single(await registry.ReadNextAsync(default)).Key);
            await registry.DisposeAsync();
        }
    }

    /// <summary>Fails once, and then has one instance.</summary>
    private sealed class FailingRegistry : IRegistrySource
    {
        private int _reads;

        public Task<IReadOnlyList<RegistryChange>> ReadNextAsync(CancellationToken cancellation) => ++_reads switch
        {
            1 => Task.FromException<IReadOnlyList<RegistryChange>>(new InvalidOperationException("a bug")),
            2 => Task.FromResult<IReadOnlyList<RegistryChange>>([_instance]),
            _ => new TaskCompletionSource<IReadOnlyList<RegistryChange>>().Task.WaitAsync(cancellation),
        };

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
