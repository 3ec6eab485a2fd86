using System.Runtime.ExceptionServices;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Sampan.Databases;

/// <summary>
/// The connection of a <see cref="SqliteState"/>. A transaction is always open, and each command is a savepoint in it.
/// One thread at a time.
/// </summary>
internal sealed class OpenDatabase(string path) : IDisposable
{
    private const int StatementsMax = 256;
    private const int DeferredViolations = 10; // SQLITE_DBSTATUS_DEFERRED_FKS

    private readonly Dictionary<string, UserStatement> _statements = new(StringComparer.Ordinal);
    private (OwnStatement Begin, OwnStatement Keep, OwnStatement Undo, RecordTable Records)? _own;
    private bool _mayWrite;
    private bool _isUserCode;

    // After this error, SQLite may have undone the whole transaction. The application cannot catch it for good.
    private ExceptionDispatchInfo? _failure;

    /// <summary>The file.</summary>
    public string Path => path;

    /// <summary>The connection.</summary>
    public SqliteConnection Connection { get; } = Connections.Open(path);

    /// <summary>The records of Sampan.</summary>
    public RecordTable Records => Own.Records;

    private (OwnStatement Begin, OwnStatement Keep, OwnStatement Undo, RecordTable Records) Own
    {
        get
        {
            _failure?.Throw();
            return _own ?? throw new InvalidOperationException("The tables have not been created.");
        }
    }

    /// <summary>Creates the tables, and opens the first transaction.</summary>
    public void Prepare(Action createTables)
    {
        // With foreign keys, the rebuild of a table would delete the rows that refer to it.
        Connections.Execute(Connection, $"""
            PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA foreign_keys = OFF;
            PRAGMA journal_size_limit = 33554432; PRAGMA cache_size = -16384;
            BEGIN; {RecordTable.Schema}; COMMIT; BEGIN
            """);
        raw.sqlite3_set_authorizer(Connection.Handle, Authorize, user_data: null);
        var (before, columns) = (ReadSchemaVersion(), AddedColumns.List(Connection));
        _mayWrite = true;
        createTables();
        _mayWrite = false;
        _failure?.Throw();

        // Rows that each start inserts would come back after a command has deleted them.
        var hasChanged = ReadSchemaVersion() != before;
        if (hasChanged)
        {
            RequireForeignKeys();
            AddedColumns.RequireStableDefaults(Connection, columns);
        }

        Connections.Execute(Connection, $"{(hasChanged ? "COMMIT" : "ROLLBACK")}; PRAGMA foreign_keys = ON; BEGIN");
        _own = (
            new(Connection, "SAVEPOINT sampan_command"),
            new(Connection, "RELEASE sampan_command"),
            new(Connection, "ROLLBACK TO sampan_command"),
            new(Connection));
    }

    /// <summary>Runs SQL of the application with a function, which gets its statement and its values.</summary>
    public TResult Run<TResult>(
        string sql, ReadOnlySpan<object?> values, Func<UserStatement, ReadOnlySpan<object?>, TResult> run)
    {
        _failure?.Throw();
        var cached = Find(sql);
        var statement = cached ?? new UserStatement(Connection, sql);
        var wasUserCode = _isUserCode;
        _isUserCode = statement.IsRunning = true;
        try
        {
            return _mayWrite || statement.IsReadOnly
                ? run(statement, values)
                : throw new InvalidOperationException($"Only a command can change the state, but a read runs: {sql}");
        }
        catch (SqliteException error)
        {
            if (Explain(error, statement, sql) is { } explained)
            {
                throw explained;
            }

            throw;
        }
        finally
        {
            _isUserCode = wasUserCode;
            statement.IsRunning = false;
            if (cached is null)
            {
                statement.Dispose();
            }
        }
    }

    /// <inheritdoc cref="IAtomicState.BeginCommand"/>
    public void BeginCommand()
    {
        Own.Begin.Step();
        _mayWrite = true;
    }

