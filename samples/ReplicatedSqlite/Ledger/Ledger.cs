using System.Security.Cryptography;
using System.Text;
using Microsoft.Data.Sqlite;

/// <summary>A SQLite database as a replicated state. A transaction is always open, and Sampan commits it.</summary>
public sealed class Ledger : IComparableState
{
    private readonly Dictionary<string, SqliteCommand> _prepared = [];
    private SqliteConnection? _db;
    private SqliteTransaction? _transaction;

    public long BalanceOf(string name) => Run("SELECT balance FROM accounts WHERE name = $1", name) as long? ?? 0;

    public object? Run(string sql, params object[] values)
    {
        var command = _prepared.GetValueOrDefault(sql) ?? (_prepared[sql] = new SqliteCommand(sql, _db));
        command.Transaction = _transaction;
        command.Parameters.Clear();
        command.Parameters.AddRange(values.Select((value, i) => new SqliteParameter($"${i + 1}", value)));
        return command.ExecuteScalar();
    }

    public void Open(DurableStateContext context)
    {
        _db = Connect(context.Directory);
        Run("""
            PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
            CREATE TABLE IF NOT EXISTS sampan (key INTEGER PRIMARY KEY, value BLOB);
            CREATE TABLE IF NOT EXISTS accounts (name TEXT PRIMARY KEY, balance INTEGER) WITHOUT ROWID;
            CREATE TABLE IF NOT EXISTS payments (position INTEGER PRIMARY KEY, payer, payee, amount, memo);
            """);
        _transaction = _db.BeginTransaction();
    }

    public IEnumerable<(long Key, byte[] Value)> ReadRecords() =>
        Rows(_transaction, "SELECT key, value FROM sampan").Select(row => (row.GetInt64(0), (byte[])row[1]));

    public void Commit(IReadOnlyList<(long Key, byte[]? Value)> records)
    {
        foreach (var (key, value) in records)
        {
            var sql = value is null ? "DELETE FROM sampan WHERE key = $1" : "REPLACE INTO sampan VALUES ($1, $2)";
            Run(sql, key, value ?? []);
        }

        _transaction?.Commit();
        _transaction = _db?.BeginTransaction();
    }

    public Action<CancellationToken> BeginCheckpoint(string directory)
    {
        var frozen = Freeze();
        return _ =>
        {
            using var source = frozen.Connection!; // It is null only after the transaction.
            using var copy = Connect(Directory.CreateDirectory(directory).FullName);
            source.BackupDatabase(copy);
        };
    }

    public Func<CancellationToken, byte[]> BeginDigest()
    {
        var frozen = Freeze();
        return cancellation =>
        {
            using var source = frozen.Connection;
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            foreach (var row in Rows(frozen, "SELECT json_array(name, balance) FROM accounts ORDER BY name"))
            {
                cancellation.ThrowIfCancellationRequested();
                hash.AppendData(Encoding.UTF8.GetBytes(row.GetString(0)));
            }

            return hash.GetCurrentHash();
        };
    }

    public void Dispose() => _db?.Dispose();

    // A second connection keeps seeing the data of its first read.
    private SqliteTransaction Freeze()
    {
        var frozen = Connect(Path.GetDirectoryName(_db?.DataSource)).BeginTransaction(deferred: true);
        _ = Rows(frozen, "SELECT 1 FROM sampan").Any();
        return frozen;
    }

    private static SqliteConnection Connect(string? directory)
    {
        var file = new SqliteConnectionStringBuilder { DataSource = $"{directory}/ledger.db", Pooling = false };
        var connection = new SqliteConnection(file.ConnectionString);
        connection.Open();
        return connection;
    }

    private static IEnumerable<SqliteDataReader> Rows(SqliteTransaction? transaction, string sql)
    {
        using var command = new SqliteCommand(sql, transaction?.Connection, transaction);
        using var reader = command.ExecuteReader();
        while (reader.Read())
        {
            yield return reader;
        }
    }
}
