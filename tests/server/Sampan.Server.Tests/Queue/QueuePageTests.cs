using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Records;
using Sampan.Server.WebConsole;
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
        await RefuseAsync("user name is empty", "messages/list", $"topic={Dead}");
        var login = await PostAsync("auth/authenticate", new { name = "ann", password = "right" });
        _http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", $"{login?["token"]}");

        var first = await ListAsync(Dead, page: null);
        var second = await ListAsync(Dead, $"{first["next"]}");
        Assert.Equal(Enumerable.Range(0, 21).Select(offset => $"0/{offset}"), PositionsOf(first, second));
        string[] ofGroup = [$"topic={Dead}", "group=g", "to=1h"];
        foreach (var (reason, view, fields) in ((string, string, string[])[])
        [
            ("lacks a permission for other", "messages/list", ["topic=other"]),
            ("lacks a permission for other", "messages/read", ["topic=other"]),
            ("it must be a time", "messages/list", [$"topic={Dead}", "since=soon"]),
            ("it must have partitions and offsets", "messages/list", [$"topic={Dead}", "key=a", "page=x"]),
            ($"lacks a permission for {Dead}", "messages/delete", [$"topic={Dead}"]),
            ("lacks a permission for b.g.retry", "messages/retry", ["topic=b.g.dead"]),
            ("There is no topic", "messages/delete", ["topic=b.g.dead"]),
            ("lacks a permission for h", "groups/show", [$"topic={Dead}", "group=h"]),
            ("There is no consumer group", "groups/show", ofGroup),
            ("lacks a permission for g", "groups/reset-plan", ofGroup),
            ("lacks a permission for g", "groups/reset", ofGroup),
        ])
        {
            await RefuseAsync(reason, view, fields);
        }

        _http.DefaultRequestHeaders.Add("Origin", "http://other.example");
        await RefuseAsync("may not use this server", "messages/delete", "topic=b.g.dead");
    }

    [Fact]
    public async Task The_pages_of_a_topic_have_each_message_once_and_the_newest_of_each_partition_first()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0] with { HasPage = true })
            .StartAsync();
        _http.BaseAddress = new Uri(member.Options.ClientUrls[0]);
        await member.Server.Queue.EnsureAsync(CancellationToken.None);
        await member.Server.Queue.CreateTopicAsync("a", 3, [], isDryRun: false, CancellationToken.None);
        var regions = new ConsoleQueueAccess(member.Server.Queue, default);
        var topic = await regions.ReadTopicAsync("a");
        int[] counts = [45, 0, 23];
        foreach (var (number, count) in counts.Index().Where(one => one.Item > 0))
        {
            // The timestamps neither rise within a partition nor keep the partitions apart.
            List<BatchMessage> messages =
                [.. Enumerable.Range(0, count).Select(i => new BatchMessage { Offset = i, Timestamp = i * 7 % 10 })];
            var id = new PartitionId(topic.Id, number);
            await regions.ProposeAsync(
                topic.Regions[number], QueueCommands.Append([new(id, BatchWriter.Write(messages, 0))]));
        }

        var pages = new List<JsonNode> { await ListAsync("a", page: null) };
        while (pages[^1]["next"] is { } next && pages.Count < 10)
        {
            pages.Add(await ListAsync("a", $"{next}"));
        }

        Assert.Equal(4, pages.Count);
        foreach (var (number, count) in counts.Index())
        {
            Assert.Equal(
                Enumerable.Range(0, count).Reverse().Select(offset => $"{number}/{offset}"),
                PositionsOf([.. pages]).Where(one => one.StartsWith($"{number}/", StringComparison.Ordinal)));
        }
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

    private static IEnumerable<string> PositionsOf(params JsonNode[] pages) =>
        pages.SelectMany(page => page["rows"]!.AsArray()).Select(row => $"{row!["partition"]}/{row["offset"]}");

    private static JsonArray FieldsOf(string[] pairs) => new([.. pairs.Select(one => one.Split('=', 2))
        .Select(one => new JsonObject { ["name"] = one[0], ["value"] = one[1] })]);

    private async Task<JsonNode> ListAsync(string topic, string? page)
    {
        var question = new { view = "messages/list", fields = FieldsOf([$"topic={topic}", $"page={page}"]) };
        return JsonNode.Parse($"{(await PostAsync("page/ask", question))?["json"]}")!;
    }

    private async Task RefuseAsync(string reason, string view, params string[] pairs)
    {
        using var response = await _http.PostAsJsonAsync("/v3/page/ask", new { view, fields = FieldsOf(pairs) });
        Assert.Contains(reason, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }
}
