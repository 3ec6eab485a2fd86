using System.Data;
using System.Data.Common;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Outbox;
using Sampan.SqlTransactions;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: the rows of transactional code reach their topics, and old rows are deleted.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class DeliveryTests(Databases databases, SharedQueue queue) : IClassFixture<SharedQueue>
{
    private const string Servers = "PostgresConnection MariaDbConnection MySqlConnection";

    // A dialect as an application writes it, so none of the paths for the known databases applies.
    private static readonly SqlDialect _own = new()
    {
        CreateInboxSql = SqlDialect.Postgres.CreateInboxSql,
        CreateOutboxSql = "create table if not exists sampan_outbox "
            + "(id bigint generated always as identity primary key, topic text, message text)",
        InsertInboxSql = SqlDialect.Postgres.InsertInboxSql,
        NowSql = "now()",
        LimitSql = "fetch first @count rows only",
        LockSql = "select pg_advisory_xact_lock(@key)",
        TryLockSql = "select pg_try_advisory_xact_lock(@key)",
        IsTableMissing = failure => failure.SqlState is "42P01",
        IsConflict = failure => failure.SqlState is "40001" or "40P01",
    };

    [Theory]
    [OnDatabases(false)]
    [OnDatabases(true, Only = "Postgres")]
    public async Task Messages_arrive_once_beside_an_unrelated_open_transaction(Access access, bool hasOwnDialect)
    {
        var bank = await databases.CreateAsync(access);
        await using var app = new ClusterBank(queue, bank)
        {
            Configure = options => options.Dialect = hasOwnDialect ? _own : null,
        };
        await app.StartAsync();
        await app.RequestAsync(one => one.SendAsync("first"));
        await app.UntilEmptyAsync();

        // SQLite has one writer at a time, so the open transaction only reads there.
        var isSqlite = access >= Access.SqliteConnection;
        await using var import = bank.Connect();
        await import.OpenAsync();
        var open = new Sql(import, transaction: null, default);
        await open.ExecuteAsync(isSqlite
            ? "pragma journal_mode = wal; begin; select * from sampan_outbox"
            : "begin; insert into sampan_outbox (topic, message) values ('imports', '{}')");
        for (var round = 0; round < 2; round++)
        {
            await app.RequestAsync(
                one => Task.WhenAll(Enumerable.Range(0, 30).Select(i => one.SendAsync($"{round}/{i}", $"{i}"))));
            await app.UntilEmptyAsync();
        }

        await app.RequestAsync(one => one.SendAsync("last"));
        Assert.Distinct(await app.ReadAsync("orders", 62));
        Assert.DoesNotContain(app.Log.All, line => line.Contains("keeps its messages", StringComparison.Ordinal));
    }

    [Theory]
    [OnDatabases(false, Only = Servers)]
    [OnDatabases(true, Only = "PostgresConnection")]
    public async Task A_key_has_the_order_of_the_commits_and_a_send_holds_no_lock(Access access, bool hasOwnDialect)
    {
        await using var app = new ClusterBank(queue, await databases.CreateAsync(access))
        {
            Configure = options => (options.Dialect, options.Isolation) =
                (hasOwnDialect ? _own : null, IsolationLevel.ReadCommitted),
        };
        await app.StartAsync();
        await app.RequestAsync(one => one.SendAsync("creates the tables"));
        var (hasSent, mayCommit) = (new TaskCompletionSource(), new TaskCompletionSource());

        var slow = app.RequestAsync(async one =>
        {
            await one.SendAsync("sent first");
            hasSent.SetResult();
            await mayCommit.Task;
        });
        await hasSent.Task;
        await app.RequestAsync(one => one.SendAsync("committed first"));
        mayCommit.SetResult();
        await slow;

        Assert.Equal(["creates the tables", "committed first", "sent first"], await app.ReadAsync("orders", 3));
    }

    [Theory]
    [OnDatabases(Only = Servers)]
    public async Task Imports_with_the_same_keys_in_another_order_do_not_deadlock(Access access)
    {
        await using var app = new ClusterBank(queue, await databases.CreateAsync(access));
        await app.StartAsync();
        await app.RequestAsync(one => one.SendAsync("creates the tables"));
        var meeting = new Meeting();
        var keys = Enumerable.Range(0, 600).Select(key => $"{key}").ToList();

        await Task.WhenAll(ImportAsync(keys), ImportAsync(Enumerable.Reverse(keys)));

        // In PostgreSQL, the later commit has an older snapshot than the earlier one, so it runs again.
        Assert.Equal(access < Access.MariaDbConnection ? 3 : 2, meeting.Count);
        await app.UntilEmptyAsync();

        Task ImportAsync(IEnumerable<string> order) => app.RequestAsync(async one =>
        {
            foreach (var key in order)
            {
                await one.SendAsync("price", key);
            }

            await meeting.JoinAsync();
        });
    }

    [Theory]
    [OnDatabases(false, Only = "Connection")]
    [OnDatabases(true, Only = "PostgresConnection")]
    public async Task The_inbox_forgets_only_what_both_clocks_call_old(Access access, bool hasOwnDialect)
    {
        var bank = await databases.CreateAsync(access);
        await using var app = new TestedBank(bank, configure: one => one.Dialect = hasOwnDialect ? _own : null);
        var source = app.Tester.Services.GetRequiredService<IOutboxSource>();
        var log = new LogLines();
        await CleanAsync(TimeSpan.Zero);
        await app.HandleAsync("new");
        var rows = Enumerable.Range(0, 1100).Select(i => $"('{i}', 'pay', 'done', '{DaysAgo(i == 0 ? 29 : 32)}')");
        await bank.ExecuteAsync($"insert into sampan_inbox values {string.Join(',', rows)}");

        // The new message has a second row for its type.
        await CleanAsync(TimeSpan.FromDays(-5));
        Assert.Equal("1102", await bank.ReadAsync("select count(*) from sampan_inbox"));

        await CleanAsync(TimeSpan.FromDays(400));
        Assert.Equal("3", await bank.ReadAsync("select count(*) from sampan_inbox"));
        Assert.Empty(log.All);

        static string DaysAgo(int days) =>
            DateTime.UtcNow.AddDays(-days).ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);

        async Task CleanAsync(TimeSpan error)
        {
            using var cleaner = new InboxCleaner(
                source, TimeSpan.FromDays(30), new WrongTime(error), log.CreateLogger(""));
            await cleaner.CleanAsync(default);
        }
    }

    // Oracle's driver reports only the number of an error.
    [Theory]
    [InlineData(1146, true, false)]
    [InlineData(1213, false, true)]
    [InlineData(1062, false, false)]
    public void Errors_of_MySQL_are_recognized_without_an_SQL_state(int number, bool isMissing, bool isConflict)
    {
        var failure = new NumberedException { Data = { ["Server Error Code"] = number } };

        Assert.Equal(
            (isMissing, isConflict), (SqlDialect.MySql.IsTableMissing(failure), SqlDialect.MySql.IsConflict(failure)));
    }

    private sealed class NumberedException : DbException;

    private sealed class WrongTime(TimeSpan error) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + error;
    }
}
