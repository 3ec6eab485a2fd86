using System.Data.Common;
using System.Transactions;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Sampan.Sagas.EntityFrameworkCore.Tests.Fixture;
using Sampan.TestSupport.Levels;

namespace Sampan.Sagas.EntityFrameworkCore.Tests;

/// <summary>What users of similar packages have reported about contexts and transactions.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class ContextTests(Databases databases)
{
    private static readonly Access[] _contexts = [Access.PostgresContext, Access.SqliteContext];

    [Fact]
    public async Task A_transaction_of_the_caller_is_an_error()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var context = bank.CreateContext();
        await using var transaction = await context.Database.BeginTransactionAsync();
        await AssertErrorAsync("A transaction is open.", () => Bank.CallAsync(context, Bank.NewCall()));
    }

    [Theory]
    [OnDatabases]
    public async Task A_transaction_scope_is_an_error(Access access)
    {
        var bank = await databases.CreateAsync(access);
        using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
        await AssertErrorAsync("A transaction is open.", () => bank.CallAsync(Bank.NewCall()));
    }

    [Fact]
    public async Task Entities_must_be_loaded_by_the_work()
    {
        var bank = await databases.CreateAsync(Access.SqliteContext);
        await using var context = bank.CreateContext();
        var account = await context.Accounts.SingleAsync();
        await AssertErrorAsync("The context already tracks Account.", () => Bank.NewCall().RunOnceAsync(context, () =>
        {
            account.Balance = 0;
            return Task.CompletedTask;
        }));
    }

    [PostgresFact]
    public async Task Changes_that_were_rolled_back_are_not_saved_later()
    {
        foreach (var access in _contexts)
        {
            var bank = await databases.CreateAsync(access);
            await using var context = bank.CreateContext();
            await Bank.CallAsync(context, Bank.NewCall(), () => throw new SagaRefusedException("no"));
            await context.SaveChangesAsync();
            await Assert.ThrowsAsync<IOException>(
                () => Bank.CallAsync(context, Bank.NewCall(), () => throw new IOException("The disk is full.")));
            await context.SaveChangesAsync();
            Assert.Equal("100", await bank.ReadBalanceAsync());
        }
    }

    [PostgresFact]
    public async Task A_context_can_be_used_after_the_call()
    {
        foreach (var access in _contexts)
        {
            var bank = await databases.CreateAsync(access);
            await using var context = bank.CreateContext();
            await Bank.CallAsync(context, Bank.NewCall());
            (await context.Accounts.SingleAsync()).Balance++;
            await context.SaveChangesAsync();
            Assert.Equal("71", await bank.ReadBalanceAsync());
        }
    }

    // PostgreSQL refuses all commands after an error, up to the rollback to a savepoint.
    [PostgresFact]
    public async Task A_step_can_refuse_because_of_an_error_of_the_database()
    {
        foreach (var access in _contexts)
        {
            var bank = await databases.CreateAsync(access);
            await using var context = bank.CreateContext();
            var call = Bank.NewCall();
            var answer = await call.RunOnceAsync(context, async () =>
            {
                try
                {
                    await context.Database.ExecuteSqlRawAsync("""insert into "Accounts" values ('ann', 1)""");
                }
                catch (DbException failure)
                {
                    throw new SagaRefusedException("ann has an account", failure);
                }
            });
            Assert.Equal("ann has an account", answer.Reason);
            Assert.Equal("refused", await bank.ReadStateAsync(call));
        }
    }

    // PostgreSQL would turn the commit into a rollback, and report success.
    [PostgresFact]
    public async Task Work_that_ignores_an_error_of_the_database_is_not_done()
    {
        var bank = await databases.CreateAsync(Access.PostgresContext);
        await using var context = bank.CreateContext();
        await using var connection = bank.Connect();
        var call = Bank.NewCall();
        const string Error = "The work caught an error of the database";
        await AssertErrorAsync(Error, () => call.RunOnceAsync(connection, _ => IgnoreAsync(connection)));
        await AssertErrorAsync(
            Error, () => call.RunOnceAsync(context, () => IgnoreAsync(context.Database.GetDbConnection())));
        Assert.Null(await bank.ReadStateAsync(call));

        static async Task IgnoreAsync(DbConnection open)
        {
            await using var command = open.CreateCommand();
            command.CommandText = """insert into "Accounts" values ('ann', 1)""";
            await Assert.ThrowsAnyAsync<DbException>(command.ExecuteNonQueryAsync);
        }
    }

    // Both sagas read the balance 100.
    [PostgresFact]
    public async Task Two_sagas_can_change_the_same_account()
    {
        var bank = await databases.CreateAsync(Access.PostgresContext);
        var runs = 0;
        var answer = await bank.CallAsync(
            Bank.NewCall(), () => runs++ == 0 ? bank.CallAsync(Bank.NewCall()) : Task.CompletedTask);
        Assert.Same(SagaAnswer.Done, answer);
        Assert.Equal("40", await bank.ReadBalanceAsync());
    }

    [PostgresFact]
    public async Task A_lasting_conflict_is_an_error()
    {
        var bank = await databases.CreateAsync(Access.PostgresContext);
        var call = Bank.NewCall();
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => bank.CallAsync(call, () => bank.ExecuteAsync("""update "Accounts" set "Balance" = "Balance" + 1""")));
        Assert.Same(SagaAnswer.Done, await bank.CallAsync(call));
        Assert.Equal("80", await bank.ReadBalanceAsync());
    }

    // Tests of services often replace their database by this one.
    [Fact]
    public async Task A_database_can_be_in_memory()
    {
        await using var connection = new SqliteConnection("Data Source=:memory:");
        await connection.OpenAsync();
        await using var context = new BankContext(
            new DbContextOptionsBuilder<BankContext>().UseSqlite(connection).Options);
        await context.Database.EnsureCreatedAsync();
        context.Accounts.Add(new Account { Owner = "ann", Balance = 100 });
        await context.SaveChangesAsync();
        context.ChangeTracker.Clear();
        var call = Bank.NewCall();
        Assert.Same(SagaAnswer.Done, await Bank.CallAsync(context, call));
        context.ChangeTracker.Clear();
        Assert.Same(SagaAnswer.Done, await Bank.CallAsync(context, call));
        Assert.Equal(70, (await context.Accounts.AsNoTracking().SingleAsync()).Balance);
    }

    private static async Task AssertErrorAsync(string start, Func<Task> call) => Assert.StartsWith(
        start, (await Assert.ThrowsAsync<InvalidOperationException>(call)).Message, StringComparison.Ordinal);
}
