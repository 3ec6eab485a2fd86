using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace Sampan.Databases;

/// <summary>Classifies the errors of SQLite.</summary>
internal static class ErrorKinds
{
    // SQLITE_CORRUPT_VTAB: the commands have not kept a virtual table, such as a full-text index, up to date.
    private const int WrongVirtualTable = 267;

    /// <summary>Returns what an error means. One that no other replica would get is a failure of the storage.</summary>
    public static ErrorKind Of(SqliteException error) => (error.SqliteErrorCode & 0xFF) switch
    {
        SQLITE_CONSTRAINT or SQLITE_MISMATCH or SQLITE_TOOBIG => ErrorKind.Refusal,
        SQLITE_ERROR or SQLITE_AUTH or SQLITE_RANGE or SQLITE_MISUSE or SQLITE_LOCKED => ErrorKind.Mistake,
        SQLITE_CORRUPT when error.SqliteExtendedErrorCode == WrongVirtualTable => ErrorKind.Mistake,
        _ => ErrorKind.Storage,
    };

    /// <summary>Returns the text of SQLite, which the exception quotes behind the code.</summary>
    public static string TextOf(SqliteException error)
    {
        var (first, last) = (error.Message.IndexOf('\'', StringComparison.Ordinal), error.Message.LastIndexOf('\''));
        return first < last ? error.Message[(first + 1)..last] : error.Message;
    }
}
