using System.Data;
using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using MySqlConnector;
using Npgsql;
using Sampan.Messages.Tests.Transactional;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests.Fixture;

/// <summary>A service with the step <c>withdraw</c>, which takes 30 from ann's account, and its undo.</summary>
internal sealed class Bank(Access access, string connectionString)
{
    private IServiceProvider? _services;

    public bool HasContext => $"{access}".EndsWith("Context", StringComparison.Ordinal);

    /// <summary>The services of the bank, which has no cluster. A connection uses READ COMMITTED.</summary>
    public IServiceProvider Services
    {
        get => LazyInitializer.EnsureInitialized(ref _services, CreateServices);
        set => _services = value;
    }

    private bool IsMySql => access is >= Access.MariaDbConnection and <= Access.MySqlContext;

    private bool IsSqlite => access >= Access.SqliteConnection;

    /// <summary>The same database with other settings of the connection.</summary>
    public Bank With(string settings) => new(access, $"{connectionString};{settings}");

    public static SagaCall NewCall(bool isUndo = false, bool isFinal = false) =>
        new(Guid.CreateVersion7().ToString(), "withdraw", isUndo, isFinal);

    public static SagaCall UndoOf(SagaCall call) => new(call.Saga, call.Step, isUndo: true);

    /// <summary>Executes a call as a request of its own, and returns the answer that the saga would get.</summary>
    /// <param name="call">The call.</param>
    /// <param name="end">Ends the code, after its change.</param>
    public Task<SagaAnswer> CallAsync(SagaCall call, Func<Task>? end = null) => AnswerAsync(call, async scope =>
    {
        await AddAsync(scope, call.IsUndo ? 30 : -30);
        await (end?.Invoke() ?? Task.CompletedTask);
        return SagaAnswer.Done;
    });

    /// <summary>The same with other code.</summary>
    public async Task<SagaAnswer> AnswerAsync(SagaCall call, Func<IServiceProvider, Task<SagaAnswer>> code)
    {
        try
        {
            return await TransactAsync(Services, new SagaCall(call.Saga, call.Step, call.IsUndo, call.IsFinal), code);
        }
        catch (SagaRefusedException refusal)
        {
            return SagaAnswer.Refused(refusal.Message);
        }
    }

    /// <summary>Passes a call to the transactions of an application that has this database.</summary>
    public Task<SagaAnswer> TransactAsync(
        IServiceProvider services, SagaCall call, Func<IServiceProvider, Task<SagaAnswer>> code) => HasContext
        ? services.GetRequiredService<Transactions<BankContext>>().ServeAsync(call, code)
        : services.GetRequiredService<Transactions<DbConnection>>().ServeAsync(call, code);

    /// <summary>Changes the balance in the scope of a transaction.</summary>
    public async Task AddAsync(IServiceProvider scope, int amount)
    {
        if (HasContext)
        {
            (await scope.GetRequiredService<BankContext>().Accounts.SingleAsync()).Balance += amount;
            return;
        }

        await ExecuteAsync(scope, $"""update "Accounts" set "Balance" = "Balance" + {amount}""");
    }

    /// <summary>Executes a statement in the scope of a transaction.</summary>
    public static async Task ExecuteAsync(IServiceProvider scope, string sql)
    {
        var transaction = scope.GetRequiredService<DbTransaction>();
        await using var command = transaction.Connection!.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = sql;
        await command.ExecuteNonQueryAsync();
    }

    public DbConnection Connect() =>
        IsSqlite ? new SqliteConnection(connectionString)
        : IsMySql ? new MySqlConnection(connectionString)
        : new NpgsqlConnection(connectionString);

    public BankContext CreateContext()
    {
        var options = new DbContextOptionsBuilder<BankContext>();
        Configure(options, retries: false);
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

    private IServiceProvider CreateServices() => new TestedBank(
        this,
        configure: options => options.Isolation = HasContext ? options.Isolation : IsolationLevel.ReadCommitted)
        .Tester.Services;
}
