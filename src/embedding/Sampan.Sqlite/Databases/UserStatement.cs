using System.Text.RegularExpressions;
using Microsoft.Data.Sqlite;
using Sampan.Json;
using SQLitePCL;

namespace Sampan.Databases;

/// <summary>The prepared form of SQL that the application has passed.</summary>
internal sealed partial class UserStatement : IDisposable
{
    private readonly SqliteCommand _command;
    private PlainStatement? _plain;
    private bool _isPrepared;
    private bool? _isReadOnly;

    /// <summary>Accepts SQL, or throws an <see cref="InvalidOperationException"/>.</summary>
    public UserStatement(SqliteConnection connection, string sql)
    {
        if (Rollback.Matches(sql).FirstOrDefault(match => match.Groups["clause"].Success) is { } found)
        {
            throw new InvalidOperationException(
                $"The SQL has \"{found.Value}\", which would also undo earlier commands. Write ABORT instead of "
                + "ROLLBACK.");
        }

        _command = connection.CreateCommand();
        _command.CommandText = sql;
    }

    /// <summary>Whether it is running. The conversion of a row can run the same SQL.</summary>
    public bool IsRunning { get; set; }

    /// <summary>Whether none of its statements changes the database.</summary>
    public bool IsReadOnly => _isReadOnly ??= FindsNoChange();

    // Texts and comments are matched, so that the search skips them.
    [GeneratedRegex(
        @"'[^']*'|--[^\n]*|(?<clause>\b((INSERT|UPDATE)\s+OR\s+|ON\s+CONFLICT\s+|RAISE\s*\(\s*)ROLLBACK\b)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: -1)]
    private static partial Regex Rollback { get; }

    /// <summary>Runs all statements, and returns the first value of the first query.</summary>
    public object? Run(ReadOnlySpan<object?> values)
    {
        if (!_isPrepared)
        {
            _plain = PlainStatement.TryPrepare(_command.Connection?.Handle, _command.CommandText);
            _isPrepared = true;
        }

        return _plain?.TryBind(values) == true
            ? _plain.Run()
            : Run(values, static rows => rows.Read() && !rows.IsDBNull(0) ? rows.GetValue(0) : null);
    }

    /// <summary>Runs all statements, and returns what a function makes of the rows of the first query.</summary>
    public TResult Run<TResult>(ReadOnlySpan<object?> values, Func<SqliteDataReader, TResult> read)
    {
        Bind(values);
        using var rows = _command.ExecuteReader();
        var result = read(rows);

        // Disposal would run the remaining statements too, but discard their errors.
        while (rows.NextResult())
        {
            // Only the first query has a reader.
        }

        return result;
    }

    /// <summary>Whether SQLite accepts each of its statements with the current tables.</summary>
    public bool Compiles() => UserCode.Try(() => FindsNoChange()) is null;

    /// <inheritdoc/>
    public void Dispose()
    {
        _plain?.Dispose();
        _command.Dispose();
    }

    private void Bind(ReadOnlySpan<object?> values)
    {
        var parameters = _command.Parameters;
        if (parameters.Count != values.Length)
        {
            parameters.Clear();
            parameters.AddRange(Enumerable.Range(1, values.Length).Select(i => new SqliteParameter($"${i}", null)));
        }

        for (var i = 0; i < values.Length; i++)
        {
            parameters[i].Value = values[i] ?? DBNull.Value;
        }
    }

    private bool FindsNoChange()
    {
        var database = _command.Connection?.Handle;
        var isReadOnly = true;
        for (var rest = _command.CommandText; rest.Length > 0;)
        {
            var result = raw.sqlite3_prepare_v2(database, rest, out var statement, out rest);
            using (statement)
            {
                SqliteException.ThrowExceptionForRC(result, database);
                isReadOnly &= statement.IsInvalid || raw.sqlite3_stmt_readonly(statement) != 0;
            }
        }

        return isReadOnly;
    }
}
