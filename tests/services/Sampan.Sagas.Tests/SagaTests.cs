using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;

namespace Sampan.Sagas.Tests;

/// <summary>Tests sagas as programs use them, with HTTP services and a cluster.</summary>
[Trait("Level", "Slow")]
public sealed class SagaTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Fact]
    public async Task A_transfer_takes_effect_once_or_not_at_all()
    {
        await using var bank = await BankProgram.StartAsync();
        await using var program = await StartAsync(bank, "transfer");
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
        Assert.Contains("\"order-1\" exists with another input", error.Message, StringComparison.Ordinal);
        Assert.Equal((70, 130), (bank["ann"], bank["bob"]));
    }

    [Fact]
    public async Task When_an_instance_stops_another_one_continues()
    {
        await using var bank = await BankProgram.StartAsync();
        await using var other = await StartAsync(bank, "moved");
        var program = await StartAsync(bank, "moved");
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

    [Fact]
    public async Task Services_get_the_trace_of_the_request_also_without_a_receiver_of_spans()
    {
        await using var bank = await BankProgram.StartAsync();
        await using var program = await StartAsync(bank, "traced");
        using var request = new Activity("request").Start();
        await program.Services.GetRequiredService<Saga<Transfer>>().RunAsync(new Transfer("ann", "bob", 30));
        Assert.Contains(request.TraceId.ToString(), bank.Trace, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Steps_can_be_code_of_the_program()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        var log = new List<string>();
        await using var program = await WebProgram.StartAsync(builder => builder.Services
            .AddPatientEtcdClient(cluster.Addresses[0].ToString())
            .AddSingleton(log)
            .AddSaga<string>("code", saga => saga.Step<CreateOrder>("create").Step<ShipOrder>("ship")));
        var result = await program.Services.GetRequiredService<Saga<string>>().RunAsync("a lamp");
        Assert.Equal((SagaState.Undone, "ship: sold out"), (result.State, result.Reason));
        Assert.Equal(["create a lamp", "undo a lamp"], log);
    }

    [Fact]
    public async Task A_repeated_request_joins_the_saga_after_a_property_was_added()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await using var bank = await BankProgram.StartAsync();
        await using (var first = await StartAsync(bank, "added"))
        {
            await first.Services.GetRequiredService<Saga<Transfer>>().RunAsync(new Transfer("ann", "bob", 30), "1");
        }

        await using var next = await WebProgram.StartAsync(builder => builder.Services
            .AddPatientEtcdClient(cluster.Addresses[0].ToString())
            .AddSaga<LaterTransfer>("added", saga => saga.Post("withdraw", $"{bank.Address}/withdraw")));
        var later = next.Services.GetRequiredService<Saga<LaterTransfer>>();
        Assert.Equal(SagaState.Succeeded, (await later.RunAsync(new(30.0m, "ann", "bob"), "1")).State);
        await Assert.ThrowsAsync<SagaConflictException>(() => later.RunAsync(new(30, "ann", "bob", "rent"), "1"));
        Assert.Equal(70, bank["ann"]);
    }

    [Fact]
    public async Task A_saga_waits_with_an_alarm_after_a_property_was_renamed()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync(
            "/sampan/sagas/renamed/open/1", """{"uuid":"1","steps":[{"name":"pay"}],"input":{"total":30}}""");
        await using var program = await WebProgram.StartAsync(builder => builder.Services
            .AddPatientEtcdClient(cluster.Addresses[0].ToString())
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

    private async Task<WebProgram> StartAsync(BankProgram bank, string name)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        return await WebProgram.StartAsync(builder => builder.Services
            .AddPatientEtcdClient(cluster.Addresses[0].ToString())
            .AddSaga<Transfer>(name, saga => saga
                .Post("withdraw", $"{bank.Address}/withdraw", undo: $"{bank.Address}/refund")
                .Post("deposit", $"{bank.Address}/deposit")));
    }

    private sealed record LaterTransfer(decimal Amount, string From, string To, string? Note = null, int Fee = 0);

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
