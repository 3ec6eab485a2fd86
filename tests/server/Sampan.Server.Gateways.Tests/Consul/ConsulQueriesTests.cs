using Sampan.TestClusters;
using Sampan.TestSupport.Clocks;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>Purpose: queries wait for changes, and requests that the server does not support are refused.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class ConsulQueriesTests(SharedClusters clusters)
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_query_waits_for_a_change_of_its_keys(ServerKind kind)
    {
        var time = new EarlyTime();
        await using var consul = new ConsulCalls(await clusters.GetAsync(kind), time);
        await consul.SendAsync("PUT kv/a/1");
        await consul.SendAsync("PUT kv/b");
        var (json, index) = await consul.ReadAsync("kv/a/?recurse");
        var modified = json[0]?["ModifyIndex"]?.GetValue<long>() ?? 0;

        // Nothing changes, so the client gets the same index.
        var waiting = consul.ReadAsync($"kv/a/1?index={modified}");
        await time.ElapseAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(modified, (await waiting).Index);
        waiting = consul.ReadAsync($"kv/a/1?index={modified}&wait=1h");
        await time.ElapseAsync(TimeSpan.FromMinutes(10));
        Assert.Equal(modified, (await waiting).Index);

        // The deletion of a key is a change too, and it is noticed if it happened before the query.
        await consul.SendAsync("PUT kv/a/2");
        (_, var next) = await consul.ReadAsync($"kv/a/?recurse&index={index}");
        Assert.InRange(next, index + 1, long.MaxValue);
        await consul.SendAsync("DELETE kv/a/2");
        await consul.SendAsync("PUT kv/b");
        (json, index) = await consul.ReadAsync($"kv/a/?recurse&index={next}");
        Assert.Single(json.AsArray());

        // The client knows an index from before the restore of a backup.
        (_, next) = await consul.ReadAsync($"kv/a/?recurse&index={long.MaxValue}");
        Assert.InRange(next, index, long.MaxValue - 1);
    }

    [Theory]
    [InlineData("PUT catalog/register", "501 /v1/catalog/register is not a part of Consul's API that Sampan has.")]
    [InlineData("POST kv/a", "405 The method is POST; it must be one of GET PUT DELETE.")]
    [InlineData("GET kv/a?filter=x", "400 filter is 'x', but this parameter is not supported.")]
    [InlineData("GET kv/a?dc=x", "500 No path to datacenter: dc is 'x'; it must be dc1.")]
    [InlineData("GET kv/a?index=x", "400 index is 'x'; it must be a number.")]
    [InlineData("GET kv/a?index=1&wait=x", "400 wait is 'x'; it must be a duration, such as 10s or 1m30s.")]
    [InlineData("PUT kv/", "400 Missing key name. It follows /v1/kv/ in the path.")]
    [InlineData("PUT kv/a?cas=1&acquire=x", "400 The request has cas and acquire; it must have one of them.")]
    [InlineData("DELETE kv/a?cas=1&recurse", "400 The request has cas and recurse; it must have one of them.")]
    [InlineData("PUT kv/a?cas=", "400 cas is ''; it must be a number.")]
    [InlineData("DELETE kv/a?cas=", "400 cas is ''; it must be a number.")]
    [InlineData(
        "PUT agent/service/maintenance/x", "404 Unknown service ID 'x'. It is not registered, or was removed.")]
    [InlineData("GET health/state/x", "400 The state is 'x'; it must be any, passing, warning or critical.")]
    public async Task Wrong_requests_are_refused(string request, string answer)
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        Assert.Equal(answer, await consul.SendAsync(request));
    }

    [Fact]
    public async Task Without_a_cluster_clients_get_the_error_of_Consul()
    {
        await using var consul = new ConsulCalls(
            new EtcdClientOptions { Endpoints = ["http://127.0.0.1:1"], RequestTimeout = TimeSpan.Zero });
        Assert.StartsWith(
            "500 No cluster leader: No endpoint answered", await consul.SendAsync("GET health/service/orders"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Large_values_and_requests_of_web_pages_are_refused()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        Assert.Equal("200 true", await consul.SendAsync("PUT kv/a", new string('"', 512 * 1024)));
        Assert.Equal(
            "413 The body of the request has more than 524288 bytes, which is the limit.",
            await consul.SendAsync("PUT kv/a", new string('"', (512 * 1024) + 1)));
        const string Refusal = "403 Permission denied: web pages may not use this API.";
        Assert.Equal(Refusal, await consul.SendAsync("PUT kv/a", "x", ("Origin", "http://example.org")));
        Assert.Equal(Refusal, await consul.SendAsync("GET kv/a", "", ("Sec-Fetch-Site", "cross-site")));
    }
}
