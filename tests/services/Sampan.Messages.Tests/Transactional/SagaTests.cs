extern alias store;

using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestSupport;
using KeyTransaction = store::Sampan.KeyTransaction;
using KeyWrite = store::Sampan.KeyWrite;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: sagas call transactional steps, and their starts and signals commit with a transaction.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class SagaTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    // Outbox rows of format 2, as its first release has written them: a signal, and then the start of its saga.
    private static readonly string[] _storedRows =
    [
        """
        {"format":2,"topic":"sagas/pay","id":"3f0b2c1e-0000-4000-8000-000000000001","key":"17/approval/","value":null,
        "headers":{},"delay":null,"saga":{"name":"pay","id":"17","step":"approval","at":"2999-01-04T12:00:00+00:00"}}
        """,
        """
        {"format":2,"topic":"sagas/pay","id":"3f0b2c1e-0000-4000-8000-000000000002","key":null,"value":null,
        "headers":{},"delay":null,"saga":{"name":"pay","id":"17","start":{"format":3,
        "uuid":"01a2b5df-8691-70d5-b34f-8df9bb4e3132","state":"Running","steps":[{"name":"debit","undo":true},
        {"name":"approval","check":true,"wait":"1.00:00:00"},{"name":"debit.confirm","confirm":true}],"position":0,
        "input":{"customer":"ann","number":30},"owner":"","at":"2027-01-04T12:00:00+00:00"}}}
        """,
    ];

    [Theory]
    [OnDatabases(Only = "Context")]
    public async Task A_saga_starts_only_with_its_commit_and_an_early_signal_waits_for_it(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var app = new ClusterBank(queue, bank);
        await app.StartAsync(AddSaga);
        var saga = app.Services.GetRequiredService<Saga<Order>>();

        await app.RequestAsync(one => one.Outbox.SignalSagaAsync<Order>("17", "approval"));
        await Assert.ThrowsAsync<TimeoutException>(() => app.RequestAsync(async one =>
        {
            await saga.StartAsync(new Order("ann", 1), "rolled-back");
            await one.Outbox.StartSagaAsync(new Order("ann", 2), "rolled-back-too");
            throw new TimeoutException();
        }));
        await Poll.UntilAsync(() => app.Log.All.Any(line => line.Contains("does not exist", StringComparison.Ordinal)));
        await app.RequestAsync(async one =>
        {
            await one.Outbox.StartSagaAsync(new Order("ann", 30), "17");
            Assert.Equal(new SagaResult("18", SagaState.Running), await saga.StartAsync(new Order("ann", 5), "18"));
            await one.Outbox.RefuseSagaAsync<Order>("18", "approval", "too small");
            await Assert.ThrowsAsync<InvalidOperationException>(() => saga.RunAsync(new Order("ann", 1)));
            await Assert.ThrowsAsync<InvalidOperationException>(() => saga.SignalAsync("17", "approval"));
        });

        Assert.Equal(SagaState.Succeeded, (await UntilEndedAsync(saga, "17")).State);
        Assert.Equal("approval: too small", (await UntilEndedAsync(saga, "18")).Reason);
        await app.UntilEmptyAsync();
        Assert.Null(await saga.FindAsync("rolled-back") ?? await saga.FindAsync("rolled-back-too"));
        Assert.StartsWith("70", await bank.ReadBalanceAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stored_rows_are_executed_and_a_repeated_start_does_not_pay_twice()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await bank.ExecuteAsync(SqlDialect.Sqlite.CreateOutboxSql);

        // The second cluster stands for one that has forgotten the saga before its rows were deleted.
        for (var round = 0; round < 2; round++)
        {
            foreach (var row in _storedRows)
            {
                await bank.ExecuteAsync($"insert into sampan_outbox (topic, message) values ('sagas/pay', '{row}')");
            }

            await using var app = new ClusterBank(queue, bank);
            await app.StartAsync(AddSaga);
            var ended = await UntilEndedAsync(app.Services.GetRequiredService<Saga<Order>>(), "17");
            await app.UntilEmptyAsync();
            Assert.Equal((SagaState.Succeeded, "70"), (ended.State, await bank.ReadBalanceAsync()));
        }
    }

    [Fact]
    public async Task A_start_or_a_signal_that_can_never_take_effect_raises_an_alarm()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var app = new ClusterBank(queue, bank);
        await app.StartAsync(AddSaga);
        var saga = app.Services.GetRequiredService<Saga<Order>>();
        await saga.RunAsync(new Order("ann", 500), "refused");
        await saga.RunAsync(new Order("ann", 1), "taken");

        await app.RequestAsync(async one =>
        {
            await one.Outbox.SignalSagaAsync<Order>("refused", "approval");
            await one.Outbox.StartSagaAsync(new Order("ann", 2), "taken");
        });
        var old = _storedRows[0].Replace("2999", "2020", StringComparison.Ordinal);
        await bank.ExecuteAsync($"insert into sampan_outbox (topic, message) values ('sagas/pay', '{old}')");
        await app.UntilEmptyAsync();

        var alarms = new ClusterAlarms(app.Services.GetRequiredService<EtcdConnection>());
        var alarm = Assert.Single(await alarms.ReadAsync());
        Assert.Equal("sagas.pay.outbox", alarm.Name);
        Assert.Collection(
            alarm.Items,
            item => Assert.Contains("found no saga", item.Text, StringComparison.Ordinal),
            item => Assert.Contains("no longer waits", item.Text, StringComparison.Ordinal),
            item => Assert.Contains("another saga has the ID", item.Text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task One_URL_serves_a_step_its_undo_and_its_confirmation_in_a_service_without_a_cluster()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        var script = new Scripted.Script
        {
            Code = async one =>
            {
                await one.AddAsync(-one.Input.Number);
                return one.Input.Number > 50 ? SagaAnswer.Refused("too much") : SagaAnswer.DoneWith(one.Input);
            },
        };
        await using var service = await WebProgram.StartAsync(
            builder => TestedBank.AddDatabase(builder.Services, bank).AddSingleton(script),
            web =>
            {
                web.MapStep<Order, Scripted.InContext>("/debit").AllowAnonymous();
                web.MapStep<Order, Pivot>("/pivot").AllowAnonymous();
            });
        using var http = new HttpClient { BaseAddress = new Uri(service.Address) };
        var (saga, json) = ($"{Guid.CreateVersion7()}", """{"customer":"ann","number":30}""");

        Assert.Equal((200, json), await PostAsync("/debit", $"{saga}/a", json));
        Assert.Equal((200, json), await PostAsync("/debit", $"{saga}/a", "{}"));
        await AssertAsync(422, "too much", "/debit", $"{saga}/b", """{"customer":"ann","number":60}""");
        await AssertAsync(400, "number", "/debit", $"{saga}/c", """{"customer":"ann","amount":30}""");
        await AssertAsync(400, "not the JSON", "/debit", $"{saga}/c", "{");
        await AssertAsync(400, "Idempotency-Key", "/debit", "17", json);
        await AssertAsync(400, "not an IUndoableStep", "/pivot", $"{saga}/d/undo", json);
        await AssertAsync(400, "not an IConfirmableStep", "/pivot", $"{saga}/d.confirm/final", json);
        Assert.Equal("70", await bank.ReadBalanceAsync());

        // The confirmation sends a message, which nothing in this service would ever deliver.
        Assert.Equal(500, (await PostAsync("/debit", $"{saga}/a.confirm/final", json)).Status);
        Assert.Equal(200, (await PostAsync("/debit", $"{saga}/a/undo", json)).Status);
        Assert.Equal("100", await bank.ReadBalanceAsync());

        async Task AssertAsync(int status, string text, string path, string key, string body)
        {
            var answer = await PostAsync(path, key, body);
            Assert.Equal(status, answer.Status);
            Assert.Contains(text, answer.Body, StringComparison.Ordinal);
        }

        async Task<(int Status, string Body)> PostAsync(string path, string key, string body)
        {
            using var content = new StringContent(body, Encoding.UTF8, "application/json");
            content.Headers.Add(SagaCall.HeaderName, key);
            using var response = await http.PostAsync(new Uri(path, UriKind.Relative), content);
            return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task Steps_in_the_key_value_store_run_once_and_cannot_send()
    {
        using var client = new SampanClient(
            new SampanClientOptions { Addresses = [queue.Server.Endpoint], RequestTimeout = MessageApp.Limit });
        await using var test = new TransactionTester(
            services => services.AddTransactions(_ => client.KeyValues(), inboxPrefix: "bank/inbox/"));
        var (account, call) = ($"{Guid.NewGuid()}", Bank.NewCall());
        await client.KeyValues().AddAsync(account, 100);

        Assert.Equal(200, (await CallAsync(call, 80)).Status);
        Assert.Equal(200, (await CallAsync(call, 80)).Status);
        Assert.Equal(422, (await CallAsync(Bank.NewCall(), 80)).Status);
        Assert.Equal("nothing to pay", (await CallAsync(Bank.NewCall(), -1)).Reason);
        Assert.Equal(200, (await CallAsync(Bank.NewCall(), 13)).Status);
        await test.Services.GetRequiredService<Transactions<KeyTransaction>>()
            .RunAsync(async (KeyTransaction keys) => keys.Add(account, 1));

        Assert.Equal(8, await client.KeyValues().AddAsync(account, 0));
        Assert.NotNull(await client.KeyValues().GetAsync($"bank/inbox/withdraw/{call.Saga}"));
        Assert.Equal([80, 13], test.Sent<Order>("orders").Select(message => message.Value.Number));

        Task<SagaAnswer> CallAsync(SagaCall one, int amount) =>
            test.CallStepAsync<Order, KeyDebit>(new Order(account, amount), one);
    }

    [Fact]
    public async Task A_test_sees_the_sagas_that_code_starts_and_gives_a_step_its_results()
    {
        await using var app = new TestedBank(await databases.CreateAsync(Access.SqliteContext), AddSaga);
        app.Code = async one =>
        {
            await one.Outbox.StartSagaAsync(one.Call!.Results.Get<Order>("earlier"), "17");
            await one.Outbox.RefuseSagaAsync<Order>("18", "approval", "too small");
            return SagaAnswer.Done;
        };

        await app.Tester.CallStepAsync<Order, Scripted.InContext>(
            new Order("ann", 1),
            Bank.NewCall(),
            new Dictionary<string, object>(StringComparer.Ordinal) { ["earlier"] = new Order("bob", 2) });

        Assert.Equal([("17", new Order("bob", 2))], app.Tester.StartedSagas<Order>());
        Assert.Equal([("18", "approval", "too small")], app.Tester.SagaSignals<Order>());
    }

    private static void AddSaga(IServiceCollection services) => services.AddSaga<Order>(
        "pay", saga => saga.Step<Scripted.InContext>("debit").WaitFor("approval", TimeSpan.FromDays(1)));

    private static async Task<SagaResult> UntilEndedAsync(Saga<Order> saga, string id) =>
        (await Poll.UntilAsync(() => saga.FindAsync(id), result => result is { HasEnded: true }))!;

    [Transactional<BankContext>]
    private sealed class Pivot : ISagaStep<Order>
    {
        public Task<SagaAnswer> RunAsync(Order input, SagaCall call, CancellationToken stop) =>
            Task.FromResult(SagaAnswer.Done);
    }

    [Transactional<KeyTransaction>]
    private sealed class KeyDebit(KeyTransaction keys, MessageSender sender) : ISagaStep<Order>
    {
        public async Task<SagaAnswer> RunAsync(Order input, SagaCall call, CancellationToken stop)
        {
            keys.Write(KeyWrite.Add(input.Customer, -input.Number).IfAtLeast(input.Number));
            await sender.SendAsync("orders", input, key: null, stop);
            return input.Number > 0 ? SagaAnswer.Done : SagaAnswer.Refused("nothing to pay");
        }
    }
}
