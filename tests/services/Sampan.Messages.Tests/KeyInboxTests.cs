extern alias store;

using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Tenants;
using KeyTransaction = store::Sampan.KeyTransaction;
using KeyValueStore = store::Sampan.KeyValueStore;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: a saga's step and a message's handler change the key-value store once.</summary>
[Trait("Level", "Slow")]
public sealed class KeyInboxTests(SharedQueue queue) : IClassFixture<SharedQueue>, IDisposable
{
    private readonly string _saga = $"{Guid.CreateVersion7()}";
    private readonly SampanClient _client = new(new SampanClientOptions
    {
        Addresses = [queue.Server.Endpoint],
        RequestTimeout = MessageApp.Limit,
    });

    private KeyValueStore Store => _client.KeyValues();

    private SagaCall Step => new(_saga, "pay");

    private SagaCall Undo => new(_saga, "pay", isUndo: true);

    private string Key => $"sampan-inbox/pay/{_saga}";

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
                ? Undo.UndoOnceAsync(Store, Add(-1, call[^1]))
                : new SagaCall(_saga, call[0] == 'c' ? "pay.confirm" : "pay", isFinal: call[0] != 's')
                    .RunOnceAsync(Store, Add(1, call[^1]));
            statuses.Add(await Record.ExceptionAsync(() => answer) is IOException ? 500 : (await answer).Status);
        }

        Assert.Equal((answers, balance), (string.Join(' ', statuses), await Store.AddAsync(_saga, 0)));
    }

    [Fact]
    public async Task A_failed_condition_refuses_the_step_for_good()
    {
        var first = await Step.RunOnceAsync(Store, WithdrawAsync);
        await Store.PutAsync(_saga, "100");
        var second = await Step.RunOnceAsync(Store, WithdrawAsync);

        Assert.Equal((422, 422, 100), (first.Status, second.Status, await Store.AddAsync(_saga, 0)));
        Assert.Equal($"The key \"{_saga}\" does not exist.", first.Reason);

        Task WithdrawAsync(KeyTransaction keys)
        {
            keys.Write(store::Sampan.KeyWrite.Add(_saga, -30).IfPresent().IfAtLeast(30));
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task The_work_can_read_a_sliding_entry_of_the_cache()
    {
        await using var services = new ServiceCollection().AddSingleton(Store).AddSampanCache().BuildServiceProvider();
        var cache = services.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync(_saga, "7", new DistributedCacheEntryOptions { SlidingExpiration = new(1, 0, 0) });

        await Step.RunOnceAsync(Store, async keys =>
        {
            keys.Put(_saga, $"{await cache.GetStringAsync(_saga)}");
            await Assert.ThrowsAsync<InvalidOperationException>(() => Store.PutAsync(_saga, "8").AsTask());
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
        var running = Step.RunOnceAsync(Store, async keys =>
        {
            begun.SetResult();
            await overtaken.Task;
            await Add(1, end)(keys);
        });
        await Task.WhenAny(begun.Task, running);
        await (isUndo ? Undo.UndoOnceAsync(Store, Add(-1)) : Step.RunOnceAsync(Store, Add(1)));
        overtaken.SetResult();
        var answer = await running;

        Assert.Equal((status, balance), (answer.Status, await Store.AddAsync(_saga, 0)));
    }

    [Fact]
    public async Task The_first_result_is_stored_and_each_later_call_renews_its_key()
    {
        const string Stored = "1\ndone\n\n7";
        await Step.RunOnceWithResultAsync(Store, _ => Task.FromResult(7));
        Assert.Equal((Stored, 31), await ReadAsync());

        await Store.PutAsync(Key, Stored, TimeSpan.FromDays(1));
        await Assert.ThrowsAsync<IOException>(() => Undo.UndoOnceAsync(Store, Add(-1, '!')));
        Assert.Equal((Stored, 31), await ReadAsync());

        var again = await Step.WithInboxKeys(keep: TimeSpan.FromDays(90))
            .RunOnceWithResultAsync(Store, _ => Task.FromResult(8));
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

        await Assert.ThrowsAsync<InvalidOperationException>(() => old.UndoOnceAsync(Store, Add(-1)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => Step.RunOnceAsync(Store, Add(1)));
        Assert.Equal(400, (await Undo.RunOnceAsync(Store, Add(1))).Status);
        Assert.Throws<ArgumentOutOfRangeException>(() => Step.WithInboxKeys(keep: TimeSpan.FromDays(29)));
        await Step.WithInboxKeys("bank/inbox/").RunOnceAsync(Store, Add(1));

        Assert.Equal((1, 1), (await Store.AddAsync(_saga, 0), await Store.CountAsync("bank/inbox/")));
    }

    [Fact]
    public async Task A_new_tenant_does_not_inherit_the_IDs_of_a_deleted_one_and_a_refusal_rejects_the_message()
    {
        // Each second message is a copy.
        string[] tenants = ["acme;crm;1", "acme", "zenith", "acme;crm;1", "acme;crm;2", "acme", "a;;user", "b;;user"];
        foreach (var tenant in tenants)
        {
            await new ReceivedMessage<int>(0) { Id = _saga, Tenant = Tenant.Parse(tenant) }.RunOnceAsync(Store, Add(1));
        }

        await Assert.ThrowsAsync<RejectedMessageException>(
            () => new ReceivedMessage<int>(0).RunOnceAsync(Store, Add(1, '-')));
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
                (message, _) => message.RunOnceAsync(Store, keys => Add(tenants?.Name is "acme" ? 1 : 10)(keys)),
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

    private Func<KeyTransaction, Task> Add(long number, char end = '+') => keys =>
    {
        keys.Add(_saga, number);
        return end switch
        {
            '-' => throw new SagaRefusedException("no money"),
            '!' => throw new IOException("no rates"),
            _ => Task.CompletedTask,
        };
    };
}
