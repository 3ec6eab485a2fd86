using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Protocol.Etcd;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;

namespace Sampan.Sagas.Tests;

/// <summary>Tests sagas as programs use them, with HTTP services and a cluster of Sampan or etcd.</summary>
[Trait("Level", "Slow")]
public sealed class SagaTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_transfer_takes_effect_once_or_not_at_all(ServerKind kind)
    {
        await using var bank = await BankProgram.StartAsync();
        await using var program = await StartAsync(kind, bank, "transfer");
        var saga = program.Services.GetRequiredService<Saga<Transfer>>();

        var done = await saga.RunAsync(new Transfer("ann", "bob", 30), "order-1");
        Assert.Equal(new SagaResult("order-1", SagaState.Succeeded), done);
        var refused = await saga.RunAsync(new Transfer("ann", "eve", 30));
        Assert.Equal((SagaState.Undone, "deposit: no account eve"), (refused.State, refused.Reason));
        Assert.Equal((70, 130), (bank["ann"], bank["bob"]));

        // The same ID joins the first saga, and other requests cannot have it.
        Assert.Equal(done, await saga.RunAsync(new Transfer("ann", "bob", 30), "order-1"));
        Assert.Equal(done, await saga.FindAsync("order-1"));
        Assert.Null(await saga.FindAsync("order-2"));
        var error = await Assert.ThrowsAsync<SagaConflictException>(
            () => saga.StartAsync(new Transfer("ann", "bob", 31), "order-1"));
        Assert.StartsWith("The saga \"order-1\" exists with another input.", error.Message, StringComparison.Ordinal);
        Assert.Equal((70, 130), (bank["ann"], bank["bob"]));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task When_an_instance_stops_another_one_continues(ServerKind kind)
    {
        await using var bank = await BankProgram.StartAsync();
        await using var other = await StartAsync(kind, bank, "moved");
        var program = await StartAsync(kind, bank, "moved");
        bank.IsBusy = true;
        await program.Services.GetRequiredService<Saga<Transfer>>().StartAsync(new Transfer("ann", "bob", 30), "1");
        await bank.Called;
        await program.DisposeAsync();
        bank.IsBusy = false;
        var result = await other.Services.GetRequiredService<Saga<Transfer>>()
            .RunAsync(new Transfer("ann", "bob", 30), "1");
        Assert.Equal(SagaState.Succeeded, result.State);
        Assert.Equal((70, 130), (bank["ann"], bank["bob"]));
    }

    // Delayed copies of the requests that opened a session can delete its key and write it again.
    [Fact]
    public async Task An_instance_opens_another_session_when_its_key_was_written_again()
    {
        await using var bank = await BankProgram.StartAsync();
        await using var program = await StartAsync(ServerKind.Sampan, bank, "rewritten");
        var saga = program.Services.GetRequiredService<Saga<Transfer>>();
        var key = $"/sampan/sagas/rewritten/instances/{(await saga.Host.SessionAsync(default)).Id}";
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync(key, "again");

        using var connection = cluster.Connect();
        using var hang = new CancellationTokenSource(TimeSpan.FromMinutes(3), TimeProvider.System);
        await using var cache = new KeyRangeCache(connection, EtcdRange.Key(key));
        while ((await cache.ReadNextAsync(hang.Token)).Keys.Find(key) is not null)
        {
            // The instance deletes the key when it closes the session.
        }

        Assert.Equal(SagaState.Succeeded, (await saga.RunAsync(new Transfer("ann", "bob", 30))).State);
    }

    [Fact]
    public async Task An_instance_gives_up_its_session_when_the_cluster_begins_to_require_a_user()
    {
        await using var cluster = await Cluster.StartAsync(ServerKind.Sampan);
        await using var bank = await BankProgram.StartAsync();
        await using var program = await WebProgram.StartAsync(builder => builder.Services
            .AddEtcdClient(cluster.Addresses[0].ToString())
            .AddSaga<Transfer>("transfer", saga => saga
                .Post("withdraw", $"{bank.Address}/withdraw", undo: $"{bank.Address}/refund")
                .Post("deposit", $"{bank.Address}/deposit")));
        bank.IsBusy = true;
        await program.Services.GetRequiredService<Saga<Transfer>>().StartAsync(new Transfer("ann", "bob", 30), "1");
        var session = await program.Services.GetRequiredService<EtcdSharedSession>().GetAsync(default);
        await TestUsers.AddAsync(cluster, "root");
        await cluster.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        bank.IsBusy = false;

        var lost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = session.Lost.Register(lost.SetResult);
        await lost.Task.WaitAsync(TimeSpan.FromMinutes(5), TimeProvider.System); // The limit only ends a hang.
        Assert.True(session.IsLost);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    public async Task Services_get_the_trace_of_the_request_also_without_a_receiver_of_spans(ServerKind kind)
    {
        await using var bank = await BankProgram.StartAsync();
        await using var program = await StartAsync(kind, bank, "traced");
        using var request = new Activity("request").Start();
        await program.Services.GetRequiredService<Saga<Transfer>>().RunAsync(new Transfer("ann", "bob", 30));
        Assert.Contains(request.TraceId.ToString(), bank.Trace, StringComparison.Ordinal);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    public async Task Steps_can_be_code_of_the_program(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var log = new List<string>();
        await using var program = await WebProgram.StartAsync(builder => builder.Services
            .AddEtcdClient(cluster.Addresses[0].ToString())
            .AddSingleton(log)
            .AddSaga<string>("code", saga => saga.Step<CreateOrder>("create").Step<ShipOrder>("ship")));
        var result = await program.Services.GetRequiredService<Saga<string>>().RunAsync("a lamp");
        Assert.Equal((SagaState.Undone, "ship: sold out"), (result.State, result.Reason));
        Assert.Equal(["create a lamp", "undo a lamp"], log);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    public async Task A_repeated_request_joins_the_saga_after_a_property_was_added(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var bank = await BankProgram.StartAsync();
        await using (var first = await StartAsync(kind, bank, "added"))
        {
            await first.Services.GetRequiredService<Saga<Transfer>>().RunAsync(new Transfer("ann", "bob", 30), "1");
        }

        await using var next = await WebProgram.StartAsync(builder => builder.Services
            .AddEtcdClient(cluster.Addresses[0].ToString())
            .AddSaga<LaterTransfer>("added", saga => saga.Post("withdraw", $"{bank.Address}/withdraw")));
        var later = next.Services.GetRequiredService<Saga<LaterTransfer>>();
        Assert.Equal(SagaState.Succeeded, (await later.RunAsync(new(30.0m, "ann", "bob"), "1")).State);
        await Assert.ThrowsAsync<SagaConflictException>(() => later.RunAsync(new(30, "ann", "bob", "rent"), "1"));
        Assert.Equal(70, bank["ann"]);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    public async Task A_saga_waits_with_an_alarm_after_a_property_was_renamed(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await cluster.PutAsync(
            "/sampan/sagas/renamed/open/1", """{"uuid":"1","steps":[{"name":"pay"}],"input":{"total":30}}""");
        await using var program = await WebProgram.StartAsync(builder => builder.Services
            .AddEtcdClient(cluster.Addresses[0].ToString())
            .AddSaga<Transfer>("renamed", saga => saga.Post("pay", "http://127.0.0.1:1/")));
        using var connection = cluster.Connect();
        await using var alarms = new KeyRangeCache(connection, EtcdRange.Prefix("/sampan/alarms/sagas.renamed."));
        var keys = (await alarms.ReadNextAsync(default)).Keys;
        while (keys.All.Count == 0)
        {
            keys = (await alarms.ReadNextAsync(default)).Keys;
        }

        Assert.Equal(
            "No running version of the program can continue it: Transfer does not read the value of input.total "
            + "(saga 1). Start a version that can. Details: `sampan sagas renamed 1`",
            keys.Find("/sampan/alarms/sagas.renamed.unknown/1")?.Text);
    }

    [Fact]
    public void Wrong_definitions_are_refused_with_their_names()
    {
        AssertWrong("The saga \"a\" has 0 steps", _ => { });
        AssertWrong("Two steps have the name \"x\"", saga => saga.Post("x", "http://a").Post("x", "http://a"));
        AssertWrong("The address of the step \"x\" is \"bank/pay\"", saga => saga.Post("x", "bank/pay"));
        AssertWrong("The address of the step \"x\" is \"ftp://a\"", saga => saga.Post("x", "http://a", "ftp://a"));
        AssertWrong("The name of a step is \"a b\"", saga => saga.Check("a b", "http://a"));
        AssertWrong("TimeLimit of the saga \"a\" is 00:00:00", saga =>
        {
            saga.Post("x", "http://a").TimeLimit = TimeSpan.Zero;
        });
        AssertWrong("CallLimit of the saga \"a\" is 2.00:00:00", saga =>
        {
            saga.Post("x", "http://a").CallLimit = TimeSpan.FromDays(2);
        });
        var services = new ServiceCollection().AddSaga<int>("a", saga => saga.Post("x", "http://a"));
        Assert.Throws<ArgumentException>(() => services.AddSaga<int>("b", saga => saga.Post("x", "http://a")));
        Assert.Throws<ArgumentException>(() => services.AddSaga<string>("a", saga => saga.Post("x", "http://a")));
        Assert.Throws<ArgumentException>(() => services.AddSaga<string>("a.b", saga => saga.Post("x", "http://a")));
    }

    private static void AssertWrong(string message, Action<SagaBuilder<int>> configure)
    {
        var error = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddSaga("a", configure));
        Assert.StartsWith(message, error.Message, StringComparison.Ordinal);
    }

    private async Task<WebProgram> StartAsync(ServerKind kind, BankProgram bank, string name)
    {
        var cluster = await clusters.GetAsync(kind);
        return await WebProgram.StartAsync(builder => builder.Services
            .AddEtcdClient(cluster.Addresses[0].ToString())
            .AddSaga<Transfer>(name, saga => saga
                .Post("withdraw", $"{bank.Address}/withdraw", undo: $"{bank.Address}/refund")
                .Post("deposit", $"{bank.Address}/deposit")));
    }

    private sealed record LaterTransfer(decimal Amount, string From, string To, string? Note = null);

    /// <summary>The first step.</summary>
    public sealed class CreateOrder(List<string> log) : IUndoableStep<string>
    {
        public Task<SagaAnswer> RunAsync(string input, SagaCall call, CancellationToken stop)
        {
            log.Add($"create {input}");
            return Task.FromResult(SagaAnswer.Done);
        }

        public Task<SagaAnswer> UndoAsync(string input, SagaCall call, CancellationToken stop)
        {
            log.Add($"undo {input}");
            return Task.FromResult(SagaAnswer.Done);
        }
    }

    /// <summary>A step that refuses.</summary>
    public sealed class ShipOrder : ISagaStep<string>
    {
        public Task<SagaAnswer> RunAsync(string input, SagaCall call, CancellationToken stop) =>
            throw new SagaRefusedException("sold out");
    }
}
