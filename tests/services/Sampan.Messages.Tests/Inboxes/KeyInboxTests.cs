extern alias store;
using Confluent.Kafka;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Calls;
using Sampan.Inbox;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messaging;
using KeyTransaction = store::Sampan.KeyTransaction;
using KeyValueStore = store::Sampan.KeyValueStore;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>Purpose: a saga's step and a message's handler change the key-value store once.</summary>
[Trait("Level", "Slow")]
public sealed class KeyInboxTests(SharedQueue queue) : IClassFixture<SharedQueue>, IAsyncLifetime, IDisposable
{
    private readonly string _saga = $"{Guid.CreateVersion7()}";
    private readonly List<TransactionTester> _applications = [];
    private readonly SampanClient _client = new(new SampanClientOptions
    {
        Addresses = [queue.Server.Endpoint],
        RequestTimeout = MessageApp.Limit,
    });

    private KeyValueStore Store => _client.KeyValues();

    private SagaCall Step => new(_saga, "pay");

    private SagaCall Undo => new(_saga, "pay", isUndo: true);

    private string Key => $"sampan-inbox/pay/{_saga}";

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var application in _applications)
        {
            await application.DisposeAsync();
        }
    }

    public void Dispose() => _client.Dispose();

    // The calls are a step (s), a final step (f), a confirmation (c) and an undo (u). After its change, the work
    // refuses (-) or fails (!).
    [Theory]
    [InlineData("s s", "200 200", 1)]
    [InlineData("s u u s", "200 200 200 422", 0)]
    [InlineData("u s u", "200 422 200", 0)]
    [InlineData("s- s u s", "422 422 200 422", 0)]
    [InlineData("s s-", "200 200", 1)]
    [InlineData("s! s", "500 200", 1)]
    [InlineData("f- f f", "422 200 200", 1)]
    [InlineData("s u- u! u", "200 422 500 200", 0)]
    [InlineData("s c u", "200 200 422", 2)]
    public async Task Calls_follow_the_rules_of_the_inbox(string calls, string answers, long balance)
    {
        var statuses = new List<int>();
        foreach (var call in calls.Split(' '))
        {
            var answer = call[0] == 'u'
                ? CallAsync(Undo, Add(-1, call[^1]))
                : CallAsync(
                    new SagaCall(_saga, call[0] == 'c' ? "pay.confirm" : "pay", isFinal: call[0] != 's'),
                    Add(1, call[^1]));
            statuses.Add(await Record.ExceptionAsync(() => answer) is IOException ? 500 : (await answer).Status);
        }

        Assert.Equal((answers, balance), (string.Join(' ', statuses), await Store.AddAsync(_saga, 0)));
    }

    [Fact]
    public async Task A_failed_condition_refuses_the_step_for_good()
    {
        var first = await CallAsync(Step, WithdrawAsync);
        await Store.PutAsync(_saga, "100");
        var second = await CallAsync(Step, WithdrawAsync);

        Assert.Equal((422, 422, 100), (first.Status, second.Status, await Store.AddAsync(_saga, 0)));
        Assert.Equal($"The key \"{_saga}\" does not exist.", first.Reason);

        Task<SagaAnswer> WithdrawAsync(KeyTransaction keys)
        {
            keys.Write(store::Sampan.KeyWrite.Add(_saga, -30).IfPresent().IfAtLeast(30));
            return Task.FromResult(SagaAnswer.Done);
        }
    }

    [Fact]
    public async Task The_work_can_read_a_sliding_entry_of_the_cache()
    {
        await using var services = new ServiceCollection().AddSingleton(Store).AddSampanCache().BuildServiceProvider();
        var cache = services.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync(_saga, "7", new DistributedCacheEntryOptions { SlidingExpiration = new(1, 0, 0) });

        await CallAsync(Step, async keys =>
        {
            keys.Put(_saga, $"{await cache.GetStringAsync(_saga)}");
            await Assert.ThrowsAsync<InvalidOperationException>(() => Store.PutAsync(_saga, "8").AsTask());
            return SagaAnswer.Done;
        });

        Assert.Equal(7, await Store.AddAsync(_saga, 0));
    }

    [Theory]
    [InlineData(false, '+', 200, 1)]
    [InlineData(false, '-', 200, 1)]
    [InlineData(true, '+', 422, 0)]
    public async Task A_call_that_overtakes_a_running_step_decides(bool isUndo, char end, int status, long balance)
    {
        var (begun, overtaken) = (new TaskCompletionSource(), new TaskCompletionSource());
        var running = CallAsync(Step, async keys =>
        {
            begun.SetResult();
            await overtaken.Task;
            return await Add(1, end)(keys);
        });
        await Task.WhenAny(begun.Task, running);
        await (isUndo ? CallAsync(Undo, Add(-1)) : CallAsync(Step, Add(1)));
        overtaken.SetResult();
        var answer = await running;

        Assert.Equal((status, balance), (answer.Status, await Store.AddAsync(_saga, 0)));
    }

    [Fact]
    public async Task The_first_result_is_stored_and_each_later_call_renews_its_key()
    {
        const string Stored = "1\ndone\n\n7";
        await CallAsync(Step, _ => Task.FromResult(SagaAnswer.DoneWith(7)));
        Assert.Equal((Stored, 31), await ReadAsync());

        await Store.PutAsync(Key, Stored, TimeSpan.FromDays(1));
        await Assert.ThrowsAsync<IOException>(() => CallAsync(Undo, Add(-1, '!')));
        Assert.Equal((Stored, 31), await ReadAsync());

        var again = await Create(retention: TimeSpan.FromDays(90))
            .RunAsync(Step, (KeyTransaction _) => Task.FromResult(SagaAnswer.DoneWith(8)));
        Assert.Equal("7", again.WriteResult?.Invoke(null));
        Assert.Equal((Stored, 91), await ReadAsync());

        async Task<(string, int)> ReadAsync()
        {
            var found = await Store.GetAsync(Key);
            var life = Assert.NotNull(found?.ExpiresAt) - TimeProvider.System.GetUtcNow();
            return ($"{found?.Value}", (int)Math.Round(life.TotalDays));
        }
    }

    [Fact]
    public async Task An_unknown_state_is_an_error_and_another_prefix_is_another_inbox()
    {
        var old = new SagaCall($"{Guid.CreateVersion7(DateTimeOffset.UnixEpoch)}", "pay", isUndo: true);
        await Store.PutAsync(Key, "done?");

        await Assert.ThrowsAsync<InvalidOperationException>(() => CallAsync(old, Add(-1)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => CallAsync(Step, Add(1)));
        await Assert.ThrowsAsync<WrongCallException>(() => Create().RunAsync(Undo, Add(1)));
        Assert.Throws<ArgumentOutOfRangeException>(() => Create(retention: TimeSpan.FromDays(29)));
        await Create().WithInboxPrefix("bank/inbox/").RunAsync(Step, Add(1));

        Assert.Equal((1, 1), (await Store.AddAsync(_saga, 0), await Store.CountAsync("bank/inbox/")));
    }

    [Fact]
    public async Task A_new_tenant_does_not_inherit_the_IDs_of_a_deleted_one()
    {
        await using var services = new ServiceCollection().BuildServiceProvider();

        // Each second message is a copy.
        string[] tenants = ["acme;crm;1", "acme", "zenith", "acme;crm;1", "acme;crm;2", "acme", "a;;user", "b;;user"];
        foreach (var tenant in tenants)
        {
            var received = new ConsumeResult<byte[]?, byte[]?> { Message = new() { Headers = [] } };
            MessageHeaders.Add(received.Message.Headers, MessageHeaders.Id, _saga);
            MessageHeaders.Add(received.Message.Headers, SagaCall.TenantHeaderName, tenant);
            await CallAsync(new SagaCall(new Delivery(services, received, "orders", attempt: 1).Call), Add(1));
        }

        Assert.Equal(4, await Store.AddAsync(_saga, 0));
    }

    [Fact]
    public async Task Each_tenant_of_each_environment_handles_an_ID_once()
    {
        foreach (var environment in (string[])["test", "live"])
        {
            CurrentTenant? tenants = null;
            await using var app = await MessageApp.StartAsync(
                queue,
                services => services.AddMessageHandler<Order, MessageApp.Handler>("orders"),
                (message, _) => CallAsync(message.Inbox, keys => Add(tenants?.Name is "acme" ? 1 : 10)(keys)),
                ($"/{environment}", $"{environment}-"));
            tenants = app.Services.GetRequiredService<CurrentTenant>();
            foreach (var tenant in (string[])["acme", "zenith", "acme"])
            {
                using var entered = tenants.Enter(tenant);
                await app.Sender.SendAsync(
                    "orders", new Order("ann", 1), "ann", new MessageOptions { Id = "17" }, CancellationToken.None);
            }

            await app.HandledAsync(3);
        }

        Assert.Equal(22, await Store.AddAsync(_saga, 0));
    }

    [Fact]
    public async Task The_keys_that_RunOnceAsync_of_0_4_has_written_count_under_their_prefix()
    {
        await Store.PutAsync($"earlier/pay/{_saga}", "1\ndone\n\n7", TimeSpan.FromDays(31));

        var answer = await Create("earlier/").RunAsync(Step, Add(100));
        await Create().WithInboxPrefix("earlier/").UndoAsync(Undo, Add(-1));

        Assert.Equal(("7", -1), (answer.WriteResult?.Invoke(null), await Store.AddAsync(_saga, 0)));
    }

    [Fact]
    public async Task A_call_can_use_each_store_and_each_prefix_once()
    {
        await using var server = await Server.LocalServer.StartAsync();
        await using var other = new SampanClient(
            new SampanClientOptions { Addresses = [server.Endpoint], RequestTimeout = MessageApp.Limit });
        var transactions = Create();
        var elsewhere = transactions.WithStore(other.KeyValues());

        // The second arrival finds all its records.
        foreach (var call in (SagaCall[])[Step, Step])
        {
            await transactions.RunAsync(call, Add(1));
            await transactions.WithInboxPrefix("audit/").RunAsync(call, Add(10));
            await elsewhere.RunAsync(call, Add(100));
            await Assert.ThrowsAsync<InvalidOperationException>(
                () => transactions.WithStore(Store).RunAsync(call, Add(1000)));
        }

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => elsewhere.RunAsync((IOutbox outbox) => outbox.StartSagaAsync(30, "17")));
        Assert.Contains("Only the store of AddTransactions", refusal.Message, StringComparison.Ordinal);
        Assert.Equal((11, 100), (await Store.AddAsync(_saga, 0), await other.KeyValues().AddAsync(_saga, 0)));
    }

    private Transactions<KeyTransaction> Create(string prefix = "sampan-inbox/", TimeSpan? retention = null)
    {
        var application = new TransactionTester(services => services
            .AddSaga<int>("pay", saga => saga.WaitFor("approval", TimeSpan.FromDays(1)))
            .AddTransactions(_ => Store, prefix, retention));
        _applications.Add(application);
        return application.Services.GetRequiredService<Transactions<KeyTransaction>>();
    }

    // Returns the answer that the saga would get.
    private async Task<SagaAnswer> CallAsync(SagaCall call, Func<KeyTransaction, Task<SagaAnswer>> code)
    {
        try
        {
            return await Create().ServeAsync(call, code);
        }
        catch (SagaRefusedException refusal)
        {
            return SagaAnswer.Refused(refusal.Message);
        }
    }

    private Func<KeyTransaction, Task<SagaAnswer>> Add(long number, char end = '+') => keys =>
    {
        keys.Add(_saga, number);
        return end switch
        {
            '-' => throw new SagaRefusedException("no money"),
            '!' => throw new IOException("no rates"),
            _ => Task.FromResult(SagaAnswer.Done),
        };
    };
}
