using System.Globalization;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Sampan.Databases;

/// <summary>
/// Runs one statement whose values are SQLite's own types. For a short statement, the objects of ADO.NET take as long
/// as SQLite does.
/// </summary>
internal sealed class PlainStatement : IDisposable
{
    private readonly sqlite3? _database;
    private readonly sqlite3_stmt _statement;

    // For each parameter, the position of its value; -1 if its name is not a number.
    private readonly int[] _positions;

    private PlainStatement(sqlite3? database, sqlite3_stmt statement)
    {
        _database = database;
        _statement = statement;
        _positions = [.. Enumerable.Range(1, raw.sqlite3_bind_parameter_count(statement)).Select(PositionOf)];
    }

    /// <summary>Prepares SQL; null unless it is one statement, because a later one can depend on it.</summary>
    public static PlainStatement? TryPrepare(sqlite3? database, string sql)
    {
        var result = raw.sqlite3_prepare_v2(database, sql, out var first, out var rest);
        SqliteException.ThrowExceptionForRC(result, database);
        if (!first.IsInvalid && string.IsNullOrWhiteSpace(rest))
        {
            return new PlainStatement(database, first);
        }

        first.Dispose();
        return null;
    }

    /// <summary>Sets the parameters as Microsoft.Data.Sqlite does; false if a value needs that library.</summary>
    public bool TryBind(ReadOnlySpan<object?> values)
    {
        for (var i = 0; i < _positions.Length; i++)
        {
            if (_positions[i] < 0 || _positions[i] >= values.Length)
            {
                return false;
            }

            int? result = values[_positions[i]] switch
            {
                null => raw.sqlite3_bind_null(_statement, i + 1),
                string text => raw.sqlite3_bind_text(_statement, i + 1, text),
                long number => raw.sqlite3_bind_int64(_statement, i + 1, number),
                int number => raw.sqlite3_bind_int64(_statement, i + 1, number),
                ulong number => raw.sqlite3_bind_int64(_statement, i + 1, (long)number),
                byte[] bytes => raw.sqlite3_bind_blob(_statement, i + 1, bytes),
                _ => null,
            };
            if (result != raw.SQLITE_OK)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Runs it, and returns the first value of its first row; null if there is none.</summary>
    public object? Run()
    {
        var result = raw.sqlite3_step(_statement);
        var value = result == raw.SQLITE_ROW ? ReadFirst() : null;

        // A statement with RETURNING is complete only now, and can still violate a constraint.
        SqliteException.ThrowExceptionForRC(raw.sqlite3_reset(_statement), _database);
        SqliteException.ThrowExceptionForRC(result, _database);
        return value;
    }

    /// <inheritdoc/>
    public void Dispose() => _statement.Dispose();

    private int PositionOf(int parameter) =>
        raw.sqlite3_bind_parameter_name(_statement, parameter).utf8_to_string() is ['$', not '0', ..] name
        && int.TryParse(name.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number - 1
            : -1;

    private object? ReadFirst() => raw.sqlite3_column_type(_statement, 0) switch
    {
        raw.SQLITE_INTEGER => raw.sqlite3_column_int64(_statement, 0),
        raw.SQLITE_FLOAT => raw.sqlite3_column_double(_statement, 0),
        raw.SQLITE_TEXT => raw.sqlite3_column_text(_statement, 0).utf8_to_string(),
        raw.SQLITE_BLOB => raw.sqlite3_column_blob(_statement, 0).ToArray(),
        _ => null,
    };
}
