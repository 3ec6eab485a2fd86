using Microsoft.Data.Sqlite;
using Sampan.Databases;
using Sampan.Json;
using Sampan.Machine;

namespace Sampan;

/// <summary>
/// A replicated state in a SQLite database. Derive from it, create the tables in <see cref="CreateTables"/>, and
/// declare the class with <c>AddGroup</c> or <c>AddGroups</c>.
/// </summary>
/// <remarks>
/// Each command is atomic: a <see cref="CommandException"/> or a violated constraint undoes it, and its caller gets a
/// <see cref="CommandException"/>. Only commands and reads may use the state, and they never run at the same time.
/// </remarks>
/// <param name="fileName">The name of the database in the directory of the state. It must never change.</param>
public abstract class SqliteState(string fileName = "state.db") : IAtomicState, IIndexedState, IColumnDigests
{
    private OpenDatabase? _database;

    private OpenDatabase Database => _database ?? throw new InvalidOperationException(
        $"{GetType().Name} is not open. Use it only in a command, or in the function of a read.");

    /// <summary>
    /// Runs statements, and returns the first value of their first row; null if there is none. Only a command can
    /// change the data.
    /// </summary>
    /// <param name="sql">The statements. They refer to the values as <c>$1</c>, <c>$2</c> and so on.</param>
    /// <param name="values">The values, of the types that Microsoft.Data.Sqlite supports.</param>
    /// <exception cref="CommandException">A constraint is violated, or SQLite refuses a value.</exception>
    public object? Run(string sql, params object?[]? values) =>
        Database.Run(sql, values ?? [null], static (statement, given) => statement.Run(given));

    /// <summary>Runs a query as <see cref="Run"/> does, and converts each of its rows.</summary>
    public IReadOnlyList<TRow> Query<TRow>(
        string sql, Func<SqliteDataReader, TRow> convert, params object?[]? values) =>
        Database.Run(sql, values ?? [null], (statement, given) => statement.Run(given, rows =>
        {
            var all = new List<TRow>();
            while (rows.Read())
            {
                all.Add(convert(rows));
            }

            return all;
        }));

    /// <summary>Closes the database without a commit. The store calls it.</summary>
    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    /// <inheritdoc/>
    void IDurableState.Open(DurableStateContext context)
    {
        _database = new OpenDatabase(Connections.PathOf(context.Directory, fileName));
        _database.Prepare(CreateTables);
    }

    /// <inheritdoc/>
    void IDurableState.Commit(IReadOnlyList<(long Key, byte[]? Value)> records) => Database.Commit(records);

    /// <inheritdoc/>
    Action<CancellationToken> IDurableState.BeginCheckpoint(string directory)
    {
        var frozen = Connections.Freeze(Database.Path);
        return cancellation =>
        {
            using (frozen)
            {
                Connections.Copy(frozen, Path.Combine(Directory.CreateDirectory(directory).FullName, fileName),
                    cancellation);
            }
        };
    }

    /// <inheritdoc/>
    bool IDurableState.IsStorageFailure(Exception exception) =>
        exception is SqliteException error && ErrorKinds.Of(error) == ErrorKind.Storage;

    /// <inheritdoc/>
    void IAtomicState.BeginCommand() => Database.BeginCommand();

    /// <inheritdoc/>
    void IAtomicState.KeepCommand() => Database.KeepCommand();

    /// <inheritdoc/>
    void IAtomicState.UndoCommand() => Database.UndoCommand();

    /// <inheritdoc/>
    byte[]? IIndexedState.ReadRecord(long key) => Database.Records.Read(key);

    /// <inheritdoc/>
    IEnumerable<(long Key, byte[] Value)> IDurableState.ReadRecords() => Database.Records.ReadAll();

    /// <inheritdoc/>
    StateDigest? IColumnDigests.TryDigest() => TableDigests.SizeOf(Database.Connection) <= IColumnDigests.SmallBytes
        ? TableDigests.Of(Database.Connection, CancellationToken.None)
        : null;

    /// <inheritdoc/>
    Func<CancellationToken, StateDigest> IColumnDigests.BeginDigest()
    {
        var frozen = Connections.Freeze(Database.Path);
        return cancellation =>
        {
            using (frozen)
            {
                return TableDigests.Of(frozen, cancellation);
            }
        };
    }

    /// <summary>
    /// Creates the tables and indexes that are missing, with <see cref="Run"/>. It runs whenever the database is
    /// opened, so use <c>IF NOT EXISTS</c>. Its changes of rows are kept only if it also changes the schema.
    /// </summary>
    protected abstract void CreateTables();

    /// <summary>Releases the resources of the state.</summary>
    protected virtual void Dispose(bool disposing)
    {
        _database?.Dispose();
        _database = null;
    }
}
