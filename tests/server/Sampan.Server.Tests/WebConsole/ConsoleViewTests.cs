using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Sampan.Earlier;
using Sampan.Operations.Views;
using Sampan.Persistence;
using Sampan.Protocol.Etcd;
using Sampan.Records;
using Sampan.Secrets;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.WebConsole;

/// <summary>Purpose: what the member answers to the console, without a browser.</summary>
[Trait("Level", "Slow")]
public sealed class ConsoleViewTests : IAsyncLifetime, IAsyncDisposable
{
    private const string OpenSaga = """{"uuid":"u","steps":[{"name":"pay","undo":true},{"name":"ship"}],"input":1""";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-console-").FullName;
    private readonly TestStore _store;

    public ConsoleViewTests() => _store = new TestStore(TestStore.OptionsOf(1, _folder, ("enable-ui", "true"))[0]);

    public Task InitializeAsync() => _store.StartAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await _store.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_view_has_the_rights_of_its_user_and_a_change_is_logged_with_that_user()
    {
        await _store.PutAsync("/sampan/alarms/disk/1", "full");
        await _store.PutAsync("/sampan/sagas/order/open/1", OpenSaga + "}");
        await _store.PutAsync("/moved/sagas/order/moved", "done");
        foreach (var name in (string[])["root", "ann"])
        {
            await PostAsync("auth/user/add", new { name, password = "right" });
            await PostAsync("auth/role/add", new { name });
            await PostAsync("auth/user/grant", new { user = name, role = name });
        }

        foreach (var (part, permType) in ((string, string)[])[("sagas", "READ"), ("alarms", "READWRITE")])
        {
            var perm = new { permType, key = Bytes($"/sampan/{part}/"), range_end = Bytes($"/sampan/{part}0") };
            await PostAsync("auth/role/grant", new { name = "ann", perm });
        }

        var moved = new { permType = "READ", key = Bytes("/moved/"), range_end = Bytes("/moved0") };
        await PostAsync("auth/role/grant", new { name = "ann", perm = moved });
        await PostAsync("auth/enable", new { });
        await RefuseAsync("user name is empty", "alarms/list");
        var login = await PostAsync("page/sign-in", new { name = "ann", password = "right" });
        _store.Http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", $"{login["token"]}");

        Assert.Single((await AskAsync("sagas/list"))["rows"]!.AsArray());
        var shown = await AskAsync("sagas/show", "name=order", "id=1");
        Assert.False((bool)shown["mayChange"]!);
        await RefuseAsync("permission denied", "sagas/repair", RepairOf(shown, "undo"));
        await RefuseAsync("may not read the key", "sagas/show", "root=/moved", "name=order", "id=1");
        await RefuseAsync("permission denied", "config/list");
        await RefuseAsync("permission denied", "sagas/list", "root=/other");
        await RefuseAsync("role root", "regions/list");
        var alarm = (await AskAsync("alarms/list"))["rows"]![0]!;
        Assert.Equal((true, false), ((bool)alarm["mayEnd"]!, (bool)alarm["mayAcknowledge"]!));
        await AskAsync("alarms/end", "name=disk", $"revision={alarm["revision"]}");
        Assert.Equal(0, (int)(await AskAsync("alarms/list"))["total"]!);
        Assert.Matches("user ann at 127.0.0.1:[0-9]+ .*alarms/end name=disk", string.Concat(_store.Lines.All));

        await PostAsync("kv/range", new { key = Bytes("/sampan/alarms/a") });
        await PostAsync("page/sign-out", new { token = $"{login["token"]}" });
        await RefuseAsync("invalid auth token", "alarms/list");
        using var read = await _store.Http.PostAsJsonAsync("/v3/kv/range", new { key = Bytes("/sampan/alarms/a") });
        Assert.Equal(HttpStatusCode.Unauthorized, read.StatusCode);

        _store.Http.DefaultRequestHeaders.Add("Origin", "http://other.example");
        using var foreign = await SendAsync("alarms/end", ["name=disk"]);
        Assert.Equal(HttpStatusCode.Forbidden, foreign.StatusCode);
    }

