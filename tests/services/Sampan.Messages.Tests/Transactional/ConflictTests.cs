using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Messages.Tests.Fixture;
using Sampan.TestSupport;
using Sampan.Testing;
using Sampan.Transactional;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: conflicts in PostgreSQL pause, stay out of the log, and keep a key in its serial order.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class ConflictTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    private const string Conflict = "do $$ begin raise serialization_failure; end $$";

    [Fact]
    public void Pauses_begin_after_two_retries_and_grow_to_a_limit() => Assert.Equal(
        [0, 0, 2, 4, 256, 256],
        ((int[])[1, 2, 3, 4, 10, 1000]).Select(conflicts => AttemptPlan.LongestPause(conflicts).TotalMilliseconds));

    [Theory]
    [OnDatabases(Only = "Postgres")]
    public async Task A_call_outlasts_a_conflict_of_ten_seconds_without_spinning(Access access)
    {
        var time = new ManualTime();
        var begin = time.GetTimestamp();
        await using var app = new TestedBank(
            await databases.CreateAsync(access), services => services.AddSingleton<TimeProvider>(time));
        var attempts = 0;

        var request = app.RequestAsync(async one =>
        {
            attempts++;
            await one.ExecuteAsync(time.GetElapsedTime(begin) < TimeSpan.FromSeconds(10) ? Conflict : "select 1");
            await one.AddAsync(1);
        });
        await time.AdvanceUntilAsync(request, TimeSpan.FromSeconds(1));
        await request;

        Assert.InRange(attempts, 40, 500);
        await app.AssertAsync(101);
    }

    [Theory]
    [OnDatabases("query", Only = "PostgresContext")]
    [OnDatabases("save", Only = "PostgresContext")]
    [OnDatabases("commit", Only = "PostgresContext")]
    public async Task A_retried_conflict_is_no_error_in_the_log_but_a_failure_is(Access access, string moment)
    {
        using var log = new LogLines();
        await using var app = new TestedBank(
            await databases.CreateAsync(access),
            services => services.AddLogging(logs => logs.AddProvider(log).SetMinimumLevel(LogLevel.Error)));
        await app.Bank.ExecuteAsync("""insert into "Accounts" values ('bob', 100)""");
        var attempts = 0;

        await app.RequestAsync(async one =>
        {
            await one.ReadAsync();
            await one.AddAsync(1, moment is "commit" ? "bob" : "ann");
            await (moment is "commit" ? one.SaveAsync() : Task.CompletedTask);
            if (attempts++ == 0)
            {
                await app.Bank.ExecuteAsync(
                    """
                    begin isolation level serializable;
                    update "Accounts" set "Balance" = (select sum("Balance") from "Accounts") where "Owner" = 'ann';
                    commit
                    """);
            }

            if (moment is "query")
            {
                await one.Context!.Accounts.FromSqlRaw("""select * from "Accounts" for update""").ToListAsync();
            }
        });

        Assert.Equal(2, attempts);
        Assert.Empty(log.All);
        await Assert.ThrowsAnyAsync<Exception>(
            () => app.RequestAsync(one => one.Context!.Database.ExecuteSqlRawAsync("select from missing")));
        Assert.Contains(log.All, line => line.Contains("select from missing", StringComparison.Ordinal));
    }

    /// <summary>The slow request reads the balance before the other one changes it, and commits last.</summary>
    [Theory]
    [Trait("Level", "Slow")]
    [OnDatabases(0, Only = "Postgres Bouncer")]
    [OnDatabases(2, Only = "Postgres Bouncer")]
    public async Task The_last_message_of_a_key_has_the_stored_value(Access access, int earlier)
    {
        await using var app = new ClusterBank(queue, await databases.CreateAsync(access));
        await app.StartAsync();
        await app.RequestAsync(one => one.SendAsync("creates the tables", key: "bob"));
        for (var i = 0; i < earlier; i++)
        {
            await app.RequestAsync(one => one.SendAsync("earlier"));
        }

        var hasRead = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var hasChanged = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var slow = app.RequestAsync(async one =>
        {
            await one.SendAsync($"balance {await one.ReadAsync():F0}");
            hasRead.TrySetResult();
            await hasChanged.Task;
        });
        await hasRead.Task;
        await app.RequestAsync(async one =>
        {
            await one.WriteAsync(20);
            await one.SendAsync("balance 20");
        });
        hasChanged.SetResult();
        await slow;

        var messages = await app.ReadAsync("orders", earlier + 3);
        Assert.Equal(["balance 20", "balance 20"], messages.Where(text => text!.StartsWith('b')));
    }

    /// <summary>After two sends, the outbox knows its tables, and checks the transaction while it inserts.</summary>
    [Theory]
    [Trait("Level", "Slow")]
    [OnDatabases(Only = "Postgres Bouncer")]
    public async Task An_outbox_that_knows_its_tables_still_notices_each_change(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var app = new ClusterBank(queue, bank);
        await app.StartAsync();
        await app.RequestAsync(one => one.SendAsync("1"));
        await app.RequestAsync(one => one.SendAsync("2"));

        await app.RequestAsync(async one =>
        {
            await one.SendAsync("3");
            await one.Transaction.SaveAsync("before");
            await one.SendAsync("rolled back");
            await one.Transaction.RollbackAsync("before");
        });
        foreach (var statement in (string[])["reset all", "commit; begin", "select 1 / 0"])
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => app.RequestAsync(async one =>
            {
                await one.SendAsync("broken");
                await Record.ExceptionAsync(() => one.ExecuteAsync(statement));
            }));
        }

        await bank.ExecuteAsync(
            $"create schema tenant; set local search_path = tenant; {SqlDialect.Postgres.CreateOutboxSql}");
        await app.RequestAsync(async one =>
        {
            await one.ExecuteAsync("set local search_path = tenant");
            await one.SendAsync("4");
        });
        await app.RequestAsync(one => one.SendAsync("5"));
        await app.UntilEmptyAsync();
        await bank.ExecuteAsync("drop table sampan_outbox");
        await app.RequestAsync(one => one.SendAsync("6"));

        Assert.Equal(["1", "2", "3", "4", "5", "6"], await app.ReadAsync("orders", 6));
    }
}
