using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using MySqlConnector;
using Npgsql;
using Sampan.TestSupport;

namespace Sampan.Sagas.EntityFrameworkCore.Tests.Fixture;

/// <summary>A service with the step <c>withdraw</c>, which takes 30 from ann's account, and its undo.</summary>
internal sealed class Bank(Access access, string connectionString)
{
    public bool HasContext => $"{access}".EndsWith("Context", StringComparison.Ordinal);

    private bool IsMySql => access is >= Access.MariaDbConnection and <= Access.MySqlContext;

    private bool IsSqlite => access >= Access.SqliteConnection;

    /// <summary>The same database with other settings of the connection.</summary>
    public Bank With(string settings) => new(access, $"{connectionString};{settings}");

    public static SagaCall NewCall(bool isUndo = false, bool isFinal = false) =>
        new(Guid.CreateVersion7().ToString(), "withdraw", isUndo, isFinal);

    public static SagaCall UndoOf(SagaCall call) => new(call.Saga, call.Step, isUndo: true);

    /// <summary>Executes a call as a request of its own.</summary>
    /// <param name="call">The call.</param>
    /// <param name="end">Ends the work, after its change.</param>
    public async Task<SagaAnswer> CallAsync(SagaCall call, Func<Task>? end = null)
    {
        var amount = call.IsUndo ? 30 : -30;
        end ??= () => Task.CompletedTask;
        if (HasContext)
        {
            await using var context = CreateContext();
            return await CallAsync(context, call, end);
        }

        await using var connection = Connect();
        return call.IsUndo
            ? await call.UndoOnceAsync(connection, ChangeAsync)
            : await call.RunOnceAsync(connection, ChangeAsync);

        async Task ChangeAsync(DbTransaction transaction)
        {
            await using var command = transaction.Connection!.CreateCommand();
            command.Transaction = transaction;
            command.CommandText = $"""update "Accounts" set "Balance" = "Balance" + {amount}""";
            await command.ExecuteNonQueryAsync();
            await end();
        }
    }

    /// <summary>Executes a call with this context.</summary>
    public static Task<SagaAnswer> CallAsync(BankContext context, SagaCall call, Func<Task>? end = null)
    {
        return call.IsUndo
            ? call.UndoOnceAsync(context, () => ChangeAsync(30))
            : call.RunOnceAsync(context, () => ChangeAsync(-30));

        async Task ChangeAsync(decimal amount)
        {
            (await context.Accounts.SingleAsync()).Balance += amount;
            await (end?.Invoke() ?? Task.CompletedTask);
        }
    }

    public DbConnection Connect() =>
        IsSqlite ? new SqliteConnection(connectionString)
        : IsMySql ? new MySqlConnection(connectionString)
        : new NpgsqlConnection(connectionString);

    public BankContext CreateContext(bool retries = false, params IInterceptor[] interceptors)
    {
        var options = new DbContextOptionsBuilder<BankContext>().AddInterceptors(interceptors);
        Configure(options, retries);
        return new BankContext(options.Options);
    }

    public DbContextOptionsBuilder Configure(DbContextOptionsBuilder options, bool retries) =>
        IsSqlite ? options.UseSqlite(connectionString)
        : IsMySql ? options.UseMySql(connectionString, ServerVersion.Parse(access < Access.MySqlConnection
            ? "10.11.0-mariadb"
            : "9.6.0-mysql"))
        : options.UseNpgsql(connectionString, npgsql => _ = retries
            ? npgsql.EnableRetryOnFailure(5, TimeSpan.Zero, errorCodesToAdd: null)
            : npgsql);

    public async Task<int> ExecuteAsync(string sql)
    {
        await using var connection = Connect();
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        return await command.ExecuteNonQueryAsync();
    }

    public async Task<string?> ReadAsync(string sql)
    {
        await using var connection = Connect();
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        return (await command.ExecuteScalarAsync())?.ToString();
    }

    /// <summary>Returns when a connection to this database waits for a lock of another one.</summary>
    public async Task UntilOneWaitsAsync()
    {
        await Poll.UntilAsync(async () => await ReadAsync(
            "select 1 from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'")
            is not null);
    }

    public Task<string?> ReadBalanceAsync() => ReadAsync("""select "Balance" from "Accounts" """);

    public Task<string?> ReadStateAsync(SagaCall call) =>
        ReadAsync($"select state from sampan_inbox where saga = '{call.Saga}' and step = '{call.Step}'");
}