    [Fact]
    public async Task An_outdated_edit_is_a_conflict_and_is_never_merged()
    {
        await PublishAsync("""{"L":["alpha","beta","gamma"]}""");
        var outdated = await EditAsync("""{"L":["alpha","BETA","gamma"]}""");
        await PublishAsync("""{"L":["beta","gamma"]}""");

        foreach (var change in (string[])["publish", "rollback", "promote"])
        {
            await RefuseAsync("in the meantime", $"config/{change}", outdated);
        }

        var conflict = (await AskAsync("config/preview", outdated))["conflict"]!;
        Assert.Equal(["L:0", "L:1", "L:2"], conflict["changes"]!["rows"]!.AsArray().Select(row => $"{row!["name"]}"));
        Assert.Equal("""{"L":["beta","gamma"]}""", JsonNode.Parse($"{conflict["text"]}")!.ToJsonString());
    }

    [Fact]
    public async Task A_change_that_is_sent_again_gets_its_first_result()
    {
        string[] change = [.. await EditAsync("""{"a":1}"""), $"actionId={Guid.NewGuid():N}"];
        var first = await AskAsync("config/publish", change);

        Assert.Equal(first.ToJsonString(), (await AskAsync("config/publish", change)).ToJsonString());
        await RefuseAsync("in the meantime", "config/publish", [.. change[..^1], $"actionId={Guid.NewGuid():N}"]);
    }

    [Fact]
    public async Task No_action_replaces_what_its_user_has_not_seen()
    {
        await _store.PutAsync("/sampan/alarms/disk/1", "full");
        await _store.PutAsync("/sampan/services/shop/a:80", """{"uris":{"http":"http://a:80"}}""");
        await _store.PutAsync("/sampan/disabled/shop/a:80", "{}");
        var alarm = (await AskAsync("alarms/list"))["rows"]![0]!;
        var instance = (await AskAsync("services/list"))["rows"]![0]!;
        string[] ofAlarm = ["name=disk", $"revision={alarm["revision"]}"];
        string[] ofInstance = ["service=shop", "instance=a:80"];
        string[] ofWeight = [.. ofInstance, $"revision={instance["ofInstance"]!["revision"]}"];

        await _store.PutAsync("/sampan/alarms/disk/2", "full");
        await _store.PutAsync("/sampan/disabled/shop/a:80", "{}");
        await AskAsync("alarms/acknowledge", ofAlarm);
        await AskAsync("services/weight", [.. ofWeight, "weight=0"]);

        await RefuseAsync("new cause", "alarms/end", ofAlarm);
        await RefuseAsync("in the meantime", "alarms/acknowledge", ofAlarm);
        await RefuseAsync("is 0 now", "services/weight", [.. ofWeight, "weight=5"]);
        await RefuseAsync("is 0 now", "services/weight", ofWeight);
        await RefuseAsync("disabled again", "services/enable", [.. ofInstance, $"revision={instance["revision"]}"]);
    }

    [Fact]
    public async Task A_secret_is_never_shown_and_never_passes_to_another_item()
    {
        await AddReaderAsync("till");
        await _store.PutAsync("/sampan/config/shop/current", """{"release":1,"last":1}""");
        await _store.PutAsync("/sampan/config/shop/releases/1", """
            {"values":{"B:0:Url":"a","B:0:Key":"jwe:{cipher-a}","B:1:Url":"b","B:1:Key":"jwe:{cipher-b}"}}
            """);
        foreach (var view in (string[])["text", "show", "values", "release"])
        {
            var answer = await AskAsync($"config/{view}", "document=shop", "release=1");
            Assert.Contains("(secret ", answer.ToJsonString(), StringComparison.Ordinal);
            Assert.DoesNotContain("cipher", answer.ToJsonString(), StringComparison.Ordinal);
        }

        var key = JsonNode.Parse($"{(await AskAsync("config/text", "document=shop"))["text"]}")!["B:1:Key"];
        var beta = $$"""{"Url":"b","Key":"{{key}}"}""";
        foreach (var (text, reason) in ((string, string)[])
        [
            ($$"""{"B":[{{beta}}]}""", "B:0:Key has the secret of B:1:Key"),
            ("""{"B":[{"Url":"b","Key":"(secret)"}]}""", "has no such secret"),
            ("""{"B":[{"Url":"b","Key":"plain"}]}""", "is a secret"),
        ])
        {
            await RefuseAsync(reason, "config/publish", await EditAsync(text));
        }

        await PublishAsync("""{"B":{"1":""" + beta + "}}");
        Assert.Equal(
            """{"B:1:Key":"jwe:{cipher-b}","B:1:Url":"b"}""",
            JsonNode.Parse((await _store.GetAsync("/sampan/config/shop/releases/2"))!)!["values"]!.ToJsonString());
    }

