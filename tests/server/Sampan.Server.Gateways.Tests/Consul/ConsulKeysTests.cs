using System.Text.Json.Nodes;
using Sampan.TestClusters;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>Purpose: keys, locks and sessions have the rules of Consul.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class ConsulKeysTests(SharedClusters clusters)
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Keys_are_written_read_and_deleted(ServerKind kind)
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(kind));
        Assert.Equal("404", await consul.SendAsync("GET kv/a%2Fb"));
        Assert.Equal("404", await consul.SendAsync("GET kv/a?keys"));
        Assert.Equal("404", await consul.SendAsync("GET kv/?recurse"));
        Assert.Equal("200 []", await consul.SendAsync("GET kv/?keys"));
        Assert.Equal("200 true", await consul.SendAsync("PUT kv/a%2Fb?cas=0&flags=7", "one"));
        Assert.Equal("200 false", await consul.SendAsync("PUT kv/a/b?cas=0", "two"));
        var (json, _) = await consul.ReadAsync("kv/a/b");
        Assert.Equal("a/b 7 b25l", $"{json[0]?["Key"]} {json[0]?["Flags"]} {json[0]?["Value"]}");
        Assert.Equal("200 true", await consul.SendAsync($"PUT kv/a/b?cas={json[0]?["ModifyIndex"]}", "two"));
        Assert.Equal("200 false", await consul.SendAsync($"DELETE kv/a/b?cas={json[0]?["ModifyIndex"]}"));
        Assert.Equal("200 two", await consul.SendAsync("GET kv/a/b?raw"));
        Assert.Equal("200 true", await consul.SendAsync("PUT kv/a/c/d", "\u0001"));
        Assert.Equal("200 true", await consul.SendAsync("PUT kv/a/c/e"));
        Assert.Equal("""200 ["a/b","a/c/d","a/c/e"]""", await consul.SendAsync("GET kv/?keys"));
        Assert.Equal("""200 ["a/b","a/c/"]""", await consul.SendAsync("GET kv/a/?keys&separator=/"));
        (json, _) = await consul.ReadAsync("kv/a/c?recurse");
        Assert.Equal(["AQ==", null], json.AsArray().Select(key => key?["Value"]?.GetValue<string>()));
        Assert.Equal("200 true", await consul.SendAsync("DELETE kv/a/c?recurse=1"));
        Assert.Equal("200 true", await consul.SendAsync("DELETE kv/none"));
        Assert.Equal("""200 ["a/b"]""", await consul.SendAsync("GET kv/?keys"));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_key_belongs_to_one_session_until_that_ends(ServerKind kind)
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(kind));
        var (first, second) = (
            await CreateAsync(consul, """{"Name":"first","TTL":"60s"}"""),
            await CreateAsync(consul, """{"TTL":"60s","Behavior":"delete","LockDelay":"0.001s"}"""));
        Assert.Equal("200 true", await consul.SendAsync($"PUT kv/lock?acquire={first}", "1"));
        Assert.Equal("200 false", await consul.SendAsync($"PUT kv/lock?acquire={second}", "2"));
        Assert.Equal("200 false", await consul.SendAsync($"PUT kv/lock?release={second}", "2"));
        Assert.Equal("200 true", await consul.SendAsync($"PUT kv/lock?acquire={first}", "3"));
        var (json, index) = await consul.ReadAsync("kv/lock");
        Assert.Equal($"1 {first}", $"{json[0]?["LockIndex"]} {json[0]?["Session"]}");

        // The query waits until the session has ended, which releases the key.
        var waiting = consul.ReadAsync($"kv/lock?index={index}");
        Assert.Equal("200 true", await consul.SendAsync($"PUT session/destroy/{first}"));
        Assert.Null((await waiting).Json[0]?["Session"]);
        Assert.Equal("200 true", await consul.SendAsync($"PUT kv/lock?acquire={second}", "4"));
        Assert.Equal("200 true", await consul.SendAsync("PUT kv/lock", "5"));
        Assert.Equal("2", $"{(await consul.ReadAsync("kv/lock")).Json[0]?["LockIndex"]}");
        Assert.Equal("200 true", await consul.SendAsync($"PUT session/destroy/{second}"));
        Assert.Equal("404", await consul.SendAsync("GET kv/lock"));
        Assert.Equal($"500 invalid session \"{second}\"", await consul.SendAsync($"PUT kv/lock?acquire={second}"));
        Assert.StartsWith(
            $"404 Session id '{second}' not found.", await consul.SendAsync($"PUT session/renew/{second}"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sessions_are_renewed_and_listed()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        var id = await CreateAsync(consul, """{"Name":"a","Node":"n","TTL":"10s","Checks":["serfHealth"]}""");
        var endless = await CreateAsync(consul, string.Empty);
        var renewed = JsonNode.Parse((await consul.SendAsync($"PUT session/renew/{id}"))[4..])?[0];
        Assert.Equal(
            "a n 10s release 15000000000",
            $"{renewed?["Name"]} {renewed?["Node"]} {renewed?["TTL"]} {renewed?["Behavior"]} {renewed?["LockDelay"]}");
        Assert.Equal(2, (await consul.ReadAsync("session/list")).Json.AsArray().Count);
        Assert.Equal(id, $"{Assert.Single((await consul.ReadAsync("session/node/n")).Json.AsArray())?["ID"]}");
        Assert.Equal(endless, $"{(await consul.ReadAsync($"session/info/{endless}")).Json[0]?["ID"]}");
        Assert.Equal("200 []", await consul.SendAsync("GET session/info/none"));
        Assert.StartsWith(
            "500 Invalid Session TTL: TTL is '0.5s'",
            await consul.SendAsync("PUT session/create", """{"TTL":"500ms"}"""),
            StringComparison.Ordinal);
        Assert.StartsWith(
            "400 Behavior is 'x'",
            await consul.SendAsync("PUT session/create", """{"Behavior":"x"}"""),
            StringComparison.Ordinal);
        Assert.StartsWith(
            "400 Checks is 'x'",
            await consul.SendAsync("PUT session/create", """{"Checks":["x"]}"""),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("😀", 128 * 1024, "{\"base64\":")]
    [InlineData("\"", 512 * 1024, "{\"base64\":")]
    [InlineData("a", 512 * 1024, "{\"value\":")]
    [InlineData("😀", 100, "{\"value\":")]
    public async Task Any_text_of_the_largest_size_is_stored(string character, int count, string form)
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        var value = string.Concat(Enumerable.Repeat(character, count));
        Assert.Equal("200 true", await consul.SendAsync("PUT kv/a", value));
        Assert.Equal($"200 {value}", await consul.SendAsync("GET kv/a?raw"));
        Assert.StartsWith(form, await consul.GetAsync("/consul/kv/a"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_that_is_too_large_for_the_cluster_is_not_reported_as_forbidden()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        Assert.Equal(
            "413 The request is larger than the cluster's --max-request-bytes.",
            await consul.SendAsync($"PUT kv/{new string('k', 400_000)}", new string('v', 500_000)));
    }

    [Theory]
    [InlineData("15", 15)]
    [InlineData("0", 0)]
    [InlineData("1.5", 1.5)]
    [InlineData("null", 15)]
    [InlineData("2000000000", 2)]
    [InlineData("\"3s\"", 3)]
    [InlineData("\"2m\"", 60)]
    public async Task The_lock_delay_has_seconds_or_nanoseconds(string delay, double seconds)
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        var id = await CreateAsync(consul, $$"""{"TTL":"10s","LockDelay":{{delay}}}""");
        var (json, _) = await consul.ReadAsync($"session/info/{id}");
        Assert.Equal(seconds * 1e9, json[0]?["LockDelay"]?.GetValue<double>());
    }

    private static async Task<string> CreateAsync(ConsulCalls consul, string session)
    {
        var answer = await consul.SendAsync("PUT session/create", session);
        Assert.StartsWith("200 {", answer, StringComparison.Ordinal);
        return $"{JsonNode.Parse(answer[4..])?["ID"]}";
    }
}