    /// <inheritdoc cref="IAtomicState.KeepCommand"/>
    public void KeepCommand()
    {
        var keep = Own.Keep;
        raw.sqlite3_db_status(Connection.Handle, DeferredViolations, out var violations, out _, resetFlg: 0);
        if (violations != 0)
        {
            throw new CommandException("FOREIGN KEY constraint failed");
        }

        keep.Step();
        _mayWrite = false;
    }

    /// <inheritdoc cref="IAtomicState.UndoCommand"/>
    public void UndoCommand()
    {
        Own.Undo.Step();
        Own.Keep.Step();
        _mayWrite = false;
    }

    /// <inheritdoc cref="IDurableState.Commit"/>
    public void Commit(IReadOnlyList<(long Key, byte[]? Value)> records)
    {
        var table = Records;
        foreach (var (key, value) in records)
        {
            table.Write(key, value);
        }

        Connections.Execute(Connection, "COMMIT; BEGIN");
    }

    /// <summary>Closes the database, which discards the open transaction.</summary>
    public void Dispose()
    {
        Forget();
        _own?.Begin.Dispose();
        _own?.Keep.Dispose();
        _own?.Undo.Dispose();
        _own?.Records.Dispose();
        Connection.Dispose();
    }

    private long ReadSchemaVersion()
    {
        using var version = new OwnStatement(Connection, "PRAGMA schema_version");
        return version.Step() ? raw.sqlite3_column_int64(version.Handle, 0) : 0;
    }

    private void RequireForeignKeys()
    {
        using var violations = new OwnStatement(Connection, "PRAGMA foreign_key_check");
        if (violations.Step())
        {
            var table = raw.sqlite3_column_text(violations.Handle, 0).utf8_to_string();
            throw new InvalidOperationException(
                $"After CreateTables, a row of {table} violates a foreign key. The database is unchanged.");
        }
    }

    private int Authorize(object? data, int action, utf8z first, utf8z second, utf8z database, utf8z trigger) =>
        _isUserCode && (action is raw.SQLITE_TRANSACTION or raw.SQLITE_ATTACH) ? raw.SQLITE_DENY : raw.SQLITE_OK;

    // Returns the exception for the application; null if that is the error itself.
    private Exception? Explain(SqliteException error, UserStatement statement, string sql)
    {
        var kind = ErrorKinds.Of(error);
        var isUndone = raw.sqlite3_get_autocommit(Connection.Handle) != 0;
        if (isUndone || (kind == ErrorKind.Storage && _mayWrite))
        {
            _failure = ExceptionDispatchInfo.Capture(error);
            return null;
        }

        // If the SQL compiles, a value has caused the error, such as malformed JSON or a sum that overflows.
        var isOfValue = _mayWrite && error.SqliteErrorCode == raw.SQLITE_ERROR && statement.Compiles();
        if (kind == ErrorKind.Refusal || isOfValue)
        {
            return new CommandException(ErrorKinds.TextOf(error), error);
        }

        return error.SqliteErrorCode == raw.SQLITE_AUTH
            ? new InvalidOperationException(
                $"Sampan owns the transaction and the file, so SQL cannot BEGIN, COMMIT, ROLLBACK or ATTACH: {sql}")
            : null;
    }

    // Returns null if the statement is running. No statement is disposed while the application's code can use it.
    private UserStatement? Find(string sql)
    {
        if (_statements.TryGetValue(sql, out var known))
        {
            return known.IsRunning ? null : known;
        }

        if (_statements.Count >= StatementsMax && !_isUserCode)
        {
            Forget();
        }

        return _statements.Count < StatementsMax ? _statements[sql] = new UserStatement(Connection, sql) : null;
    }

    private void Forget()
    {
        foreach (var statement in _statements.Values)
        {
            statement.Dispose();
        }

        _statements.Clear();
    }
}
