using Sampan.Base;
using Sampan.TestClusters;
using Sampan.TestSupport.Network;

namespace Sampan.EtcdClient.Tests;

/// <summary>
/// Purpose: the changes that a cache reports lead to the keys of the cluster, after any mixture of changes and faults.
/// </summary>
[Trait("Level", "Slow")]
public sealed class RandomChangesTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private const int Steps = 400;
    private const ulong Seed = 19;

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task The_changes_lead_to_the_keys_of_the_cluster(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var link = new Link(cluster.Addresses[0]);
        using var connection = new EtcdConnection(new EtcdClientOptions
        {
            Endpoints = { link.Address },
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        await using var cache = new KeyRangeCache(connection, EtcdRange.Prefix("random/"));
        var changing = ChangeAsync(cluster, link);
        var seen = new Dictionary<string, string>();
        while (!seen.ContainsKey("random/end"))
        {
            var update = await cache.ReadNextAsync(default);
            foreach (var change in update.Changes)
            {
                Assert.Equal(seen.GetValueOrDefault(change.Key), change.Before?.Text);
                seen.Remove(change.Key);
                if (change.Now is { } now)
                {
                    seen.Add(change.Key, now.Text);
                }
            }

            Assert.Equal(TextOf(seen), TextOf(update.Keys));
        }

        await changing;
        Assert.Equal(TextOf(await connection.ReadAsync(EtcdRange.Prefix("random/"), default)), TextOf(seen));
    }

    private static async Task ChangeAsync(Cluster cluster, Link link)
    {
        var random = new Prng(Seed);
        for (var step = 0; step < Steps; step++)
        {
            var key = $"random/{random.NextBelow(8)}";
            await (random.Chance(1, 3) ? cluster.DeleteAsync(key) : cluster.PutAsync(key, $"{step}"));
            switch (random.NextBelow(40))
            {
                case 0:
                    link.Break();
                    break;
                case 1:
                    link.Cut();
                    break;
                case 2:
                    await cluster.CompactAsync();
                    break;
                case < 6:
                    link.Open();
                    break;
            }
        }

        link.Open();
        await cluster.PutAsync("random/end", "1");
    }

    private static string TextOf(EtcdKeys keys) =>
        TextOf(keys.All.ToDictionary(key => key.Key, key => key.Value.Text));

    private static string TextOf(Dictionary<string, string> values) => string.Join(
        ' ', values.OrderBy(value => value.Key, StringComparer.Ordinal).Select(value => $"{value.Key}={value.Value}"));
}
