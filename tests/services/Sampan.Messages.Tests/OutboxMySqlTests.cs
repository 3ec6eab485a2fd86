using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using MySqlConnector;
using Sampan.Messages.Tests.Fixture;
using Sampan.Outbox;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: in MariaDB and MySQL, a transaction waits only for its own keys, and finds its tables.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Nightly"), Trait("Part", "services")]
public sealed class OutboxMySqlTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    private const string Both = "MariaDbContext MySqlContext";

    // MySQL raises this to its minimum of one second.
    private const string NoWait = "set session innodb_lock_wait_timeout = 0";

    [Theory]
    [OnDatabases(300, Only = Both)]
    public async Task Transactions_with_different_keys_do_not_wait(
        Access access, int keys)
    {
        var bank = await databases.CreateAsync(access);
        await OutboxApp.TakeAsync(bank);
        await using var app = OutboxApp.Create(queue, bank);

        // The second round finds the rows of its keys.
        for (var round = 0; round < 2; round++)
        {
            await app.UseAsync(one => app.UseAsync(async other =>
            {
                await BeginAsync(one);
                await BeginAsync(other);
                for (var key = 0; key < keys; key++)
                {
                    await (key % 2 == 0 ? one : other).SendAsync("paid", $"{key}");
                }

                await other.Database.CommitTransactionAsync();
                await one.Database.CommitTransactionAsync();
            }));
        }

        Assert.Equal(2 * keys, (await OutboxApp.TakeAsync(bank)).Count);
    }

    [Theory]
    [OnDatabases(true, Only = Both)]
    [OnDatabases(false, Only = Both)]
    public async Task A_key_waits_for_its_lock_also_in_new_tables(Access access, bool exist)
    {
        var bank = await databases.CreateAsync(access);
        await (exist ? OutboxApp.TakeAsync(bank) : Task.CompletedTask);
        await using var app = OutboxApp.Create(queue, bank);

        await app.UseAsync(one => app.UseAsync(async other =>
        {
            await BeginAsync(one);
            await BeginAsync(other);
            await one.SendAsync("first");
            var failure = await Assert.ThrowsAsync<MySqlException>(() => other.SendAsync("second"));
            Assert.Equal(MySqlErrorCode.LockWaitTimeout, failure.ErrorCode);
            await one.SendAsync("again");
            await one.Database.CommitTransactionAsync();
            await other.SendAsync("second");
            await other.Database.CommitTransactionAsync();
        }));

        Assert.Equal(["first", "again", "second"], (await OutboxApp.TakeAsync(bank)).Select(one => one.Text));
    }

    [Theory]
    [OnDatabases(true, Only = Both)]
    [OnDatabases(false, Only = Both)]
    public async Task A_key_keeps_its_order_beside_the_bucket_lock_of_0_4(Access access, bool isEarlierFirst)
    {
        // Without Defaults, version 0.4 locks the key ann of the topic orders with this statement.
        const string Earlier = "insert into sampan_outbox_keys values (352) on duplicate key update bucket = bucket";
        var bank = await databases.CreateAsync(access);
        await OutboxApp.TakeAsync(bank);
        await using var app = OutboxApp.Create(queue, bank);

        await app.UseAsync(one => app.UseAsync(async other =>
        {
            await BeginAsync(one);
            await BeginAsync(other);
            await LockAsync(one, isEarlierFirst);
            var failure = await Assert.ThrowsAsync<MySqlException>(() => LockAsync(other, !isEarlierFirst));
            Assert.Equal(MySqlErrorCode.LockWaitTimeout, failure.ErrorCode);
            await one.Database.CommitTransactionAsync();
            await LockAsync(other, !isEarlierFirst);
        }));

        static Task LockAsync(BankContext context, bool isEarlier) =>
            isEarlier ? context.Database.ExecuteSqlRawAsync(Earlier) : context.SendAsync("paid");
    }

    [Theory]
    [OnDatabases(10_500, Only = Both)]
    public async Task The_sweep_deletes_the_rows_of_keys_that_no_transaction_holds(
        Access access, int keys)
    {
        var bank = await databases.CreateAsync(access);
        await OutboxApp.TakeAsync(bank);
        await bank.ExecuteAsync(
            $"insert into sampan_outbox_keys values ({string.Join("),(", Enumerable.Range(2001, keys))})");
        await using var app = OutboxApp.Create(queue, bank);
        await using var holder = bank.CreateContext();
        await BeginAsync(holder);
        await holder.Database.ExecuteSqlRawAsync("select 1 from sampan_outbox_keys where bucket = 3000 for update");

        await app.GetRequiredService<OutboxRelay>().StartAsync(default);

        await Poll.UntilAsync(async () => await bank.ReadAsync("select count(*) from sampan_outbox_keys") is "1025");
        await app.GetRequiredService<OutboxRelay>().StopAsync(default);
    }

    [Theory]
    [OnDatabases(Only = Both)]
    public async Task Concurrent_first_messages_create_the_tables(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var app = OutboxApp.Create(queue, bank);

        await Task.WhenAll(Enumerable.Range(0, 8).Select(key => app.UseAsync(one => one.SendAsync("paid", $"{key}"))));

        Assert.Equal(8, (await OutboxApp.TakeAsync(bank)).Count);
    }

    private static async Task BeginAsync(BankContext context)
    {
        await context.Database.BeginTransactionAsync();
        await context.Database.ExecuteSqlRawAsync(NoWait);
        await context.Accounts.LoadAsync();
    }
}
