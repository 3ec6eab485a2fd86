using System.Net;
using System.Text;
using System.Text.Json;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Endpoints;

/// <summary>Purpose: etcd's methods can be called with JSON on the client port.</summary>
[Trait("Level", "Slow")]
public sealed class GatewayTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-gateway-").FullName;
    private TestStore? _store;

    private TestStore Store => _store ?? throw new InvalidOperationException("not started");

    public async Task InitializeAsync()
    {
        _store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await _store.PutAsync("foo", "bar");
    }

    public async Task DisposeAsync()
    {
        await Store.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("/v3")]
    [InlineData("/v3beta")]
    [InlineData("/v3alpha")]
    public async Task Keys_are_read_and_written(string prefix)
    {
        Assert.Equal(
            """[{"key":"Zm9v","create_revision":"2","mod_revision":"2","version":"1","value":"YmFy"}]""",
            (await PostAsync(prefix + "/kv/range", """{"key":"Zm9v"}""")).GetProperty("kvs").GetRawText());
        var put = await PostAsync(prefix + "/kv/put", """{"key":"Zm9v","value":"YmF6","prev_kv":true}""");
        Assert.Equal("YmFy", put.GetProperty("prev_kv").GetProperty("value").GetString());
        var txn = await PostAsync(prefix + "/kv/txn", """
            {"compare":[{"key":"Zm9v","target":"VALUE","value":"YmF6"}],
             "success":[{"request_delete_range":{"key":"Zm9v"}},{"request_range":{"key":"Zm9v"}}]}
            """);
        Assert.True(txn.GetProperty("succeeded").GetBoolean());
        var deleted = txn.GetProperty("responses")[0].GetProperty("response_delete_range").GetProperty("deleted");
        Assert.Equal("1", deleted.GetString());
        var revision = txn.GetProperty("header").GetProperty("revision").GetString();
        await PostAsync(prefix + "/kv/compaction", $$"""{"revision":{{revision}}}""");
        Assert.Null(await Store.GetAsync("foo"));
    }

    [Fact]
    public async Task Errors_are_those_of_etcd()
    {
        using var response = await SendAsync("/v3/kv/range", """{"key":"Zm9v","revision":"99"}""");
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        const string Text = "etcdserver: mvcc: required revision is a future revision";
        Assert.Equal(
            $$"""{"error":"{{Text}}","message":"{{Text}}","code":11}""", await response.Content.ReadAsStringAsync());
    }

    /// <summary>A response is larger than the limit of a request, and is sent in parts.</summary>
    [Fact]
    public async Task Large_ranges_are_complete()
    {
        var value = Convert.ToBase64String(new byte[1_000_000]);
        for (var i = 0; i < 4; i++)
        {
            var key = Convert.ToBase64String([(byte)'l', (byte)i]);
            await PostAsync("/v3/kv/put", $$"""{"key":"{{key}}","value":"{{value}}"}""");
        }

        var range = await PostAsync("/v3/kv/range", """{"key":"bA==","range_end":"AA=="}""");
        Assert.Equal(4, range.GetProperty("kvs").GetArrayLength());
        Assert.All(
            range.GetProperty("kvs").EnumerateArray(),
            pair => Assert.Equal(value, pair.GetProperty("value").GetString()));
    }

    /// <summary>Both ways to call a method count as one.</summary>
    [Fact]
    public async Task Calls_are_counted_with_those_of_grpc()
    {
        await PostAsync("/v3/maintenance/status", "{}");
        await Store.CallAsync<StatusRequest, StatusResponse>(new StatusRequest());
        Assert.Contains(
            "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Status\","
            + "grpc_service=\"etcdserverpb.Maintenance\",grpc_type=\"unary\"} 2\n",
            await Store.Http.GetStringAsync("/metrics"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_path_is_not_found()
    {
        using var response = await SendAsync("/v3/kv/nothing", "{}");
        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.Equal("Not Found\n", await response.Content.ReadAsStringAsync());
    }

    private async Task<JsonElement> PostAsync(string path, string json)
    {
        using var response = await SendAsync(path, json);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        using var document = JsonDocument.Parse(text);
        return document.RootElement.Clone();
    }

    private Task<HttpResponseMessage> SendAsync(string path, string json) =>
        Store.Http.PostAsync(path, new StringContent(json, Encoding.UTF8, "application/json"));
}
