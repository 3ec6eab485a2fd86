using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: the page's requests for the queue need the user's rights, and come from no other site.</summary>
[Trait("Level", "Slow")]
public sealed class QueuePageTests : IDisposable
{
    private const string Dead = "a.g.dead";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-queue-page-").FullName;
    private readonly HttpClient _http = new();

    [Fact]
    public async Task Each_request_needs_its_permissions()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0] with { HasPage = true })
            .StartAsync();
        _http.BaseAddress = new Uri(member.Options.ClientUrls[0]);
        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync(Dead);
        for (var i = 0; i < 21; i++)
        {
            Assert.Equal(i, (await socket.ProduceAsync(Dead)).Offset);
        }

        foreach (var name in (string[])["root", "ann"])
        {
            await PostAsync("auth/user/add", new { name, password = "right" });
            await PostAsync("auth/role/add", new { name });
            await PostAsync("auth/user/grant", new { user = name, role = name });
        }

        foreach (var (key, permType) in ((string, string)[])
        [
            ($"messages/{Dead}", "READ"), ("consumers/g", "READ"), ("messages/b.g.dead", "READ"),
            ("topics/b.g.dead", "WRITE"),
        ])
        {
            var perm = new { permType, key = Encoding.UTF8.GetBytes($"/sampan/{key}") };
            await PostAsync("auth/role/grant", new { name = "ann", perm });
        }

        await PostAsync("auth/enable", new { });
        await RefuseAsync("Find", new { topic = Dead }, "user name is empty");
        var login = await PostAsync("auth/authenticate", new { name = "ann", password = "right" });
        _http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", $"{login?["token"]}");

        var (ids, from) = (new List<string>(), (JsonNode?)new JsonObject());
        for (var pages = 0; from is not null && pages < 30; pages++)
        {
            var page = await PostAsync("page/queue/Find", new { topic = Dead, from });
            ids.AddRange((page?["messages"]?.AsArray() ?? []).Select(message => $"{message?["id"]}"));
            from = page?["next"];
        }

        Assert.Equal(Enumerable.Range(0, 21).Select(offset => $"{Dead}/0/{offset}/1000"), ids);
        await RefuseAsync("Find", new { topic = "other" }, "lacks a permission for other");
        await RefuseAsync("Find", new { topic = Dead, since = "soon" }, "it must be a time");
        await RefuseAsync("Remove", new { topic = Dead, id = ids[0] }, $"lacks a permission for {Dead}");
        await RefuseAsync("Remove", new { topic = "b.g.dead", retry = true }, "lacks a permission for b.g.retry");
        await RefuseAsync("Remove", new { topic = "b.g.dead" }, "There is no topic");
        await RefuseAsync("Describe", new { topic = Dead, group = "h" }, "lacks a permission for h");
        await RefuseAsync("Describe", new { topic = Dead, group = "g" }, "There is no consumer group");
        await RefuseAsync("Reset", new { topic = Dead, group = "g", to = "1h" }, "lacks a permission for g");
        _http.DefaultRequestHeaders.Add("Origin", "http://other.example");
        await RefuseAsync("Remove", new { topic = "b.g.dead" }, "may not use this server");
    }

    public void Dispose()
    {
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<JsonNode?> PostAsync<T>(string method, T request)
    {
        using var response = await _http.PostAsJsonAsync($"/v3/{method}", request);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync());
    }

    private async Task RefuseAsync<T>(string method, T request, string reason)
    {
        using var response = await _http.PostAsJsonAsync($"/v3/page/queue/{method}", request);
        Assert.Contains(reason, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }
}
