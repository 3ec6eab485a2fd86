using System.Globalization;
using Microsoft.Data.Sqlite;

namespace Sampan.Databases;

/// <summary>
/// Checks the columns that a new version adds. SQLite converts some numeric defaults in one way for the existing rows,
/// and in another for new rows. Each store adds the column at another position, so their rows would differ.
/// </summary>
internal static class AddedColumns
{
    /// <summary>Returns the columns of all tables.</summary>
    public static List<Column> List(SqliteConnection connection)
    {
        using var query = connection.CreateCommand();
        query.CommandText = """
            SELECT t.name, c.name, c.type, ifnull(c.dflt_value, '')
            FROM pragma_table_list AS t, pragma_table_info(t.name, t.schema) AS c
            WHERE t.schema = 'main' AND t.type = 'table'
            """;
        using var rows = query.ExecuteReader();
        var columns = new List<Column>();
        while (rows.Read())
        {
            columns.Add(new(rows.GetString(0), rows.GetString(1), rows.GetString(2), rows.GetString(3)));
        }

        return columns;
    }

    /// <summary>Throws if a table of <paramref name="before"/> has got a column with such a default.</summary>
    public static void RequireStableDefaults(SqliteConnection connection, List<Column> before)
    {
        var tables = before.Select(column => column.Table).ToHashSet(StringComparer.Ordinal);
        foreach (var column in List(connection).Except(before).Where(column => tables.Contains(column.Table)))
        {
            if (IsNumber(column.Default) && Try(column) is [var existing, var added])
            {
                throw new InvalidOperationException(
                    $"CreateTables adds {column.Table}.{column.Name} with DEFAULT {column.Default}. SQLite gives "
                    + $"existing rows {existing} and new rows {added}, so the stores would differ. Write DEFAULT "
                    + $"{existing}, or declare the column as REAL. The database is unchanged.");
            }
        }
    }

    private static bool IsNumber(string text) =>
        bool.TryParse(text, out _) || double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _);

    // Returns the different values of a row from before the column and a row from after it.
    private static string[] Try(Column column)
    {
        using var scratch = Connections.Open(":memory:");
        Connections.Execute(scratch, $"""
            CREATE TABLE rows (id); INSERT INTO rows VALUES (1);
            ALTER TABLE rows ADD value {column.Type} DEFAULT {column.Default}; INSERT INTO rows (id) VALUES (2)
            """);
        using var values = scratch.CreateCommand();
        values.CommandText = "SELECT group_concat(DISTINCT quote(value)) FROM rows";
        return $"{values.ExecuteScalar()}".Split(',');
    }

    /// <summary>A column, with its type and default as they are declared.</summary>
    public sealed record Column(string Table, string Name, string Type, string Default);
}
