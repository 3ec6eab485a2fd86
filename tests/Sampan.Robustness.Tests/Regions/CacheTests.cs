using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Regions;

/// <summary>Purpose: ASP.NET Core's sessions and HybridCache lose nothing while members are killed.</summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Slow")]
public sealed class CacheTests
{
    [Fact]
    public async Task Sessions_and_cached_values_survive_the_kill_of_each_member()
    {
        using var cluster = new MemberCluster();
        await cluster.ReadyAsync(0, 1, 2);
        await using var app = await StartAsync(cluster);
        var store = app.Services.GetRequiredService<SampanClient>().KeyValues();
        var hybrid = app.Services.GetRequiredService<HybridCache>();
        var shared = new HybridCacheEntryOptions { Flags = HybridCacheEntryFlags.DisableLocalCache };
        await hybrid.SetAsync("price", 30, shared);
        await CheckExpirationAsync(cluster, app.Services.GetRequiredService<IDistributedCache>(), store);
        using var end = new CancellationTokenSource();
        var visits = new int[8];
        var visitors = Task.WhenAll(visits.Select((_, visitor) => VisitAsync(visitor)));

        // The client was given only the first member, which is killed last.
        foreach (var member in (int[])[2, 1, 0])
        {
            cluster.Members[member].Kill();
            var before = visits.ToArray();
            await cluster.UntilAsync("more visits", () => Task.FromResult(
                visitors.IsCompleted || visits.Zip(before).All(pair => pair.First > pair.Second + 10)));
            Assert.Equal(30, await hybrid.GetOrCreateAsync("price", _ => ValueTask.FromResult(0), shared));
            cluster.Members[member].Start();
            await cluster.ReadyAsync(0, 1, 2);
        }

        await end.CancelAsync();
        await visitors;
        await hybrid.RemoveAsync("price");
        Assert.Null(await store.GetAsync("cache/price"));

        async Task VisitAsync(int visitor)
        {
            using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            while (!end.IsCancellationRequested)
            {
                Assert.Equal($"{++visits[visitor]}", await browser.GetStringAsync(app.Urls.Single()));
            }
        }
    }

    private static async Task CheckExpirationAsync(MemberCluster cluster, IDistributedCache cache, KeyValueStore store)
    {
        var (hour, day) = (TimeSpan.FromHours(1), TimeSpan.FromDays(1));
        await cache.SetAsync("brief", [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromMilliseconds(1) });
        await cache.SetAsync("sliding", [], new() { SlidingExpiration = hour });
        await cache.SetAsync("both", [1], new() { SlidingExpiration = day, AbsoluteExpirationRelativeToNow = hour });
        var before = (await store.GetAsync("cache/sliding"))?.ExpiresAt;

        await cluster.UntilAsync("the entry expires", async () => await cache.GetAsync("brief") is null);
        Assert.Equal(0, (await cache.GetAsync("sliding"))?.Length);
        await cache.RefreshAsync("both");
        Assert.True((await store.GetAsync("cache/sliding"))?.ExpiresAt > before);
        Assert.True((await store.GetAsync("cache/both"))?.ExpiresAt < before + hour);

        await store.PutAsync("cache/foreign", "no entry of the cache");
        Assert.Null(await cache.GetAsync("foreign"));
    }

    private static async Task<WebApplication> StartAsync(MemberCluster cluster)
    {
        await cluster.UntilAsync("all members have their URLs", async () =>
            (await cluster.CallAsync<Protocol.Etcd.MemberListRequest, Protocol.Etcd.MemberListResponse>(0, new()))
            .Members.All(member => member.ClientURLs.Count > 0));
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddDataProtection().UseEphemeralDataProtectionProvider();
        builder.Services.AddSampanCache(prefix: "cache/").AddSession().AddHybridCache();
        builder.Services.AddSampanClient(options =>
        {
            options.Addresses = [$"{cluster.Members[0].Endpoint}"];
            options.RequestTimeout = TimeSpan.FromMinutes(1);
        });
        var app = builder.Build();
        app.Urls.Add($"http://{IPAddress.Loopback}:0");
        app.UseSession();
        app.Run(async context =>
        {
            await context.Session.LoadAsync();
            var visits = (context.Session.GetInt32("visits") ?? 0) + 1;
            context.Session.SetInt32("visits", visits);
            await context.Session.CommitAsync();
            await context.Response.WriteAsync($"{visits}");
        });
        await app.StartAsync();
        return app;
    }
}
