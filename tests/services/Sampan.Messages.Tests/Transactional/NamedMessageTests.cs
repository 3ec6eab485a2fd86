extern alias store;

using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Outbox;
using Sampan.Testing;
using Sampan.TestSupport;
using KeyTransaction = store::Sampan.KeyTransaction;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>
/// Purpose: a later transaction replaces or cancels a named message, and each other one is sent once.
/// </summary>
[Collection(DatabaseCollection.Name)]
public sealed class NamedMessageTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    private static readonly TimeSpan _day = TimeSpan.FromDays(1);

    [Theory]
    [OnDatabases]
    public async Task A_name_has_one_message_and_only_a_commit_changes_it(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));

        await ChangeAsync(code => app.RequestAsync(one => code(one.Outbox)), app.Tester.Services);

        await app.AssertAsync(100, "second", "of acme");
        Assert.Equal("2", await app.Bank.ReadAsync("select count(*) from sampan_delayed"));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_key_value_store_does_the_same()
    {
        await using var client = new SampanClient(
            new SampanClientOptions { Addresses = [queue.Server.Endpoint], RequestTimeout = MessageApp.Limit });
        await using var tester = new TransactionTester(
            services => services.AddTransactions(_ => client.KeyValues(), inboxPrefix: "same/"));

        await ChangeAsync(
            code => tester.Services.GetRequiredService<Transactions<KeyTransaction>>().RunAsync(code), tester.Services);

        Assert.Equal(["second", "of acme"], tester.Sent<string>("orders").Select(one => one.Value));
        Assert.Equal(4, await client.KeyValues().CountAsync("same/@delayed/"));
    }

    [Theory]
    [OnDatabases(Only = "Connection Bouncer")]
    public async Task Rows_move_to_the_outbox_when_they_are_due_and_not_earlier(Access access)
    {
        var time = new ManualTime();
        await using var app = new TestedBank(
            await databases.CreateAsync(access), services => services.AddSingleton<TimeProvider>(time));
        await app.RequestAsync(async one =>
        {
            await SendAsync(one.Outbox, "a", "late", 2 * _day);
            await SendAsync(one.Outbox, "b", "soon", _day);
        });

        Assert.Equal(0, await MoveAsync(_day - TimeSpan.FromMilliseconds(1)));
        Assert.Equal(1, await MoveAsync(_day));
        Assert.Equal(0, await MoveAsync(_day));

        var row = OutboxEntry.Parse((await app.Bank.ReadAsync("select message from sampan_outbox"))!);
        Assert.Equal(("b", null), (row?.Name, row?.Delay));
        await app.RequestAsync(async one => Assert.False(await one.Outbox.CancelAsync("orders", "b")));

        async Task<int> MoveAsync(TimeSpan after)
        {
            await using var connection = app.Bank.Connect();
            await connection.OpenAsync();
            await using var transaction = await connection.BeginTransactionAsync();
            var count = await new DelayedTable(new OutboxTable(connection, transaction, default))
                .MoveDueAsync(time.GetUtcNow() + after);
            await transaction.CommitAsync();
            return count;
        }
    }

    /// <summary>Each cancellation races with the timers of two instances.</summary>
    [Theory]
    [Trait("Level", "Slow")]
    [OnDatabases(false, Only = "Connection Bouncer")]
    [OnDatabases(true, Only = "SqliteConnection")]
    public async Task A_message_is_either_canceled_or_sent(Access access, bool usesKeys)
    {
        var bank = await databases.CreateAsync(access);
        await using var client = new SampanClient(
            new SampanClientOptions { Addresses = [queue.Server.Endpoint], RequestTimeout = MessageApp.Limit });
        await using var first = new ClusterBank(queue, bank);
        await using var second = new ClusterBank(queue, bank) { Prefix = first.Prefix };
        await first.StartAsync(AddKeys);
        await second.StartAsync(AddKeys);
        HashSet<string?> expected = ["last"];
        for (var i = 0; i < 40; i++)
        {
            var name = $"{i}";
            var delay = TimeSpan.FromMilliseconds(i / 2);
            await RunAsync(i % 2 == 0 ? first : second, outbox => SendAsync(outbox, name, name, delay));
            var isCanceled = false;
            await RunAsync(first, async outbox => isCanceled = await outbox.CancelAsync("orders", name));
            expected.UnionWith(isCanceled ? [] : [name]);
        }

        await RunAsync(first, outbox => SendAsync(outbox, "last", "last", TimeSpan.Zero));
        await Poll.UntilAsync(async () => usesKeys
            ? await client.KeyValues().CountAsync($"{first.Prefix}@delayed/") == 0
            : await bank.ReadAsync("select count(*) from sampan_delayed") is "0");
        await RunAsync(first, outbox => outbox.SendAsync("orders", "end", "ann", new() { IsRaw = true }));

        // In SQLite, two instances can send the same row.
        List<string?> received = [];
        while (!received.Contains("end"))
        {
            received = await first.ReadAsync("orders", Math.Max(expected.Count + 1, received.Count + 1));
        }

        Assert.Equal(expected.Append("end").Order(), received.Distinct().Order());

        void AddKeys(IServiceCollection services) => services.AddTransactions(_ => client.KeyValues(), first.Prefix);

        Task RunAsync(ClusterBank app, Func<IOutbox, Task> code) => usesKeys
            ? app.Services.GetRequiredService<Transactions<KeyTransaction>>().RunAsync(code)
            : app.RequestAsync(one => code(one.Outbox));
    }

    [Theory]
    [Trait("Level", "Slow")]
    [OnDatabases(Only = "PostgresConnection")]
    public async Task Another_instance_sends_the_message_of_a_tenant_schema_and_of_a_foreign_transaction(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await bank.ExecuteAsync("create schema tenant");
        await using var next = new ClusterBank(queue, bank);
        await using (var stopped = new ClusterBank(queue, bank) { Prefix = next.Prefix })
        {
            await stopped.StartAsync();
            await stopped.RequestAsync(async one =>
            {
                await one.ExecuteAsync("set local search_path = tenant");
                await SendAsync(one.Outbox, "a", "of a schema", _day);
            });
            await using var connection = bank.Connect();
            await connection.OpenAsync();
            await using var own = await connection.BeginTransactionAsync();
            var outbox = stopped.Services.GetRequiredService<MessageOutbox>();
            await outbox.SendAsync(own, "orders", "canceled", "ann", Named("b", _day), default);
            await outbox.SendAsync(own, "orders", "of a transaction", "ann", Named("c", _day), default);
            Assert.True(await outbox.CancelAsync(own, "orders", "b", default));
            await own.CommitAsync();
        }

        await bank.ExecuteAsync("update sampan_delayed set due = 0");
        await next.StartAsync();

        Assert.Equal(["of a schema", "of a transaction"], (await next.ReadAsync("orders", 2)).Order());
    }

    [Fact]
    public async Task A_name_needs_a_delay_and_a_transaction()
    {
        await using var app = new TestedBank(await databases.CreateAsync(Access.SqliteConnection));

        var noDelay = await Assert.ThrowsAsync<ArgumentException>(
            () => app.RequestAsync(one => one.Outbox.SendAsync("orders", 1, key: null, new() { Name = "a" })));
        await Assert.ThrowsAsync<InvalidOperationException>(() => app.Tester.Services
            .GetRequiredService<MessageSender>().SendAsync("orders", "text", key: null, Named("a", _day), default));

        Assert.Equal(nameof(MessageOptions.Delay), noDelay.ParamName);
    }

    private static MessageOptions Named(string name, TimeSpan delay) =>
        new() { Name = name, Delay = delay, IsRaw = true };

    private static Task SendAsync(IOutbox outbox, string name, string text, TimeSpan delay) =>
        outbox.SendAsync("orders", text, "ann", Named(name, delay));

    private static async Task ChangeAsync(Func<Func<IOutbox, Task>, Task> run, IServiceProvider services)
    {
        await run(async outbox => Assert.False(await outbox.CancelAsync("orders", "reminder")));
        await run(outbox => SendAsync(outbox, "reminder", "first", _day));
        await run(outbox => SendAsync(outbox, "reminder", "second", 2 * _day));
        await run(outbox => SendAsync(outbox, "other", "canceled", _day));
        await Assert.ThrowsAsync<TimeoutException>(() => run(async outbox =>
        {
            Assert.True(await outbox.CancelAsync("orders", "reminder"));
            await SendAsync(outbox, "third", "rolled back", _day);
            throw new TimeoutException();
        }));
        await run(async outbox =>
        {
            Assert.False(await outbox.CancelAsync("another-topic", "other"));
            Assert.True(await outbox.CancelAsync("orders", "other"));
            Assert.False(await outbox.CancelAsync("orders", "other"));
        });
        using var entered = services.GetRequiredService<CurrentTenant>().Enter("acme");
        await run(outbox => SendAsync(outbox, "reminder", "of acme", _day));
    }
}
