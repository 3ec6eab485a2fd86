using System.Data;
using Microsoft.EntityFrameworkCore;
using Sampan.Outbox;
using Sampan.Sagas.EntityFrameworkCore.Tests.Fixture;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: other transactions, schemas and frozen instances do not hold a message back.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class OutboxLockTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    [PostgresFact]
    public async Task Transactions_with_different_keys_neither_wait_nor_conflict()
    {
        var bank = (await databases.CreateAsync(Access.PostgresContext)).With("Options=-c lock_timeout=5s");
        await OutboxApp.TakeAsync(bank);
        await using var app = OutboxApp.Create(queue, bank);

        await app.UseAsync(one => app.UseAsync(async other =>
        {
            await using var first = await one.Database.BeginTransactionAsync(IsolationLevel.Serializable);
            await using var second = await other.Database.BeginTransactionAsync(IsolationLevel.Serializable);
            await SaveKeysAsync(one, "orders", 0, 64);
            await SaveKeysAsync(other, "orders", 64, 60);
            await SaveKeysAsync(one, "prices", 0, 872);
            await SaveKeysAsync(other, "orders", 124, 4);
            await second.CommitAsync();
            await first.CommitAsync();
        }));

        Assert.Equal(1000, (await OutboxApp.TakeAsync(bank)).Count);
    }

    [PostgresFact]
    public async Task A_key_keeps_its_order_with_a_transaction_of_many_keys()
    {
        var bank = await databases.CreateAsync(Access.PostgresContext);
        await OutboxApp.TakeAsync(bank);
        await using var app = OutboxApp.Create(queue, bank);
        foreach (var (first, second) in new[] { (1, 100), (100, 1), (1, 1) })
        {
            await app.UseAsync(async context =>
            {
                await using var transaction = await context.Database.BeginTransactionAsync();
                await SaveKeysAsync(context, "orders", 0, first);
                var saving = app.UseAsync(other => SaveKeysAsync(other, "orders", 0, second));
                await bank.UntilOneWaitsAsync();
                await SaveKeysAsync(context, "orders", 100, 100);
                await transaction.CommitAsync();
                await saving;
            });
        }

        Assert.Equal(504, (await OutboxApp.TakeAsync(bank)).Count);
    }

    [PostgresFact]
    public async Task A_key_waits_for_the_lock_of_the_previous_release()
    {
        var bank = await databases.CreateAsync(Access.PostgresContext);
        await using var app = OutboxApp.Create(queue, bank);
        await using var earlier = bank.CreateContext();
        await using var transaction = await earlier.Database.BeginTransactionAsync();
        await earlier.Database.ExecuteSqlRawAsync("select pg_advisory_xact_lock(1398893936, 352)"); // orders/ann

        var saving = app.UseAsync(context => context.SaveAsync("later"));

        await bank.UntilOneWaitsAsync();
        await transaction.CommitAsync();
        await saving;
    }

    [PostgresFact]
    public async Task With_a_schema_for_each_tenant_messages_are_stored_where_the_relay_reads()
    {
        var bank = await databases.CreateAsync(Access.PostgresContext);
        await bank.ExecuteAsync("create schema acme; create schema bolt; create table bolt.sampan_outbox (id int)");
        await using var app = OutboxApp.Create(queue, bank);
        foreach (var path in (string[])["acme", "bolt, public", "public"])
        {
            await app.UseAsync(async context =>
            {
                await context.Database.OpenConnectionAsync();
                await context.Database.ExecuteSqlAsync($"select set_config('search_path', {path}, false)");
                await context.SaveAsync(path);
            });
        }

        Assert.Equal(["acme", "bolt, public", "public"], (await OutboxApp.TakeAsync(bank)).Select(one => one.Text));
    }

    [PostgresFact]
    public Task Another_instance_sends_if_the_relay_freezes_in_PostgreSQL() => FreezeAsync(Access.PostgresContext);

    [MariaDbTheory]
    [InlineData(Access.MySqlContext)]
    public Task Another_instance_sends_if_the_relay_freezes_in_MariaDB(Access access) => FreezeAsync(access);

    private static Task<int> SaveKeysAsync(BankContext context, string topic, int first, int count)
    {
        Enumerable.Range(first, count).ToList().ForEach(number => context.Send(topic, number, key: $"{number}"));
        return context.SaveChangesAsync();
    }

    private async Task FreezeAsync(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var writer = OutboxApp.Create(queue, bank);
        await writer.UseAsync(context => context.SaveAsync("waiting"));
        var frozen = bank.Connect();
        await frozen.OpenAsync();
        var transaction = access == Access.PostgresContext ? await frozen.BeginTransactionAsync() : null;
        var table = new OutboxTable(frozen, transaction, default);
        Assert.Equal(1, await table.ExecuteAsync($"{OutboxDialect.Of(frozen).TryLockRelaySql}"));

        await using var other = await MessageApp.StartAsync(queue, services => services.AddOutbox(_ => bank.Connect()));

        await Poll.UntilAsync(async () => await bank.ReadAsync("select 1 from sampan_outbox") is null);
        await Assert.ThrowsAnyAsync<Exception>(() => table.ExecuteAsync("select 1"));
        await frozen.DisposeAsync();
    }
}
