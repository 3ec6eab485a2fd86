using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Sampan.Databases;

/// <summary>A statement of Sampan. These run for each command, so they bypass the objects of ADO.NET.</summary>
internal sealed class OwnStatement : IDisposable
{
    private readonly sqlite3? _database;

    /// <summary>Prepares it.</summary>
    public OwnStatement(SqliteConnection connection, string sql)
    {
        _database = connection.Handle;
        Check(raw.sqlite3_prepare_v2(_database, sql, out var handle));
        Handle = handle;
    }

    /// <summary>The prepared statement, for the columns of its current row.</summary>
    public sqlite3_stmt Handle { get; }

    /// <summary>Sets a parameter.</summary>
    public void Bind(int number, long value) => Check(raw.sqlite3_bind_int64(Handle, number, value));

    /// <summary>Sets a parameter.</summary>
    public void Bind(int number, byte[] value) => Check(raw.sqlite3_bind_blob(Handle, number, value));

    /// <summary>Moves to the next row. Behind the last one, it returns false, and can run again.</summary>
    public bool Step()
    {
        var result = raw.sqlite3_step(Handle);
        if (result == raw.SQLITE_ROW)
        {
            return true;
        }

        Reset();
        Check(result);
        return false;
    }

    /// <summary>Abandons the remaining rows.</summary>
    public void Reset() => raw.sqlite3_reset(Handle);

    /// <inheritdoc/>
    public void Dispose() => Handle.Dispose();

    private void Check(int result) => SqliteException.ThrowExceptionForRC(result, _database);
}
