using System.Globalization;
using Sampan.TestClusters;
using Sampan.TestSupport.Clocks;
using Sampan.TestSupport.Network;
using Sampan.Watches;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: a cache has what the cluster has, whatever happens to the connection and to the history.</summary>
[Trait("Level", "Slow")]
public sealed class KeyRangeCacheTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Changes_arrive_in_order(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await cluster.PutAsync("order/a", "1");
        using var connection = cluster.Connect();
        await using var cache = new KeyRangeCache(connection, EtcdRange.Prefix("order/"));
        Assert.Equal(["order/a: -> 1"], TextOf(await cache.ReadNextAsync(default)));

        await cluster.PutAsync("order/b", "1");
        await cluster.PutAsync("other", "1");
        await cluster.PutAsync("order/a", "2");
        await cluster.DeleteAsync("order/b");
        Assert.Equal(
            ["order/b: -> 1", "order/a: 1 -> 2", "order/b: 1 -> "], await ReadAsync(cache, changes: 3));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Deletions_are_found_after_an_outage_with_a_compaction(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await cluster.PutAsync("gap/a", "1");
        await cluster.PutAsync("gap/b", "1");
        await using var link = new Link(cluster.Addresses[0]);
        using var connection = new EtcdConnection(new EtcdClientOptions { Endpoints = { link.Address } });
        await using var cache = new KeyRangeCache(connection, EtcdRange.Prefix("gap/"));
        await cache.ReadNextAsync(default);

        link.Cut();
        await cluster.DeleteAsync("gap/a");
        await cluster.PutAsync("gap/c", "1");
        await cluster.CompactAsync();
        var next = cache.ReadNextAsync(default);
        link.Open();
        Assert.Equal(["gap/a: 1 -> ", "gap/c: -> 1"], TextOf(await next));
        await cluster.PutAsync("gap/c", "2");
        Assert.Equal(["gap/c: 1 -> 2"], TextOf(await cache.ReadNextAsync(default)));
        Assert.Null(cache.Failure);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task The_connection_can_be_replaced_between_two_reads(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        await using var cache = new KeyRangeCache(connection, EtcdRange.Prefix("replaced/"));
        await cache.ReadNextAsync(default);

        connection.Endpoints.Abandon(connection.Endpoints.Current);
        await cluster.PutAsync("replaced/a", "1");
        Assert.Equal(["replaced/a: -> 1"], TextOf(await cache.ReadNextAsync(default)));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_cluster_with_another_history_is_recognized(ServerKind kind)
    {
        // As after a backup was restored: the same first change, then others up to a higher revision.
        await using var old = await Cluster.StartAsync(kind);
        await using var restored = await Cluster.StartAsync(kind);
        foreach (var cluster in new[] { old, restored })
        {
            await cluster.PutAsync("a", "1");
        }

        await using var link = new Link(old.Addresses[0]);
        using var connection = new EtcdConnection(new EtcdClientOptions { Endpoints = { link.Address } });
        await using var cache = new KeyRangeCache(connection, EtcdRange.Prefix(string.Empty));
        await cache.ReadNextAsync(default);
        await old.PutAsync("b", "1");
        await cache.ReadNextAsync(default);

        await restored.PutAsync("b", "2");
        await restored.PutAsync("c", "1");
        link.Open(restored.Addresses[0]);
        link.Break();
        Assert.Equal(["b: 1 -> 2", "c: -> 1"], TextOf(await cache.ReadNextAsync(default)));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_silent_connection_is_replaced(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var time = new EarlyTime();
        await using var link = new Link(cluster.Addresses[0]);
        using var connection = new EtcdConnection(
            new EtcdClientOptions { Endpoints = { link.Address } },
            time,
            Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance);
        await using var cache = new KeyRangeCache(connection, EtcdRange.Prefix("silent/"));
        await cache.ReadNextAsync(default);

        // A member that answers keeps its connection.
        var next = cache.ReadNextAsync(default);
        await time.ElapseAsync(EndpointWatch.Silence);
        await time.ElapseAsync(EndpointWatch.Silence);
        await cluster.PutAsync("silent/a", "1");
        Assert.Equal(["silent/a: -> 1"], TextOf(await next));
        Assert.Null(cache.Failure);

        link.Silence();
        next = cache.ReadNextAsync(default);
        await cluster.PutAsync("silent/a", "2");
        await time.ElapseAsync(EndpointWatch.Silence);
        await time.ElapseAsync(EndpointWatch.AnswerTimeout);
        Assert.Equal(["silent/a: 1 -> 2"], TextOf(await next));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Nothing_is_missed_or_reordered_while_leaders_and_connections_change(ServerKind kind)
    {
        const int Changes = 120;
        await using var cluster = await Cluster.StartAsync(kind, members: 3);
        var links = cluster.Addresses.Select(address => new Link(address)).ToArray();
        using var connection = new EtcdConnection(
            new EtcdClientOptions { Endpoints = [.. links.Select(link => link.Address)] });
        await using var cache = new KeyRangeCache(connection, EtcdRange.Prefix("n/"));
        await cluster.PutAsync("n/number", "0");
        var seen = NumberOf((await cache.ReadNextAsync(default)).Keys.Find("n/number"));
        var writing = WriteAsync(cluster, links, Changes);
        while (seen < Changes)
        {
            foreach (var change in (await cache.ReadNextAsync(default)).Changes)
            {
                Assert.Equal((seen, seen + 1), (NumberOf(change.Before), NumberOf(change.Now)));
                seen++;
            }
        }

        await writing;
        Array.ForEach(links, link => link.Break());
        foreach (var link in links)
        {
            await link.DisposeAsync();
        }
    }

    private static int NumberOf(EtcdKeyValue? key) => int.Parse(key?.Text ?? "-1", CultureInfo.InvariantCulture);

    private static async Task WriteAsync(Cluster cluster, Link[] links, int changes)
    {
        for (var number = 1; number <= changes; number++)
        {
            await cluster.PutAsync("n/number", $"{number}");
            if (number % 20 == 0)
            {
                Array.ForEach(links, link => link.Break());
            }

            if (number % 50 == 0)
            {
                await cluster.MoveLeaderAsync();
            }
        }
    }

    private static async Task<List<string>> ReadAsync(KeyRangeCache cache, int changes)
    {
        var read = new List<string>();
        while (read.Count < changes)
        {
            read.AddRange(TextOf(await cache.ReadNextAsync(default)));
        }

        return read;
    }

    private static IEnumerable<string> TextOf(EtcdUpdate update) =>
        update.Changes.Select(change => $"{change.Key}: {change.Before?.Text + " "}-> {change.Now?.Text}"
            .Replace(":  ->", ": ->", StringComparison.Ordinal));
}
