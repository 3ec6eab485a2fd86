using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using OpenQA.Selenium;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests.Page;

/// <summary>Tests the page of the cluster in a browser, with the keyboard only.</summary>
[Collection("One cluster at a time")]
public sealed class PageTests
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    private static readonly (string Key, string Value)[] _ofServices =
    [
        (
            "services/orders/10.0.0.7:8080",
            """{"uris":{"http":"http://10.0.0.7:8080"},"zone":"b","version":"1.4.2","state":"draining"}"""),
        ("disabled/orders/10.0.0.7:8080", "{}"),
        (
            "config/orders/current",
            """{"release":7,"rollout":{"release":8,"percent":10,"labels":{"version":"1.5.0"}},"author":"ann"}"""),
        ("config/orders/releases/7", """{"author":"bob","values":{"Db:Password":"jwe:{}"}}"""),
        ("config/orders/releases/8", """{"author":"ann","note":"faster","values":{"Payments:Timeout":"5"}}"""),
        ("config/shards-crm/current", """{"release":2}"""),
        ("config/shards-crm/releases/1", """{"values":{"Shards:crm:Places:acme":"a","Shards:crm:Places:old":"a"}}"""),
        (
            "config/shards-crm/releases/2",
            """
            {"format":2,"changes":{"previous":1,"first":1,"unset":["Shards:crm:Places:old"],
            "set":{"Shards:crm:Places:new":"b","ShardMarks:crm:Suspended:acme":"true"}}}
            """),
        (
            "jobs/night/triggers/mail/daily%2Freport",
            """{"status":"paused","trigger":{"NextFireTimeUtc":"2030-01-01T06:00:00+00:00"}}"""),
    ];

    [ClientFact("chromium", "chromedriver")]
    public async Task Members_keys_and_leases_are_shown_and_what_is_wrong_comes_first()
    {
        await using var cluster = await LocalCluster.StartAsync(hasPage: true);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{cluster.Endpoints[0]}") };
        await PostAsync(http, "lease/grant", new { ID = "2748", TTL = "3000" });
        await PostAsync(http, "kv/put", new { key = Base64("app/1"), value = Base64("{\"id\":9007199254740993}") });
        await PostAsync(http, "kv/put", new { key = Base64($"app/{Markup}"), value = Base64(Markup), lease = "2748" });
        await PostAsync(http, "kv/put", new { key = Base64("other"), value = Base64("1") });
        foreach (var (key, value) in _ofServices)
        {
            await PostAsync(http, "kv/put", new { key = Base64($"/sampan/{key}"), value = Base64(value) });
        }

        using var browser = new Browser($"http://{cluster.Endpoints[0]}/ui/");
        browser.Expect("#problems", "All 3 members work.");
        browser.Expect("#member-rows", "leader");
        Assert.Contains($"http://{cluster.Endpoints[2]}", browser.TextOf("#member-rows"), StringComparison.Ordinal);

        // The links of the page and the button for services come before the field.
        browser.Type(string.Concat(Enumerable.Repeat(Keys.Tab, 7)) + "app/" + Keys.Enter);
        browser.Expect("#keys-note", "2 keys");
        browser.Expect("#key-rows", Markup);
        browser.Type(Keys.Tab + Keys.Tab + Keys.Enter);
        browser.Expect("#key-rows pre", "{\"id\":9007199254740993}");
        browser.Type(Keys.Tab + Keys.ArrowRight);
        browser.Expect("#key-rows pre", "{\n  \"id\": 9007199254740993\n}");
        browser.Type(Keys.Tab + Keys.Tab + Keys.Enter);
        browser.Expect("#key-rows tr:last-child pre", Markup);
        Assert.Equal(0L, browser.Read("document.images.length"));
        browser.Expect("#key-rows", "abc");
        browser.Type(Keys.Tab + Keys.Tab + Keys.Tab + Keys.Enter);
        browser.Expect("#lease-rows", $"app/{Markup}");
        browser.TypeAt("#services-show", Keys.Enter);
        browser.Expect("#services-note", "1 instance, 2 documents, 2 tenants, 1 trigger, 0 sagas, and 0 alarms");
        browser.Expect("#tenant-rows", "acme\tcrm\ta\tsuspended\nnew\tcrm\tb\tactive");
        Assert.Equal(
            "sagas-table,tenants-table,queue,regions",
            browser.Read(
                "[...document.querySelectorAll('#regions,#queue,#tenants-table,#sagas-table')].map(e => e.id).join()"));
        browser.Expect("#instance-rows", "draining, disabled");
        browser.Expect("#document-rows", "release 8: version=1.5.0 and 10 %");
        browser.Expect("#job-rows", "mail.daily/report");
        browser.Type(Keys.Tab + Keys.Enter);
        browser.Expect("#document-rows li:first-child", "by ann: faster");
        browser.Expect("#document-rows li:first-child pre", "Payments:Timeout=5");
        browser.Expect("#document-rows li:last-child pre", "Db:Password=(secret)");

        // The page was served by this member, and continues with the answers of the others.
        await cluster.StopAsync(0);
        browser.Expect("#problems li:first-child", "m0 does not answer, and no other member reaches it.");
        browser.Expect("#problems li:first-child", "works with 2 of 3 members, and stops if it loses one more.");
        await cluster.StopAsync(1);
        browser.Expect("#problems li:first-child", "It needs 2 of 3 members. Start m0 and m1.");
        await cluster.StopAsync(2);
        browser.Expect("#problems li:first-child", "No member answers since");
        browser.Read("Date.now = (now => () => now() + 60_000)(Date.now)");
        browser.Expect("#age.old", "old");
    }

    [ClientFact("chromium", "chromedriver", "node")]
    public async Task The_page_is_complete_through_a_tunnel_to_one_member()
    {
        const string Tunnel = """
            const net = require('net'), [from, to] = process.argv.slice(1).map(Number);
            net.createServer(near => require('stream').pipeline(near, net.connect(to, '127.0.0.1'), near, () => {}))
                .listen(from, '127.0.0.1', () => console.log('listening'));
            """;
        await using var cluster = await LocalCluster.StartAsync(hasPage: true);
        var port = Ports.Take(1)[0];
        using var tunnel = new ChildProcess("node", "-e", Tunnel, $"{port}", cluster.Endpoints[0].Split(':')[1]);
        await tunnel.LineAsync("listening");

        using var browser = new Browser($"http://localhost:{port}/ui/");
        browser.Expect("#problems", "All 3 members work.");
        browser.Expect("#problems", "All parts survive 1 more failure.");
        browser.Expect("#member-rows", "leader");
        Assert.Equal(
            true,
            browser.Read("performance.getEntriesByType('resource').every(one => one.name.startsWith(origin))"));

        await cluster.StopAsync(2);
        browser.Expect("#problems li:first-child", "m2 does not answer, and no other member reaches it.");
    }

    [ClientFact("chromium", "chromedriver")]
    public async Task Regions_are_shown_and_a_lost_copy_is_a_problem()
    {
        await using var cluster = await LocalCluster.StartAsync(hasPage: true);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{cluster.Endpoints[0]}") };
        using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = [$"http://{cluster.Endpoints[0]}"],
            RequestTimeout = TimeSpan.FromMinutes(3),
        });
        await client.KeyValues().PutAsync("key", "value");

        using var browser = new Browser($"http://{cluster.Endpoints[0]}/ui/");
        browser.Expect("#problems", "All 3 members work.");
        browser.Expect("#region-rows", "(first) .. (last)");
        browser.Expect("#region-rows", "m0 m1 m2");
        browser.Expect("#region-members", "leads 1, has 1");
        browser.Expect("#region-bar li[title$=' leads']", "m");

        await cluster.StopAsync(2);
        browser.Expect("#regions-note", "1 lacks a copy.");
        browser.Expect("#region-rows", "m2 (no answer)");

        using var members = JsonDocument.Parse(await PostAsync(http, "cluster/member/list", new { }));
        var id = members.RootElement.GetProperty("members").EnumerateArray()
            .Single(member => member.GetProperty("name").ValueEquals("m2")).GetProperty("ID").GetString();
        var request = new Dictionary<string, string?>(StringComparer.Ordinal) { ["ID"] = id };

        // The member may have been the leader. Each attempt waits for the next one.
        for (var (left, isRemoved) = (20, false); left > 0 && !isRemoved; left--)
        {
            using var answer = await http.PostAsJsonAsync("/v3/cluster/member/remove", request);
            isRemoved = answer.IsSuccessStatusCode;
        }

        browser.Expect("#problems", "Copies are missing: region 1.");
    }

    [ClientFact("chromium", "chromedriver", "kcat")]
    public async Task Topics_consumer_groups_and_dead_letters_are_shown_and_changed()
    {
        var kafka = $"127.0.0.1:{Ports.Take(1)[0]}";
        await using var cluster = await LocalCluster.StartAsync(
            members: 1, hasPage: true, more: ("listen-kafka-address", kafka));
        var kcat = $"kcat -b {kafka} -m 60 -q";
        await ChildProcess.OutputOfAsync("sh", "-ec", $"""
            seq 2 | {kcat} -P -t orders -p 0
            {kcat} -G '{Markup}' -X auto.offset.reset=earliest -e orders
            seq 5 | {kcat} -P -t orders -p 0
            seq 1 | {kcat} -P -t orders.a.retry -p 0
            for id in a b c; do seq -s '{Markup}' 9 | {kcat} -P -t orders.a.dead -p 0 -k k$id -H sampan-id=$id; done
            """);

        using var browser = new Browser($"http://{cluster.Endpoints[0]}/ui/");
        browser.Expect("#topic-rows tr:nth-child(2) td:nth-child(2)", "7");
        browser.Expect("#lag-rows th", Markup);
        browser.Expect("#lag-rows td:last-child", "5");
        browser.Expect("#region-rows", "q1");

        browser.TypeAt("#partitions-form [name=group]", Markup);
        browser.TypeAt("#partitions-form [name=topic]", "orders" + Keys.Enter);
        browser.Expect("#partition-rows", "0\tnone\t5");
        Assert.Matches("[0-9] (ms|s|min)", browser.TextOf("#partition-rows td:last-child"));
        browser.TypeAt("#reset-form input", "1d" + Keys.Enter);
        browser.Confirm();
        browser.Expect("#partition-rows", "0\tnone\t7");

        browser.TypeAt("#messages-form [name=topic]", "orders.a.dead" + Keys.Enter);
        browser.Expect("#messages-note", "Found 3 messages.");
        browser.Expect("#messages", $"value: 1{Markup}");
        Assert.Equal(0L, browser.Read("document.images.length"));
        browser.TypeAt("#messages li:nth-child(2) button", Keys.Enter);
        browser.Expect("#messages-note", "Retried b. Found 2 messages.");
        browser.TypeAt("#messages li:last-child button:last-child", Keys.Enter);
        browser.Confirm();
        browser.Expect("#messages-note", "Deleted c. Found 1 message.");
        browser.TypeAt("#messages-form [name=topic]", "orders.a.retry");
        browser.TypeAt("#messages-form [name=key]", "kb" + Keys.Enter);
        browser.Expect("#messages", "id: b");
        browser.Expect("#messages-note", "Found 1 message.");
    }

    [ClientFact("chromium", "chromedriver")]
    public async Task A_last_step_is_refused()
    {
        const string Saga = "/sampan/sagas/transfer";
        await using var cluster = await LocalCluster.StartAsync(hasPage: true);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{cluster.Endpoints[0]}") };
        await PutAsync(
            http,
            $"{Saga}/open/1",
            """{"uuid":"1","steps":[{"name":"withdraw","undo":true},{"name":"deposit"}],"position":1,"input":1}""");
        await PutAsync(http, $"{Saga}/open/2", """{"steps":[{"name":"approval","wait":"01:00:00"}]}""");
        await PutAsync(http, $"{Saga}/open/3", """{"steps":[{"name":"close","finally":true}],"undone":true}""");

        using var browser = new Browser($"http://{cluster.Endpoints[0]}/ui/");
        browser.Expect("#problems", "There are no alarms.");
        browser.Read("document.querySelector('#services-show').click()");
        browser.Expect("#saga-rows", "deposit");
        browser.Expect("#saga-rows tr:nth-child(2)", "Waiting");
        browser.Expect("#saga-rows tr:nth-child(3)", "Undoing");
        browser.Read("document.querySelector('#saga-rows button').click()");
        browser.Read("document.querySelector('#saga-rows p button:last-child').focus()");
        browser.Type(Keys.Enter);
        browser.Answer("the note is too long");
        browser.Expect("#services-note", "No instance of the program runs.");
        Assert.Contains(
            """{"action":"Undo","noEffect":true,"by":"the dashboard","reason":"the note is too long","call":"dep""",
            await ReadAsync(http, $"{Saga}/requests/1"),
            StringComparison.Ordinal);
    }

    [ClientFact("chromium", "chromedriver")]
    public async Task Sagas_are_resolved_and_alarms_are_acknowledged()
    {
        const string Saga = "/sampan/sagas/transfer", Alarm = "/sampan/alarms/sagas.transfer.withdraw.undo/1";
        await using var cluster = await LocalCluster.StartAsync(hasPage: true);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{cluster.Endpoints[0]}") };
        var record = $$"""
            {"uuid":"1","state":"Undoing","steps":[{"name":"withdraw","undo":true},{"name":"deposit"}],
            "input":{"to":"bob"},"owner":"a","error":"{{Markup}}","at":"2026-01-01T06:00:00+00:00"}
            """;
        await PutAsync(http, $"{Saga}/open/1", record);
        await PutAsync(http, $"{Saga}/instances/a", "h1");
        await PutAsync(http, Alarm, Markup);

        using var browser = new Browser($"http://{cluster.Endpoints[0]}/ui/");
        browser.Expect("#problems .bad", $"1 alarm is active: sagas.transfer.withdraw.undo.\n{Markup}");

        // The links and the buttons of the alarm come before.
        browser.Type(string.Concat(Enumerable.Repeat(Keys.Tab, 8)) + Keys.Enter);
        browser.Expect("#services-note", "1 saga, and 1 alarm");
        browser.Expect("#saga-rows", Markup);
        browser.Expect("#alarm-rows", Markup);
        browser.Type(Keys.Tab + Keys.Enter);
        browser.Expect("#saga-rows li:first-child", "withdraw: undo may have run");
        browser.Type(Keys.Tab + Keys.Tab + Keys.Tab + Keys.Enter);
        Assert.StartsWith(
            "Does withdraw.undo of transfer 1 count as done", browser.Answer(string.Empty), StringComparison.Ordinal);
        browser.Expect("#services-note", "Nothing was changed: say why");
        browser.Type(Keys.Enter);
        browser.Answer("refunded by hand");
        browser.Expect("#services-note", "Waiting for h1");
        var request = await ReadAsync(http, $"{Saga}/requests/1");
        Assert.Contains(
            """{"action":"Resolve","by":"the dashboard","reason":"refunded by hand","call":"withdraw.undo",""",
            request,
            StringComparison.Ordinal);

        // What the instance does.
        await PutAsync(http, $"{Saga}/ended/1", """{"state":"Undone"}""");
        await PostAsync(http, "kv/deleterange", new { key = Base64($"{Saga}/open/1") });
        await PostAsync(http, "kv/deleterange", new { key = Base64($"{Saga}/requests/1") });
        browser.Expect("#services-note", "transfer 1: done.");
        browser.Expect("#saga-rows", "Undone");

        browser.Read("document.querySelector('#alarm-rows button').focus()");
        browser.Type(Keys.Enter);
        browser.Answer("ordered");
        browser.Expect("#alarm-rows", "the dashboard: ordered");
        browser.Expect("#problems .warn", "It is acknowledged.");
        browser.Read("document.querySelector('#alarm-rows button:last-child').focus()");
        browser.Type(Keys.Enter);
        browser.Expect("#alarms[hidden]", string.Empty);
        browser.Expect("#problems", "There are no alarms.");
        Assert.Equal(0L, browser.Read("document.images.length"));
    }

    [ClientFact("chromium", "chromedriver")]
    public async Task Wrong_keys_and_values_hide_no_other_record()
    {
        const string Wrong = """{"toString":1}""";
        await using var cluster = await LocalCluster.StartAsync(hasPage: true);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{cluster.Endpoints[0]}") };
        var value = Base64($$"""{"state":{{Wrong}},"at":{{Wrong}},"release":{{Wrong}},"by":{{Wrong}}}""");
        string[] prefixes = ["alarms", "acknowledged", "services", "config", "jobs", "sagas"];
        string[] names = ["\u00fc/1", "\u0001/1", "disk", "/1", "a b/current", "a b/triggers/%", "a b/open/\u00fc"];
        foreach (var key in prefixes.SelectMany(prefix => names.Select(name => $"/sampan/{prefix}/{name}")))
        {
            await PostAsync(http, "kv/put", new { key = Convert.ToBase64String(Encoding.Latin1.GetBytes(key)), value });
        }

        foreach (var (key, text) in _ofServices)
        {
            await PutAsync(http, $"/sampan/{key}", text);
        }

        await PutAsync(http, "/sampan/alarms/disk.nas/1", "The disk\u001bis full");
        await PutAsync(
            http, "/sampan/sagas/transfer/open/1", $$"""{"steps":[{}],"error":"{{new string('x', 400)}}"}""");
        using var browser = new Browser($"http://{cluster.Endpoints[0]}/ui/");
        browser.Expect("#problems", "1 alarm is active: disk.nas.\nThe disk is full");
        browser.Read("document.getElementById('services-show').click()");
        browser.Expect("#instance-rows", "draining, disabled");
        browser.Expect("#document-rows", "release 8");
        browser.Expect("#job-rows", "mail.daily/report");
        browser.Expect("#job-rows", "This record is wrong.");
        browser.Expect("#saga-rows", "Running");

        // The long error breaks no word of another column.
        Assert.Equal(1L, browser.Read("""
            (range => (range.selectNodeContents([...document.querySelectorAll('#saga-rows td')]
              .find(cell => cell.textContent === 'Running')), range.getClientRects().length))(new Range())
            """));
    }

    [ClientFact("chromium", "chromedriver")]
    public async Task Unavailable_keys_come_first()
    {
        await using var cluster = await LocalCluster.StartAsync(hasPage: true);
        using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = [$"http://{cluster.Endpoints[0]}"],
            RequestTimeout = TimeSpan.FromMinutes(3),
        });
        await client.KeyValues().PutAsync("key", "value");
        using var browser = new Browser($"http://{cluster.Endpoints[0]}/ui/");
        browser.Expect("#region-rows", "m0 m1 m2");

        // What the other members answer if the only copy of the only region is on the member that stops.
        browser.Read("""
            window.fetch = (real => async (url, request) => url.endsWith('/problems')
              ? Response.json({ problems: [{
                code: 'unavailable', severity: 'critical', advice: 'Start m2.',
                text: 'Requests to the key-value store fail, because region 1 cannot commit.' }] })
              : real(url, request))(window.fetch)
            """);
        await cluster.StopAsync(2);
        browser.Expect("#problems", "The API of etcd works with 2 of 3 members");
        browser.Expect("#problems .bad:first-child", "Requests to the key-value store fail, because region");
    }

    [ClientFact("chromium", "chromedriver")]
    public async Task Keys_need_a_user_if_authentication_is_on()
    {
        await using var cluster = await LocalCluster.StartAsync(hasPage: true);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{cluster.Endpoints[0]}") };
        await PutAsync(http, "secret", "1");
        await AddUserAsync(http, "root", "root");
        await PostAsync(http, "auth/enable", new { });
        using var browser = new Browser($"http://{cluster.Endpoints[0]}/ui/");
        browser.Expect("#problems", "The alarms are unknown without a user");
        browser.Type(string.Concat(Enumerable.Repeat(Keys.Tab, 8)) + Keys.Enter);
        browser.Expect("#sign-in", "only to its users");
        Assert.DoesNotContain("secret", browser.TextOf("#keys"), StringComparison.Ordinal);
        browser.Type("root" + Keys.Tab + "wrong" + Keys.Enter);
        browser.Expect("#sign-in-error", "User or password is wrong.");
        browser.Type(Keys.Control + "a");
        browser.Type("right" + Keys.Enter);
        browser.Expect("#key-rows", "secret");
        browser.Expect("#user", "Signed in as root");
        browser.Expect("#problems", "There are no alarms.");
    }

    [ClientFact("chromium", "chromedriver")]
    public async Task A_user_sees_and_changes_only_what_the_role_allows()
    {
        await using var cluster = await LocalCluster.StartAsync(hasPage: true);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{cluster.Endpoints[0]}") };
        await PutAsync(http, "/sampan/sagas/transfer/open/1", """{"uuid":"1","steps":[{"name":"pay"}],"input":1}""");
        await AddUserAsync(http, "root", "root");
        await AddUserAsync(http, "ann", "reader");
        await PostAsync(http, "auth/role/grant", new
        {
            name = "reader",
            perm = new { key = Base64("/sampan/sagas/"), range_end = Base64("/sampan/sagas0") },
        });
        await PostAsync(http, "auth/enable", new { });
        using var browser = new Browser($"http://{cluster.Endpoints[0]}/ui/");
        browser.Expect("#problems", "The alarms are unknown without a user");
        browser.Type(string.Concat(Enumerable.Repeat(Keys.Tab, 7)) + Keys.Enter);
        browser.Expect("#sign-in", "only to its users");
        browser.Type("ann" + Keys.Tab + "right" + Keys.Enter);
        browser.Expect(
            "#services-note", "This user may not read all instances, documents, tenants, triggers, and alarms.");
        browser.Read("document.querySelector('#saga-rows button').focus()");
        browser.Type(Keys.Enter + Keys.Tab + Keys.Enter);
        browser.Expect("#services-note", "The user ann may not change this.");
        browser.Type(Keys.Tab + Keys.Enter);
        browser.Expect("#services-note", "transfer 1 cannot be undone");
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private static async Task AddUserAsync(HttpClient http, string user, string role)
    {
        await PostAsync(http, "auth/user/add", new { name = user, password = "right" });
        await PostAsync(http, "auth/role/add", new { name = role });
        await PostAsync(http, "auth/user/grant", new { user, role });
    }

    private static Task<string> PutAsync(HttpClient http, string key, string value) =>
        PostAsync(http, "kv/put", new { key = Base64(key), value = Base64(value) });

    private static async Task<string> ReadAsync(HttpClient http, string key)
    {
        using var answer = JsonDocument.Parse(await PostAsync(http, "kv/range", new { key = Base64(key) }));
        var value = answer.RootElement.GetProperty("kvs")[0].GetProperty("value").GetBytesFromBase64();
        return Encoding.UTF8.GetString(value);
    }

    private static async Task<string> PostAsync<T>(HttpClient http, string method, T request)
    {
        using var response = await http.PostAsJsonAsync($"/v3/{method}", request, JsonSerializerOptions.Default);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return text;
    }
}
