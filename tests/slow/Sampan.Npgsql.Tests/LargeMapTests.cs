using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.Documents;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Purpose: the change of one tenant stores little, and each reader gets the whole map or an error.</summary>
[Collection(Site.Name)]
[Trait("Level", "Nightly"), Trait("Part", "services")]
public sealed class LargeMapTests(Site site)
{
    [PostgresFact]
    public async Task Each_change_of_a_tenant_stores_less_than_10_KB_in_a_map_that_exceeds_one_key()
    {
        var map = await CreateAsync(tenants: 11_000);
        using var service = new TenantService(site, map);
        Func<Task>[] changes =
        [
            () => service.AddAsync("0"), () => service.Shards.SuspendTenantAsync("0", default),
            () => map.MoveAsync("a", isOnline: false), () => service.Shards.RemoveTenantAsync("0", default),
        ];
        foreach (var change in changes)
        {
            var before = (await map.ReadKeysAsync()).Revision;
            await change();
            var written = (await map.ReadKeysAsync()).All.Values.Where(key => key.ModRevision > before);
            Assert.InRange(written.Sum(key => key.Key.Length + key.Value.Length), 1, 5_000);
        }

        Assert.Equal(11_000, (await map.Run.Document.ReadAsync(default)).Shards.Count);
    }

    [PostgresFact]
    public async Task Old_releases_are_deleted_while_history_rollouts_and_rollbacks_stay_exact()
    {
        var map = await CreateAsync(tenants: 200);
        var (name, random) = ($"shards-{map.Name}", new Random(1));
        var publisher = new DocumentPublisher(site.Cluster, name, "test", TimeProvider.System);
        var (expected, follower) = (new Dictionary<int, string>(), new DocumentReader(site.Cluster, name));
        for (var i = 1; i <= 200; i++)
        {
            var (number, draft) = await publisher.ChangeAsync(
                next =>
                {
                    next.Values.Remove(next.Values.Keys.ElementAt(random.Next(next.Values.Count)));
                    next.Values[$"{(char)random.Next('a', 'z')}{i}"] = i % 5 == 0 ? null : "new";
                },
                i % 14 == 0 ? new Rollout { Percent = 10 } : null,
                note: null,
                default);
            expected[number ?? 0] = string.Join(' ', draft.Values);
            await CheckAsync(follower, number ?? 0);
            await (i % 7 == 0 ? publisher.RollBackAsync(default) : Task.CompletedTask);
        }

        foreach (var number in expected.Keys.TakeLast(DocumentPublisher.ReleasesMax).Where((_, i) => i % 9 == 0))
        {
            await CheckAsync(new DocumentReader(site.Cluster, name), number);
        }

        Assert.InRange((await map.ReadKeysAsync()).All.Count, 100, 150);
        var last = expected.Keys.Max();
        await site.Cluster.WriteAsync(
            new EtcdTransaction().Delete(EtcdRange.Key($"/sampan/config/{name}/releases/{last - 1}")), default);
        await Assert.ThrowsAsync<PublishException>(() => CheckAsync(new DocumentReader(site.Cluster, name), last));

        async Task CheckAsync(DocumentReader reader, int number) =>
            Assert.Equal(expected[number], string.Join(' ', (await reader.ReadReleaseAsync(number, default)).Values));
    }

    [PostgresFact]
    public async Task A_large_map_stores_only_changes_whatever_its_instances_and_settings_say()
    {
        var map = await CreateAsync(tenants: 100);
        var (name, record) = ($"shards-{map.Name}", $"/sampan/applied/{map.Name}/old");
        await site.Cluster.WriteAsync(
            new EtcdTransaction().Put(record, $$$"""{"releases":{"{{{name}}}":1},"rejected":{}}"""), default);
        Assert.Null(await CountValuesAsync("ShardReleases:Format", "1"));

        async Task<int?> CountValuesAsync(string setting, string value)
        {
            var number = await map.Run.Document.PublishAsync([new(setting, value)], "test", default);
            var stored = (await map.ReadKeysAsync()).All[$"/sampan/config/{name}/releases/{number}"];
            return JsonElement.Parse(stored.Text).TryGetProperty("values", out var all) ? all.GetPropertyCount() : null;
        }
    }

    [PostgresFact]
    public async Task Format_2_is_read_and_reaches_the_last_good_file()
    {
        var path = Path.Combine(RepositoryRoot.Path, "tests/compatibility/shard-releases-2.json");
        var (name, file) = (site.NewMap().Name, Path.Combine(site.Folder, Path.GetRandomFileName()));
        var stored = JsonElement.Parse((await File.ReadAllTextAsync(path)).Replace("crm", name));
        foreach (var key in stored.EnumerateObject())
        {
            await site.Cluster.WriteAsync(
                new EtcdTransaction().Put($"/sampan/config/shards-{name}/{key.Name}", $"{key.Value}"), default);
        }

        foreach (var endpoint in new[] { site.Endpoint, $"127.0.0.1:{Ports.Take(1)[0]}" })
        {
            var builder = Host.CreateEmptyApplicationBuilder(settings: null);
            var timeout = endpoint == site.Endpoint ? TimeSpan.FromMinutes(1) : TimeSpan.FromMilliseconds(100);
            builder.Configuration.AddSampanConfiguration(
                endpoint, [name], options => (options.LastGoodFile, options.StartTimeout) = (file, timeout));
            builder.AddShardedNpgsql(name);
            using var host = builder.Build();
            Assert.Equal(["acme"], host.Services.GetRequiredService<ShardedDataSource>().Shards);
        }
    }

    // The tenants have no databases.
    private async Task<TestMap> CreateAsync(int tenants)
    {
        var map = await site.CreateTenantsAsync();
        var document = map.Run.Document;
        await document.ChangeAsync(
            values =>
            {
                foreach (var tenant in Enumerable.Range(0, tenants).Select(number => $"tenant{number:00000}"))
                {
                    values[document.Setting($"Places:{tenant}")] = "a";
                    values[document.Setting($"Databases:{tenant}")] = $"{map.Name}_{tenant}_5f0c19e2ab";
                }
            },
            "fill",
            default);
        return map;
    }
}
