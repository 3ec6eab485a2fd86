using Microsoft.Data.Sqlite;
using Sampan.Json;
using SQLitePCL;

namespace Sampan.Databases;

/// <summary>
/// Hashes each column of each table, with the primary keys of its rows. A version with another table or column thus
/// compares what both versions have. The order of the rows does not count.
/// </summary>
internal static class TableDigests
{
    /// <summary>Returns the size of the database.</summary>
    public static long SizeOf(SqliteConnection connection)
    {
        using var size = new OwnStatement(
            connection, "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size");
        return size.Step() ? raw.sqlite3_column_int64(size.Handle, 0) : 0;
    }

    /// <summary>
    /// Returns the digest of all tables of the application. Virtual tables are derived data, or foreign.
    /// </summary>
    public static StateDigest Of(SqliteConnection connection, CancellationToken cancellation)
    {
        var columns = new List<Column>();
        using (var rows = new OwnStatement(connection, $"""
            SELECT t.name, c.name, c.pk FROM pragma_table_list AS t, pragma_table_info(t.name, t.schema) AS c
            WHERE t.schema = 'main' AND t.type = 'table' AND t.name <> '{RecordTable.Name}'
              AND substr(t.name, 1, 7) <> 'sqlite_'
            ORDER BY t.name, c.pk, c.name
            """))
        {
            while (rows.Step())
            {
                var isKey = raw.sqlite3_column_int(rows.Handle, 2) > 0;
                columns.Add(new(TextOf(rows.Handle, 0), TextOf(rows.Handle, 1), isKey));
            }
        }

        var tables = columns.GroupBy(column => column.Table, StringComparer.Ordinal);
        return new([.. tables.SelectMany(table => Of(connection, [.. table], cancellation))]);
    }

    private static IEnumerable<JsonColumn.Total> Of(
        SqliteConnection connection, Column[] columns, CancellationToken cancellation)
    {
        var names = string.Join(", ", columns.Select(column => Quote(column.Name)));
        using var rows = new OwnStatement(connection, $"SELECT {names} FROM {Quote(columns[0].Table)}");
        var sums = new ulong[columns.Length];
        var values = new ulong[columns.Length];
        while (rows.Step())
        {
            cancellation.ThrowIfCancellationRequested();
            var key = 0UL;
            for (var i = 0; i < columns.Length; i++)
            {
                values[i] = HashOf(rows.Handle, i);
                key = columns[i].IsKey ? Hash64.Join(key, values[i]) : key;
            }

            for (var i = 0; i < columns.Length; i++)
            {
                sums[i] += Hash64.Join(key, values[i]);
            }
        }

        var keyNames = string.Join(',', columns.Where(column => column.IsKey).Select(column => column.Name));
        return columns.Select((column, i) => new JsonColumn.Total(
            $"{column.Table}.{column.Name}", Hash64.Of($"{column.Table}\0{keyNames}\0{column.Name}"), sums[i]));
    }

    private static ulong HashOf(sqlite3_stmt row, int column)
    {
        var type = raw.sqlite3_column_type(row, column);
        return type switch
        {
            raw.SQLITE_INTEGER => Hash64.Join((ulong)type, (ulong)raw.sqlite3_column_int64(row, column)),
            raw.SQLITE_FLOAT =>
                Hash64.Join((ulong)type, BitConverter.DoubleToUInt64Bits(raw.sqlite3_column_double(row, column))),
            _ => Hash64.Join((ulong)type, raw.sqlite3_column_blob(row, column)),
        };
    }

    private static string TextOf(sqlite3_stmt row, int column) => raw.sqlite3_column_text(row, column).utf8_to_string();

    private static string Quote(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private sealed record Column(string Table, string Name, bool IsKey);
}
