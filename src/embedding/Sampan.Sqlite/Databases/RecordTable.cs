using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Sampan.Databases;

/// <summary>The table with the records of Sampan.</summary>
internal sealed class RecordTable(SqliteConnection connection) : IDisposable
{
    /// <summary>Its name.</summary>
    public const string Name = "sampan";

    /// <summary>Creates it.</summary>
    public const string Schema = $"CREATE TABLE IF NOT EXISTS {Name} (key INTEGER PRIMARY KEY, value BLOB)";

    private readonly OwnStatement _read = new(connection, $"SELECT value FROM {Name} WHERE key = ?");
    private readonly OwnStatement _put = new(connection, $"REPLACE INTO {Name} VALUES (?, ?)");
    private readonly OwnStatement _delete = new(connection, $"DELETE FROM {Name} WHERE key = ?");

    /// <inheritdoc cref="IIndexedState.ReadRecord"/>
    public byte[]? Read(long key)
    {
        _read.Bind(1, key);
        var value = _read.Step() ? raw.sqlite3_column_blob(_read.Handle, 0).ToArray() : null;
        _read.Reset();
        return value;
    }

    /// <inheritdoc cref="IDurableState.ReadRecords"/>
    public IEnumerable<(long Key, byte[] Value)> ReadAll()
    {
        using var rows = new OwnStatement(connection, $"SELECT key, value FROM {Name}");
        while (rows.Step())
        {
            yield return (raw.sqlite3_column_int64(rows.Handle, 0), raw.sqlite3_column_blob(rows.Handle, 1).ToArray());
        }
    }

    /// <summary>Stores a record, or deletes it.</summary>
    public void Write(long key, byte[]? value)
    {
        var statement = value is null ? _delete : _put;
        statement.Bind(1, key);
        if (value is not null)
        {
            statement.Bind(2, value);
        }

        statement.Step();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _read.Dispose();
        _put.Dispose();
        _delete.Dispose();
    }
}
