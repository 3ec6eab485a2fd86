using System.Text.Json;
using Google.Protobuf;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;

namespace Sampan.Cli.Tests.Sagas;

/// <summary>
/// Purpose: <c>sampan sagas</c> shows the sagas of a running program, repairs them, and explains errors.
/// </summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class SagasCommandTests(SharedClusters clusters)
{
    private string _endpoint = string.Empty;

    [Fact]
    public async Task Sagas_are_shown_resolved_and_undone()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        _endpoint = cluster.Addresses[0].Authority;
        Assert.Equal("There is no saga.\n", await RunAsync());
        Assert.Equal("[]\n", await RunAsync("-w", "json"));
        await using (var program = await TransferProgram.StartAsync(cluster))
        {
            await program.Saga.StartAsync(new("bob"), "4711");
            await program.Saga.StartAsync(new("eve"), "4712");
            Assert.Matches("│ transfer +│ 4711 +│ running +│ withdraw +│", await RunAsync());
            Assert.Equal(
                "transfer 4711 is running, and calls deposit.\n",
                await RunAsync("resolve", "4711", "--reason", "paid in cash"));
            Assert.Equal(
                "transfer 4712 is undoing, and calls withdraw.undo.\n", await RunAsync("transfer", "undo", "4712"));
            var details = await RunAsync("4711");
            Assert.Matches($"│ owner +│ {Environment.MachineName} +│\n", details);
            Assert.Matches($"│ operator +│ resolve withdraw by {Environment.UserName}, .*: paid in cash +│\n", details);
            Assert.Matches("│ withdraw +│ done +│ yes +│\n│ deposit +│ may have run +│ no +│\n", details);
            Assert.EndsWith("Input:\n{\n  \"to\": \"bob\"\n}\n", details, StringComparison.Ordinal);
            Assert.Contains(
                "transfer 4711 cannot be undone", await FailAsync("undo", "4711"), StringComparison.Ordinal);
            program.End.SetResult();
            await program.Saga.RunAsync(new("bob"), "4711");
        }

        Assert.Matches("│ transfer +│ 4711 +│ succeeded +│", await RunAsync("transfer"));
        Assert.Equal(
            "sampan: transfer 4711 has already succeeded.\n", await FailAsync("retry", "4711"));
        using var json = JsonDocument.Parse(await RunAsync("4712", "-w", "json"));
        Assert.Equal("undone", json.RootElement.GetProperty("state").GetString());
        Assert.Equal("Undo", json.RootElement.GetProperty("operator").GetProperty("action").GetString());
    }

    [Fact]
    public async Task Many_sagas_are_resolved_with_a_result_and_get_their_signals()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        _endpoint = cluster.Addresses[0].Authority;
        await using var program = await TransferProgram.StartAsync(cluster, root: "/many", waits: true);
        await Task.WhenAll(Enumerable.Range(1, 70).Select(i => program.Saga.StartAsync(new("bob"), $"{i}")));
        Assert.Matches("needs the result of withdraw", await FailAsync(Of("resolve 1 --reason cash")));
        Assert.Matches("does not match --result", await FailAsync(Of("resolve 1 --reason cash --result true")));
        Assert.Matches(
            "^(transfer [0-9]+ is waiting for approval.\n){70}The command was accepted for 70 of 70 sagas.\n$",
            await RunAsync(Of("resolve --name transfer --step withdraw --reason cash --result 7")));
        Assert.Matches("(?s)state +│ waiting .* of 3 days .*withdraw: 7 .*waits for its", await RunAsync(Of("1")));
        Assert.Matches("Its waiting steps: approval", await FailAsync(Of("signal 1 aproval")));

        program.End.SetResult();
        Assert.Equal(
            "The refusal for approval of transfer 1 is stored.\n", await RunAsync(Of("signal 1 approval --refuse no")));
        Assert.Equal("approval: no", (await program.Saga.RunAsync(new("bob"), "1")).Reason);
        Assert.Matches("An earlier signal has refused", await FailAsync(Of("signal transfer 1 approval")));
        Assert.Matches($"signal +│ approval by {Environment.UserName}, .*refused: no", await RunAsync(Of("1")));
        Assert.Equal("transfer 2 is waiting for approval.\n", await RunAsync(Of("retry 2")));
        Assert.Matches("69 of 69 sagas", await RunAsync(Of("signal --name transfer --step approval")));
        var done = await program.Saga.RunAsync(new("bob"), "70");
        Assert.Equal((SagaState.Succeeded, 7), (done.State, done.Results.Get<int>("withdraw")));

        static string[] Of(string command) => [.. command.Split(' '), "--root", "/many"];
    }

    [Theory]
    [InlineData("--name a", 1, "a/1 a/2 a/3")]
    [InlineData("--name a --state failing", 0, "a/2")]
    [InlineData("--name a --state undoing", 0, "a/3")]
    [InlineData("--name a --step x", 0, "a/1 a/2")]
    [InlineData("--name a --step x.undo --state running", 1, "")]
    public async Task A_command_changes_only_the_selected_sagas(string options, int code, string requested)
    {
        var (cluster, root) = (await clusters.GetAsync(ServerKind.Sampan), $"/select{options.Replace(' ', '_')}");
        string[] sagas =
        [
            "a/open/0 \"position\":1", "a/open/1 \"position\":0", "a/open/2 \"error\":\"500\"",
            "a/open/3 \"state\":\"Undoing\"", "b/open/4 \"error\":\"500\"",
        ];
        foreach (var saga in sagas.Select(one => one.Split(' ')))
        {
            await cluster.PutAsync(
                $"{root}/sagas/{saga[0]}",
                $$"""{"uuid":"1","steps":[{"name":"x","undo":true},{"name":"y"}],"input":1,{{saga[1]}} }""");
        }

        var run = await CommandRun.OfAsync(
            ["sagas", "undo", .. options.Split(' '), "--root", root, "--endpoints", cluster.Addresses[0].Authority]);
        using var connection = cluster.Connect();
        var keys = (await connection.ReadAsync(EtcdRange.Prefix($"{root}/"), default)).All.Keys
            .Select(key => key.Split('/')).Where(key => key[4] is "requests").Select(key => $"{key[3]}/{key[5]}");
        Assert.Equal((code, requested), (run.Code, string.Join(' ', keys.Order())));
    }

    [Fact]
    public async Task A_last_step_that_cannot_succeed_is_refused()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        _endpoint = cluster.Addresses[0].Authority;
        await using var program = await TransferProgram.StartAsync(cluster, root: "/refused");
        await program.Saga.StartAsync(new("bob"), "1");
        await RunAsync("resolve", "1", "--reason", "paid in cash", "--root", "/refused");
        Assert.Contains(
            "`sampan sagas refuse`", await FailAsync("undo", "1", "--root", "/refused"), StringComparison.Ordinal);
        Assert.Equal(
            "transfer 1 is undoing, and calls withdraw.undo.\n",
            await RunAsync("refuse", "1", "--reason", "closed", "--root", "/refused"));
        Assert.Matches("│ operator +│ refuse deposit by .*: closed +│\n", await RunAsync("1", "--root", "/refused"));
        Assert.Contains(
            "cannot refuse withdraw.undo",
            await FailAsync("refuse", "1", "--reason", "closed", "--root", "/refused"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_table_keeps_name_and_age_despite_a_long_problem_and_wrong_keys()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        _endpoint = cluster.Addresses[0].Authority;
        var id = new string('1', 60);
        await cluster.PutAsync("/wide/sagas/order", "belongs to no saga");
        await cluster.PutAsync(
            $"/wide/sagas/order-2/open/{id}",
            $$"""{"uuid":"1","steps":[{"name":"pay"}],"input":1,"error":"{{new string('x', 300)}}"}""");
        await cluster.CallAsync<PutRequest, PutResponse>(
            new() { Key = ByteString.CopyFrom([.. "/wide/sagas/"u8, 0xFF, .. "/open/1"u8]) });
        var output = await RunAsync("--root", "/wide");
        Assert.Matches($"│ order-2 +│ {id} +│ running +│ pay +│ [0-9]+ days +│\n", output);
        Assert.EndsWith($"order-2 {id}: {new string('x', 77)}...\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_stays_until_an_instance_runs()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        _endpoint = cluster.Addresses[0].Authority;
        await using (var program = await TransferProgram.StartAsync(cluster, root: "/stays"))
        {
            await program.Saga.StartAsync(new("bob"), "4713");
        }

        Assert.Equal(
            "No instance of the application is running. The request is stored, and the next instance carries it out.\n",
            await RunAsync("undo", "4713", "--reason", "too late", "--root", "/stays"));
        Assert.Matches(
            "│ requested +│ undo withdraw by .*: too late +│\n", await RunAsync("4713", "--root", "/stays"));
        await using var next = await TransferProgram.StartAsync(cluster, root: "/stays");
        next.End.SetResult();
        Assert.Equal(SagaState.Undone, (await next.Saga.RunAsync(new("bob"), "4713")).State);
    }

    [Fact]
    public async Task An_interrupted_command_leaves_its_request()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync("/busy/sagas/order/instances/a", "host-1");
        await cluster.PutAsync(
            "/busy/sagas/order/open/1", """{"uuid":"1","steps":[{"name":"pay"}],"input":1,"owner":"a"}""");
        using var stop = new CancellationTokenSource();
        var running = CommandRun.OfAsync(
            ["sagas", "retry", "1", "--root", "/busy", "--endpoints", cluster.Addresses[0].Authority], stop.Token);
        using var connection = cluster.Connect();
        await using var requests = new KeyRangeCache(connection, EtcdRange.Prefix("/busy/sagas/order/requests/"));
        while ((await requests.ReadNextAsync(default)).Keys.All.Count == 0)
        {
            // The command has not written it yet.
        }

        await stop.CancelAsync();
        Assert.Equal(
            new CommandRun(130, "The request is stored until host-1 carries it out.\n", string.Empty),
            await running);
    }

    [Theory]
    [InlineData("There is no saga 17. `sampan sagas` shows all.", "17")]
    [InlineData("There is no saga 17. `sampan sagas` shows all.", "retry", "17")]
    [InlineData("There is no saga order 17. `sampan sagas` shows all.", "undo", "order", "17")]
    [InlineData("There is no saga order bad. `sampan sagas` shows all.", "order", "undo", "bad")]
    [InlineData("There is no saga order order 1: a name has", "order", "undo", "order", "1")]
    [InlineData("There is no saga order/1: an ID has 1 to 200", "retry", "order/1")]
    [InlineData("There is no saga my order 1: a name has only letters", "retry", "my order", "1")]
    [InlineData("Several sagas have the ID 1: order 1, transfer 1. Write the name too.", "1")]
    [InlineData("Several sagas have the ID 1: order 1, transfer 1. Write the name too.", "retry", "1")]
    [InlineData("transfer bad has a record that this version cannot read.", "retry", "bad")]
    [InlineData("Option '--reason' is required.", "resolve", "transfer", "1")]
    [InlineData("Option '--reason' is required.", "refuse", "transfer", "1")]
    [InlineData("--reason is empty; say why.", "resolve", "transfer", "1", "--reason", " ")]
    [InlineData("--name is missing; this command needs it", "undo", "--state", "running")]
    [InlineData("--step is missing; this command needs it", "resolve", "--name", "order", "--reason", "a")]
    [InlineData("'1' cannot be combined with --name", "undo", "1", "--name", "order")]
    [InlineData("--name is 'a/b'; a name has", "undo", "--name", "a/b")]
    [InlineData("Argument 'stuck' not recognized.", "--state", "stuck")]
    [InlineData("--result is '{'; it must be JSON", "resolve", "order", "1", "--reason", "a", "--result", "{")]
    [InlineData("order 1 is at a, which has no result.", "resolve", "order", "1", "--reason", "a", "--result", "1")]
    [InlineData("Write the ID and the step", "signal", "1")]
    [InlineData("Required argument 'ID' miss", "retry")]
    [InlineData("Argument 'xml' not recognized. Must be one of:", "-w", "xml")]
    [InlineData("Unrecognized command or argument 'c'.", "a", "b", "c")]
    public async Task What_is_wrong_is_explained(string sentence, params string[] arguments)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        foreach (var key in new[] { "order/open/1", "transfer/open/1" })
        {
            await cluster.PutAsync(
                $"/wrong/sagas/{key}", """{"uuid":"1","steps":[{"name":"a","undo":true}],"input":1}""");
        }

        await cluster.PutAsync("/wrong/sagas/transfer/open/bad", "[]");
        var run = await CommandRun.OfAsync(
            ["sagas", .. arguments, "--root", "/wrong", "--endpoints", cluster.Addresses[0].Authority]);
        Assert.Equal((1, string.Empty), (run.Code, run.Output));
        Assert.Contains($"sampan: {sentence}", run.Error, StringComparison.Ordinal);
        using var connection = cluster.Connect();
        var keys = await connection.ReadAsync(EtcdRange.Prefix("/wrong/sagas/"), default);
        Assert.DoesNotContain(keys.All.Keys, key => key.Contains("/requests/", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("acme", "x2@acme", "x2")]
    [InlineData("acme", "x2@bolt", "x2@bolt")]
    [InlineData("ann@example.com", "x2@ann@example.com", "x2")]
    [InlineData("bolt", "x2@1", "x2")]
    [InlineData("", "x2@", "x2")]
    public async Task An_ID_of_several_tenants_needs_the_tenant(string first, string typed, string key)
    {
        var (cluster, root) = (await clusters.GetAsync(ServerKind.Sampan), $"/{Guid.NewGuid():N}");
        _endpoint = cluster.Addresses[0].Authority;
        const string Saga = """{"uuid":"1","steps":[{"name":"a","undo":true}],"input":1,"tenant":""";
        await cluster.PutAsync($"{root}/sagas/pay/open/x2", $$"""{{Saga}}"{{first}}"}""");
        await RunAsync("x2", "--root", root);
        await cluster.PutAsync($"{root}/sagas/pay/open/x2@bolt", $$"""{{Saga}}"bolt","id":"x2"}""");

        Assert.Equal(
            "sampan: Several tenants have a saga with the ID x2. Write one of these IDs: "
                + (first is "bolt" ? "x2@1, x2@bolt@1\n" : $"x2@{first}, x2@bolt\n"),
            await FailAsync("resolve", "x2", "--reason", "cash", "--root", root));
        Assert.Matches(
            first is "bolt" ? "these IDs: x2@1, x2@bolt@1" : "There is no saga",
            await FailAsync("retry", first is "bolt" ? "x2@bolt" : "x2@other", "--root", root));
        await RunAsync("resolve", typed, "--reason", "cash", "--root", root);

        using var connection = cluster.Connect();
        var requests = await connection.ReadAsync(EtcdRange.Prefix($"{root}/sagas/pay/requests/"), default);
        Assert.Equal([$"{root}/sagas/pay/requests/{key}"], requests.All.Keys);
    }

    [Fact]
    public async Task Texts_cannot_control_the_terminal()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        _endpoint = cluster.Addresses[0].Authority;
        await cluster.PutAsync(
            "/markup/sagas/order/open/\u001b[31m[red]1",
            """{"uuid":"\u001b[2J","steps":[{"name":"a\u001b["}],"input":"\u001b[J\u009bJ","error":"[red]\u001b"}""");
        foreach (var output in new[]
        {
            await RunAsync("--root", "/markup"), await RunAsync("order", "-w", "json", "--root", "/markup"),
        })
        {
            Assert.Contains("[red]", output, StringComparison.Ordinal);
            Assert.DoesNotContain(output, character => char.IsControl(character) && character != '\n');
        }
    }

    [Fact]
    public async Task A_user_of_one_saga_needs_no_other_rights()
    {
        await using var cluster = await Cluster.StartAsync(ServerKind.Sampan);
        _endpoint = cluster.Addresses[0].Authority;
        foreach (var name in new[] { "order", "transfer" })
        {
            await cluster.PutAsync(
                $"/sampan/sagas/{name}/open/1",
                """{"uuid":"1","steps":[{"name":"a","check":true,"wait":"01:00:00"}],"input":1}""");
        }

        await TestUsers.AddAsync(cluster, "root");
        await TestUsers.AddAsync(
            cluster, "ann", TestUsers.PermissionOf(Permission.Types.Type.Readwrite, "/sampan/sagas/transfer/"));
        await TestUsers.AddAsync(
            cluster, "bob", TestUsers.PermissionOf(Permission.Types.Type.Read, "/sampan/sagas/"));
        await cluster.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());

        // Only the first login hashes the password, which takes longer on a busy machine than a command waits.
        await Task.WhenAll(((string[])["ann", "bob"]).Select(user =>
            cluster.CallAsync<AuthenticateRequest, AuthenticateResponse>(new() { Name = user, Password = "secret" })));
        Assert.Matches("│ transfer +│ 1 +│ waiting +│", await RunAsync("transfer", "--user", "ann:secret"));
        Assert.StartsWith(
            "No instance", await RunAsync("retry", "transfer", "1", "--user", "ann:secret"), StringComparison.Ordinal);
        Assert.Matches("│ requested +│ retry a by ann,", await RunAsync("transfer", "1", "--user", "ann:secret"));
        Assert.Contains(
            "as in transfer 1", await FailAsync("retry", "1", "--user", "ann:secret"), StringComparison.Ordinal);
        const string Refused = "sampan: The user lacks a permission. docs/operate/security.md lists the "
            + "permissions that the commands need.\n";
        Assert.Equal(Refused, await FailAsync("--user", "ann:secret"));
        Assert.Equal(Refused, await FailAsync("undo", "order", "1", "--user", "bob:secret"));
        Assert.Equal(Refused, await FailAsync("signal", "order", "1", "a", "--user", "bob:secret"));
        Assert.Equal(Refused, await FailAsync("signal", "order", "1", "a", "--user", "ann:secret"));
        Assert.Matches("is stored", await RunAsync("signal", "transfer", "1", "a", "--user", "ann:secret"));
        Assert.StartsWith("sampan: The cluster needs a user", await FailAsync(), StringComparison.Ordinal);
    }

    private async Task<string> RunAsync(params string[] arguments)
    {
        var run = await CommandRun.OfAsync(["sagas", .. arguments, "--endpoints", _endpoint]);
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        return run.Output;
    }

    private async Task<string> FailAsync(params string[] arguments)
    {
        var run = await CommandRun.OfAsync(["sagas", .. arguments, "--endpoints", _endpoint]);
        Assert.Equal((1, string.Empty), (run.Code, run.Output));
        return run.Error;
    }
}
