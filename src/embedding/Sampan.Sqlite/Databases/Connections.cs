using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Sampan.Databases;

/// <summary>Opens, freezes and copies database files.</summary>
internal static class Connections
{
    private const int PagesPerStep = 1024;

    /// <summary>Returns the path of the database of a state. Throws if the state has one with another name.</summary>
    public static string PathOf(string directory, string fileName)
    {
        if (!string.Equals(Path.GetFileName(fileName), fileName, StringComparison.Ordinal) || fileName.Length == 0)
        {
            throw new ArgumentException(
                $"The name of the database is \"{fileName}\"; it must be a name without a directory.",
                nameof(fileName));
        }

        var path = Path.Combine(directory, fileName);
        if (!File.Exists(path) && Directory.GetFiles(directory).Min(StringComparer.Ordinal) is { } other)
        {
            throw new InvalidDataException(
                $"{directory} has {Path.GetFileName(other)}, but no database {fileName}. Pass the name of the existing "
                + "database to the constructor of SqliteState.");
        }

        return path;
    }

    /// <summary>Opens a database, or creates it.</summary>
    public static SqliteConnection Open(string path)
    {
        var settings = new SqliteConnectionStringBuilder { DataSource = path, Pooling = false, ForeignKeys = true };
        var connection = new SqliteConnection(settings.ConnectionString);
        return WithOwned(connection, connection.Open);
    }

    /// <summary>Opens a connection that keeps seeing what is committed now.</summary>
    public static SqliteConnection Freeze(string path)
    {
        var connection = Open(path);
        return WithOwned(connection, () => Execute(connection, "BEGIN; SELECT count(*) FROM sqlite_schema"));
    }

    /// <summary>Writes what a frozen connection sees to a new file.</summary>
    public static void Copy(SqliteConnection frozen, string path, CancellationToken cancellation)
    {
        // SqliteConnection.BackupDatabase cannot be canceled.
        using var copy = Open(path);
        using var backup = raw.sqlite3_backup_init(copy.Handle, "main", frozen.Handle, "main");
        var result = backup.IsInvalid ? raw.sqlite3_errcode(copy.Handle) : raw.SQLITE_OK;
        while (result == raw.SQLITE_OK)
        {
            cancellation.ThrowIfCancellationRequested();
            result = raw.sqlite3_backup_step(backup, PagesPerStep);
        }

        SqliteException.ThrowExceptionForRC(result, db: null);
    }

    /// <summary>Runs statements of Sampan that have no parameters.</summary>
    public static void Execute(SqliteConnection connection, string sql) =>
        SqliteException.ThrowExceptionForRC(raw.sqlite3_exec(connection.Handle, sql), connection.Handle);

    private static SqliteConnection WithOwned(SqliteConnection connection, Action prepare)
    {
        try
        {
            prepare();
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }
}
