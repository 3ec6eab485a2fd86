using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.SqlTransactions;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: each context joins the transaction or throws, however the application has created it.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class EveryContextTests(Databases databases)
{
    private static readonly string[] _uses = ["read", "add", "attach", "update", "sql", "query"];

    private interface IBank
    {
        DbSet<Account> Accounts { get; }
    }

    [Fact]
    public void Only_a_context_on_the_connection_changes_data()
    {
        var table =
            from relation in Enum.GetValues<ContextRules.Relation>()
            select $"{relation}: {ContextRules.Allows(relation, false)} {ContextRules.Allows(relation, true)}";

        Assert.Equal(
            ["Own: True True", "SameConnection: True True", "SameDatabase: False False", "Elsewhere: True False"],
            table);
    }

    [Theory]
    [InlineData("select 1;", false)]
    [InlineData("-- update\n(SELECT 'it''s; delete', \"into\", `update`, $$; into$$ /* delete */ from t)", false)]
    [InlineData("with a as (select t.update, replace(b, @into, 'c') from t for no key update) table a", false)]
    [InlineData("select last_update from t for update", false)]
    [InlineData("insert into t values (1) returning id", true)]
    [InlineData("/* select */ Update t set a = 1 returning a", true)]
    [InlineData("with gone as (delete from t returning id) select * from gone", true)]
    [InlineData("with a as (select 1) update t set a = 1 returning a", true)]
    [InlineData("with a as (insert into \"t\" (b) values (1) returning b) select b from a", true)]
    [InlineData("select 1; truncate t", true)]
    [InlineData("select * into copy from t", true)]
    [InlineData("call pay(1)", true)]
    public void Raw_SQL_is_a_change_unless_it_only_queries(string sql, bool isChange) =>
        Assert.Equal(isChange, RawQueries.CanChange(sql));

    [Theory]
    [OnDatabases]
    public async Task A_second_context_of_the_database_is_refused_in_each_form_and_use(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var app = new TestedBank(bank, services => services
            .AddDbContextFactory<Second>(options => bank.Configure(options, retries: false))
            .AddScoped<IBank, Second>()
            .AddTransactions<Second>());
        await using var request = app.Tester.Services.CreateAsyncScope();
        await using var earlier = bank.CreateContext();
        await earlier.Accounts.CountAsync();
        var pool = new PooledDbContextFactory<BankContext>(
            (DbContextOptions<BankContext>)earlier.GetService<IDbContextOptions>());
        Func<IServiceProvider, DbContext>[] forms =
        [
            scope => (DbContext)scope.GetRequiredService<IBank>(),
            scope => scope.GetRequiredService<Second>(),
            scope => scope.GetRequiredService<IDbContextFactory<Second>>().CreateDbContext(),
            _ => request.ServiceProvider.GetRequiredService<Second>(),
            _ => bank.CreateContext(),
            _ => earlier,
            _ => pool.CreateDbContext(),
        ];

        foreach (var (form, use) in forms.SelectMany(_ => _uses, (form, use) => (form, use)))
        {
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => app.RequestAsync(async one =>
            {
                await one.SendAsync("sent");
                var context = form(one.Services);
                context.ChangeTracker.Clear();
                await UseAsync(context, use);
            }));
            Assert.Contains("outside of its transaction", failure.Message, StringComparison.Ordinal);
        }

        await app.AssertAsync(100);
    }

    [Theory]
    [OnDatabases(Only = "SqliteContext PostgresContext")]
    public async Task Contexts_that_share_the_connection_or_leave_the_transaction_work(Access access)
    {
        var bank = await databases.CreateAsync(access);
        await using var app = new TestedBank(bank);

        await app.RequestAsync(one => AddWithSecondAsync(one, saves: true));
        await Assert.ThrowsAsync<TimeoutException>(() => app.RequestAsync(async one =>
        {
            await AddWithSecondAsync(one, saves: true);
            using var outside = CurrentTransaction.Suppress();
            await using var separate = bank.CreateContext();
            Assert.Equal(101, (await separate.Accounts.SingleAsync()).Balance);
            throw new TimeoutException();
        }));
        var unsaved = await Assert.ThrowsAsync<InvalidOperationException>(
            () => app.RequestAsync(one => AddWithSecondAsync(one, saves: false)));

        Assert.Contains("does not save", unsaved.Message, StringComparison.Ordinal);
        await app.AssertAsync(101);

        async Task AddWithSecondAsync(Scripted one, bool saves)
        {
            var second = bank.CreateContext();
            second.Database.SetDbConnection(one.Transaction.Connection);
            await second.Database.UseTransactionAsync(one.Transaction);
            (await second.Accounts.SingleAsync()).Balance++;
            await (saves ? second.SaveChangesAsync() : Task.CompletedTask);
        }
    }

    [Fact]
    public async Task A_context_of_another_database_can_only_read()
    {
        await using var app = new TestedBank(await databases.CreateAsync(Access.SqliteContext));
        var other = await databases.CreateAsync(Access.SqliteContext);

        foreach (var use in _uses.Concat(["change", "raw read"]))
        {
            await using var context = other.CreateContext();
            var failure = await Record.ExceptionAsync(() => app.RequestAsync(_ => UseAsync(context, use)));
            Assert.Equal(use is "read" or "raw read" ? null : typeof(InvalidOperationException), failure?.GetType());
        }

        Assert.Equal("100", await other.ReadBalanceAsync());
    }

    [Theory]
    [InlineData("add")]
    [InlineData("change")]
    public async Task A_context_on_the_connection_cannot_be_disposed_with_its_changes(string use)
    {
        await using var app = new TestedBank(await databases.CreateAsync(Access.SqliteContext));

        var unsaved = await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(saves: false));
        await RunAsync(saves: true);

        Assert.Contains("does not save", unsaved.Message, StringComparison.Ordinal);
        Assert.Equal(["sent"], app.Sent);

        Task RunAsync(bool saves) => app.RequestAsync(async one =>
        {
            await one.SendAsync("sent");
            await using var second = app.Bank.CreateContext();
            second.Database.SetDbConnection(one.Transaction.Connection);
            await second.Database.UseTransactionAsync(one.Transaction);
            await UseAsync(second, use);
            await (saves ? second.SaveChangesAsync() : Task.CompletedTask);
        });
    }

    [Theory]
    [InlineData("commits")]
    [InlineData("throws")]
    [InlineData("fails at the commit")]
    public async Task A_task_that_outlives_the_code_changes_data_only_after_a_commit(string end)
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        foreach (var use in _uses.Concat(["change", "raw read"]))
        {
            var other = await databases.CreateAsync(Access.SqliteContext);
            var commit = new PausedCommit(fails: end is "fails at the commit");
            await using var app = new TestedBank(
                bank, services => services.ConfigureDbContext<BankContext>(options => options.AddInterceptors(commit)));
            var late = Task.CompletedTask;

            await Record.ExceptionAsync(() => app.RequestAsync(_ =>
            {
                late = UseLaterAsync();
                commit.IsArmed = true;
                return end is "throws" ? throw new TimeoutException() : Task.CompletedTask;
            }));
            commit.Begun.TrySetResult();

            var works = end is "commits" || use is "read" or "raw read";
            var failure = await Record.ExceptionAsync(() => late);
            Assert.True(works ? failure is null : failure is InvalidOperationException, $"{use}: {failure}");
            Assert.True(works || await other.ReadAsync("""select sum("Balance" + 1) from "Accounts" """) is "101");

            async Task UseLaterAsync()
            {
                await using var context = other.CreateContext();
                await commit.Begun.Task;
                commit.MayEnd.SetResult();
                await UseAsync(context, use);
                await context.SaveChangesAsync();
            }
        }
    }

    [Theory]
    [InlineData("commit")]
    [InlineData("throw")]
    [InlineData("dispose")]
    public async Task A_connection_that_the_application_has_given_is_closed(string end)
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        List<DbConnection> connections = [];
        await using var tester = new TransactionTester(services => services.AddTransactions<BankContext>()
            .AddDbContext<BankContext>(options =>
            {
                connections.Add(bank.Connect());
                options.UseSqlite(connections[^1]);
            }));

        await Record.ExceptionAsync(() => tester.Services.GetRequiredService<Transactions<BankContext>>().RunAsync(
            async (BankContext context) =>
            {
                await (end is "dispose" ? context.DisposeAsync() : default);
                return end is "throw" ? throw new TimeoutException() : 0;
            }));

        Assert.Equal([ConnectionState.Closed], connections.Select(one => one.State).Distinct());
    }

    [Theory]
    [OnDatabases(Only = "Sqlite Postgres")]
    public async Task A_commit_that_a_constraint_refuses_is_not_in_doubt(Access access)
    {
        await using var app = new TestedBank(await databases.CreateAsync(access));
        await app.Bank.ExecuteAsync(
            """create table parcels (owner varchar(50) references "Accounts" deferrable initially deferred)""");

        await Assert.ThrowsAnyAsync<DbException>(() => app.RequestAsync(async one =>
        {
            await one.AddAsync(1);
            await one.ExecuteAsync("insert into parcels values ('unknown')");
        }));

        await app.AssertAsync(100);
    }

    private static async Task UseAsync(DbContext context, string use)
    {
        var accounts = context.Set<Account>();
        switch (use)
        {
            case "read":
                await accounts.ToListAsync();
                break;
            case "add":
                accounts.Add(new Account { Owner = "bob" });
                break;
            case "attach":
                accounts.Attach(new Account { Owner = "ann" }).Entity.Balance = 1;
                break;
            case "change":
                (await accounts.SingleAsync()).Balance = 1;
                break;
            case "update":
                await accounts.ExecuteUpdateAsync(set => set.SetProperty(one => one.Balance, 1));
                break;
            case "query":
                await context.Database
                    .SqlQueryRaw<int>("""update "Accounts" set "Balance" = 1 returning 1 as "Value" """).ToListAsync();
                break;
            case "raw read":
                await accounts.FromSqlRaw("""select * from "Accounts" where "Owner" <> 'update'""").ToListAsync();
                break;
            default:
                await context.Database.ExecuteSqlRawAsync("""update "Accounts" set "Balance" = 1""");
                break;
        }
    }

    private sealed class PausedCommit(bool fails) : DbTransactionInterceptor
    {
        public bool IsArmed { get; set; }

        public TaskCompletionSource Begun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayEnd { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default)
        {
            if (!IsArmed)
            {
                return result;
            }

            Begun.SetResult();
            await MayEnd.Task;
            return fails ? throw new IOException() : result;
        }
    }

    private sealed class Second(DbContextOptions<Second> options) : DbContext(options), IBank
    {
        public DbSet<Account> Accounts => Set<Account>();
    }
}