    [Fact]
    public async Task A_moved_secret_must_be_encrypted_for_its_new_name_and_gets_no_new_reader()
    {
        SecretReader[] readers = [await AddReaderAsync("till")];
        var stored = SecretValue.Encrypt("shop", "B:1:Key", "pin", readers);
        await PublishAsync(new JsonObject { ["B:1:Key"] = stored }.ToJsonString());
        var edit = await EditAsync($"{(await AskAsync("config/text", "document=shop"))["text"]}".Replace(
            "B:1:Key", "B:0:Key", StringComparison.Ordinal));
        var asked = (await AskAsync("config/preview", edit))["moved"]!["secrets"]![0]!;
        Assert.Equal(("B:1:Key", "sampan/config/1/shop/b:0:key"), ($"{asked["from"]}", $"{asked["place"]}"));

        await RefuseAsync("has the secret of", "config/publish", [.. edit, "secret:B:0:Key=pin"]);
        await RefuseAsync("for another name", "config/publish", [.. edit, $"secret:B:0:Key={stored}"]);

        var again = SecretValue.Encrypt("shop", "B:0:Key", "pin", [.. readers, await AddReaderAsync("spy")]);
        await RefuseAsync("the reader spy cannot decrypt it now", "config/preview", edit);
        await RefuseAsync("the reader spy cannot", "config/publish", [.. edit, $"secret:B:0:Key={again}"]);
    }

    [Theory]
    [InlineData("Details: `sampan sagas order 1 --root /a`", "Details: the page of the saga")]
    [InlineData("Start one. `sampan sagas --root /a` lists them.", "Start one. The view Sagas lists them.")]
    [InlineData("Or `undo`. If not: `refuse`", "Or select Undo. If not: select Refuse")]
    [InlineData("Then use `sampan sagas resolve` with --result.", "Then select Resolve, and enter the result.")]
    [InlineData("Run `sampan jobs resume`; else `sampan jobs delete`.", "Select Resume; else `sampan jobs delete`.")]
    [InlineData("No ` here. Or run `sampan alarms end services.a`.", "No ` here. Or select End.")]
    public void A_command_becomes_the_control_that_the_console_has_for_it(string text, string shown) =>
        Assert.Equal(shown, ControlNames.Replace(text));

