using System.Data;
using Microsoft.EntityFrameworkCore;
using Sampan.Messages.Tests.Fixture;
using Sampan.Outbox;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: other transactions, schemas and frozen instances do not hold a message back.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Nightly"), Trait("Part", "services")]
public sealed class OutboxLockTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    [PostgresFact]
    public async Task Transactions_with_different_keys_neither_wait_nor_conflict()
    {
        var bank = (await databases.CreateAsync(Access.PostgresContext)).With("Options=-c lock_timeout=5s");
        await bank.ExecuteAsync(SqlDialect.Postgres.CreateInboxSql);
        await OutboxApp.TakeAsync(bank);
        await using var app = OutboxApp.Create(queue, bank);

        await app.UseAsync(one => app.UseAsync(async other =>
        {
            await using var first = await one.Database.BeginTransactionAsync(IsolationLevel.Serializable);
            await using var second = await other.Database.BeginTransactionAsync(IsolationLevel.Serializable);
            await SendKeysAsync(one, "orders", 0, 64);
            await SendKeysAsync(other, "orders", 64, 60);
            await SendKeysAsync(one, "prices", 0, 872);
            await SendKeysAsync(other, "orders", 124, 4);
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
                await SendKeysAsync(context, "orders", 0, first);
                var saving = app.UseAsync(other => SendKeysAsync(other, "orders", 0, second));
                await bank.UntilOneWaitsAsync();
                await SendKeysAsync(context, "orders", 100, 100);
                await transaction.CommitAsync();
                await saving;
            });
        }

        Assert.Equal(504, (await OutboxApp.TakeAsync(bank)).Count);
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
                await context.SendAsync(path);
            });
        }

        Assert.Equal(["acme", "bolt, public", "public"], (await OutboxApp.TakeAsync(bank)).Select(one => one.Text));
    }

    [PostgresFact]
    public async Task Two_imports_that_send_one_key_at_a_time_both_commit()
    {
        var bank = await databases.CreateAsync(Access.PostgresContext);
        await OutboxApp.TakeAsync(bank);
        await using var app = OutboxApp.Create(queue, bank);
        var meeting = new Transactional.Meeting();

        await Task.WhenAll(ImportAsync(0), ImportAsync(1000));

        Assert.Equal(200, (await OutboxApp.TakeAsync(bank)).Count);

        Task ImportAsync(int first) => app.UseAsync(async context =>
        {
            await using var transaction = await context.Database.BeginTransactionAsync();
            await SendKeysAsync(context, "orders", first, 60);
            await meeting.JoinAsync();
            for (var key = 60; key < 100; key++)
            {
                await SendKeysAsync(context, "orders", first + key, 1);
            }

            await transaction.CommitAsync();
        });
    }

    [Theory]
    [OnDatabases(Only = "MariaDbContext")]
    public async Task The_lock_of_the_relay_has_the_name_that_all_versions_share(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var connection = bank.Connect();
        await connection.OpenAsync();

        Assert.True(await new RelayLock(SqlDialect.MySql).TryAcquireAsync(new Sql(connection, null, default)));

        Assert.Equal("0", await bank.ReadAsync("select get_lock(concat('sampan_outbox.', md5(database())), 0)"));
    }

    [Theory]
    [OnDatabases(Only = "PostgresContext MariaDbContext")]
    public async Task Another_instance_sends_if_the_relay_freezes(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var writer = OutboxApp.Create(queue, bank);
        await writer.UseAsync(context => context.SendAsync("waiting"));
        var frozen = bank.Connect();
        await frozen.OpenAsync();
        var transaction = access == Access.PostgresContext ? await frozen.BeginTransactionAsync() : null;
        var sql = new Sql(frozen, transaction, default);
        Assert.True(await new RelayLock(BuiltInDialects.Of(frozen)).TryAcquireAsync(sql));

        await using var other = await MessageApp.StartAsync(
            queue, services => services.AddTransactions(_ => bank.Connect()));

        await Poll.UntilAsync(async () => await bank.ReadAsync("select 1 from sampan_outbox") is null);
        await Assert.ThrowsAnyAsync<Exception>(() => sql.ExecuteAsync("select 1"));
        await frozen.DisposeAsync();
    }

    [Theory]
    [OnDatabases(Only = "PostgresContext")]
    public async Task A_relay_excludes_those_of_its_root_and_of_0_4_but_no_other_environment(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var holder = bank.Connect();
        await using var other = bank.Connect();
        await Task.WhenAll(holder.OpenAsync(), other.OpenAsync());
        await using var transaction = await holder.BeginTransactionAsync();
        Assert.True(await new RelayLock(SqlDialect.Postgres, "/live").TryAcquireAsync(Sql.In(transaction, default)));

        var sql = new Sql(other, transaction: null, default);
        Assert.False(await new RelayLock(SqlDialect.Postgres, "/live").TryAcquireAsync(sql));
        Assert.True(await new RelayLock(SqlDialect.Postgres, "/test").TryAcquireAsync(sql));
        Assert.Equal(0, await sql.ReadNumberAsync($"select pg_try_advisory_xact_lock({PostgresLocks.Space}, -1)::int"));
    }

    private static Task SendKeysAsync(BankContext context, string topic, int first, int count) =>
        context.SendAsync(topic, [.. Enumerable.Range(first, count).Select(number => ($"{number}", "paid"))]);
}
