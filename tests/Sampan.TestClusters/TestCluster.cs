using System.Net.Security;
using Sampan.Server.Options;

namespace Sampan.TestClusters;

/// <summary>Stores that run at the same time in this process.</summary>
public sealed class TestCluster : IAsyncDisposable
{
    private TestCluster(IReadOnlyList<TestStore> stores) => Stores = stores;

    public IReadOnlyList<TestStore> Stores { get; }

    internal static Task<TestCluster> StartAsync(
        IReadOnlyList<ServerOptions> options, SslClientAuthenticationOptions? tls = null) =>
        StartAsync([.. options.Select(each => new TestStore(each, tls: tls))]);

    /// <summary>Starts these stores together. None of them is ready before a quorum has started.</summary>
    public static async Task<TestCluster> StartAsync(IReadOnlyList<TestStore> stores)
    {
        var cluster = new TestCluster(stores);
        await Task.WhenAll(cluster.Stores.Select(store => store.StartAsync()));
        return cluster;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var store in Stores)
        {
            await store.DisposeAsync();
        }
    }
}