    [Fact]
    public async Task A_rollout_must_select_an_instance_and_a_rejected_release_is_not_offered_again()
    {
        await PublishAsync("""{"a":1}""");
        await PublishAsync("""{"a":2}""");
        await _store.PutAsync("/sampan/applied/shop/vm:80", """
            {"releases":{"shop":1},"rejected":{"shop":{"release":2}},"labels":{"instance":"vm:80","zone":"a"}}
            """);
        await PublishAsync("""{"a":3}""");
        Assert.False((bool)(await AskAsync("config/show", "document=shop"))["canRollBack"]!);
        Assert.Contains("rejected release 2", $"{(await AskAsync("config/rollback-plan", "document=shop"))["risk"]}");

        var edit = await EditAsync("""{"a":4}""");
        await RefuseAsync("selects no running instance", "config/publish", [.. edit, "labels=instance=127.0.0.1:80"]);
        await AskAsync("config/publish", [.. edit, "labels=zone=a"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_pages_of_a_search_have_each_saga_once(bool isMoved)
    {
        // A revision has several sagas, and the ranges have more than one read returns.
        var all = Enumerable.Range(0, 1_500).ToArray();
        foreach (var ids in all.Chunk(70))
        {
            await _store.CallAsync<TxnRequest, TxnResponse>(new() { Success = { ids.Select(PutOf) } });
        }

        await (isMoved ? Task.WhenAll(MoveAsync("a0"), MoveAsync("a1")) : Task.CompletedTask);
        Assert.Equal("failing", $"{(await AskAsync("sagas/list"))["rows"]![4]!["state"]}");
        Assert.Equal(all, await FindAsync());
        Assert.Equal(all.Where(id => id % 3 != 0), await FindAsync("state=undone"));
        Assert.Equal(all.Where(id => id % 300 == 0), await FindAsync("state=failing"));
        Assert.Equal([140, 1400, 1402, 1404, 1406, 1408], await FindAsync("name=a0", "id=140"));

        static RequestOp PutOf(int id)
        {
            var (kind, value) = id % 3 == 0
                ? ("open", OpenSaga + (id % 300 == 0 ? ""","error":"down"}""" : "}"))
                : ("ended", """{"uuid":"u","state":"Undone","input":"0"}""");
            var key = ByteString.CopyFromUtf8($"/sampan/sagas/a{id % 2}/{kind}/{id}");
            return new() { RequestPut = new() { Key = key, Value = ByteString.CopyFromUtf8(value) } };
        }

        async Task<List<int>> FindAsync(params string[] conditions)
        {
            var found = new List<int>();
            for (var next = string.Empty; next is not null;)
            {
                var page = await AskAsync("sagas/list", [.. conditions, $"before={next}"]);
                found.AddRange(page["rows"]!.AsArray().Select(row => int.Parse($"{row!["id"]}", provider: null)));
                next = (string?)page["next"];
            }

            return [.. found.Order()];
        }
    }

    [Fact]
    public async Task A_request_is_stored_once_and_an_earlier_dialog_does_not_replace_it()
    {
        await _store.PutAsync("/sampan/sagas/order/open/1", OpenSaga + "}");
        await MoveAsync("order");
        var shown = await AskAsync("sagas/show", "name=order", "id=1");
        var resolve = RepairOf(shown, "resolve");

        await AskAsync("sagas/repair", resolve);

        // With a further field, this member has no result for the request, like any other member.
        var again = await AskAsync("sagas/repair", [.. resolve, "root=/sampan"]);
        Assert.Equal("The request was stored before.", $"{again["done"]}");
        await RefuseAsync("has changed meanwhile", "sagas/repair", RepairOf(shown, "retry"));

        Assert.Equal("resolve", $"{(await AskAsync("sagas/show", "name=order", "id=1"))["request"]!["action"]}");
    }

    [Fact]
    public async Task A_request_for_a_saga_applies_only_to_the_call_that_the_user_has_seen()
    {
        await _store.PutAsync("/sampan/sagas/order/open/1", OpenSaga + "}");
        var shown = await AskAsync("sagas/show", "name=order", "id=1");
        await _store.PutAsync("/sampan/sagas/order/open/1", OpenSaga + ""","position":1}""");

        await RefuseAsync("has changed meanwhile", "sagas/repair", RepairOf(shown, "resolve"));

        // A record of release 0.3 has no past calls.
        shown = await AskAsync("sagas/show", "name=order", "id=1");
        Assert.Equal("""["retry","refuse","resolve"]""", shown["actions"]!.ToJsonString());
        Assert.Equal(["done", "may have run"], shown["timeline"]!.AsArray().Select(entry => $"{entry!["text"]}"));
    }

    [Fact]
    public async Task Wrong_keys_and_values_hide_no_other_record()
    {
        const string Wrong = """{"toString":1}""";
        var value = Bytes($$"""{"state":{{Wrong}},"at":{{Wrong}},"release":{{Wrong}},"by":{{Wrong}}}""");
        string[] parts = ["alarms", "acknowledged", "services", "disabled", "config", "sagas", "locks", "quotas"];
        string[] names =
            ["\u00fc/1", "\u0001/1", "disk", "/1", "a b/current", "a/current", "a/open/\u00fc", "a/ended/1"];
        foreach (var key in parts.SelectMany(part => names.Select(name => $"/sampan/{part}/{name}")))
        {
            await PostAsync("kv/put", new { key = Encoding.Latin1.GetBytes(key), value });
        }

        foreach (var (view, key, record) in ((string, string, string)[])
        [
            ("alarms/list", "alarms/right/1", "text"),
            ("services/list", "services/right/10.0.0.7:80", """{"uris":{"http":"http://10.0.0.7:80"}}"""),
            ("config/list", "config/right/current", """{"release":7}"""),
            ("sagas/list", "sagas/right/open/1", OpenSaga + "}"),
            ("sagas/count", "sagas/right/open/2", OpenSaga + "}"),
            ("locks/list", "locks/right/1", string.Empty),
            ("quotas/list", "quotas/right/counts", "{}"),
        ])
        {
            await _store.PutAsync($"/sampan/{key}", record);
            Assert.Contains("\"right\"", (await AskAsync(view)).ToJsonString(), StringComparison.Ordinal);
        }

        Assert.NotEmpty((await AskAsync("config/list"))["wrongRecords"]!.AsArray());
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string[] RepairOf(JsonNode shown, string action) =>
    [
        $"action={action}", "reason=a", "name=order", "id=1", $"revision={shown["revision"]}",
        $"actionId={Guid.NewGuid():N}",
    ];

    private async Task<SecretReader> AddReaderAsync(string name)
    {
        using var key = RSA.Create(SecretLimits.KeyBitsMin);
        var reader = new SecretReader(name, key);
        await _store.PutAsync($"/sampan/config/shop/readers/{name}", reader.ToJson());
        return reader;
    }

    private async Task MoveAsync(string saga)
    {
        using var connection = new EtcdConnection(new EtcdClientOptions
        {
            Endpoints = [$"{_store.Http.BaseAddress}"],
            RequestTimeout = TimeSpan.FromMinutes(2),
        });
        using var keys = new SagaConnection(connection);
        var store = new SagaStore(new SagaKeys("/sampan", saga), keys.Storage, warnings: null);
        Assert.Null(await new SagaMigration(connection, store).TryRunAsync(default));
    }

    // Returns the fields of an edit that begins now.
    private async Task<string[]> EditAsync(string text)
    {
        var begun = await AskAsync("config/text", "document=shop");
        return ["document=shop", $"base={begun["base"]}", $"revision={begun["revision"]}", $"text={text}"];
    }

    private async Task PublishAsync(string text) => await AskAsync("config/publish", await EditAsync(text));

    private Task<HttpResponseMessage> SendAsync(string view, string[] pairs)
    {
        var fields = pairs.Select(one => one.Split('=', 2)).Select(one => new { name = one[0], value = one[1] });
        return _store.Http.PostAsJsonAsync("/v3/page/ask", new { view, fields });
    }

    private async Task<JsonNode> AskAsync(string view, params string[] fields) =>
        JsonNode.Parse($"{(await ReadAsync(SendAsync(view, fields)))["json"]}")!;

    private async Task RefuseAsync(string reason, string view, params string[] fields)
    {
        using var response = await SendAsync(view, fields);
        Assert.False(response.IsSuccessStatusCode);
        Assert.Contains(reason, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private Task<JsonNode> PostAsync<T>(string method, T request) =>
        ReadAsync(_store.Http.PostAsJsonAsync($"/v3/{method}", request));

    private static async Task<JsonNode> ReadAsync(Task<HttpResponseMessage> sending)
    {
        using var response = await sending;
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }
}
