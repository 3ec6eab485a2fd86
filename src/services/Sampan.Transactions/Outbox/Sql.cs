using System.Data.Common;
using System.Globalization;

namespace Sampan.Outbox;

/// <summary>Executes statements on an open connection, in its transaction if it has one.</summary>
internal sealed class Sql(DbConnection connection, DbTransaction? transaction, CancellationToken stop)
{
    /// <summary>Uses the connection of a transaction.</summary>
    public static Sql In(DbTransaction transaction, CancellationToken stop) => new(
        transaction.Connection ?? throw new InvalidOperationException("The transaction has ended."), transaction, stop);

    /// <summary>Returns numbers as a list for a statement.</summary>
    public static string ListOf(params IEnumerable<long> numbers) =>
        string.Join(',', numbers.Select(number => number.ToString(CultureInfo.InvariantCulture)));

    /// <summary>Executes statements, and returns how many rows they have changed.</summary>
    public async Task<int> ExecuteAsync(string sql, params (string Name, object Value)[] parameters)
    {
        var command = Create(sql, parameters);
        await using var closing = command.ConfigureAwait(false);
        return await command.ExecuteNonQueryAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Returns the first value of a query as a number; null if there is none.</summary>
    public async Task<long?> ReadNumberAsync(string sql, params (string Name, object Value)[] parameters) =>
        await ReadValueAsync(sql, parameters).ConfigureAwait(false) is { } value
            ? Convert.ToInt64(value, CultureInfo.InvariantCulture)
            : null;

    /// <summary>Returns the first value of a query if that is a text.</summary>
    public async Task<string?> ReadTextAsync(string sql, params (string Name, object Value)[] parameters) =>
        await ReadValueAsync(sql, parameters).ConfigureAwait(false) as string;

    /// <summary>Returns the first column of a query.</summary>
    public Task<List<long>> ReadNumbersAsync(string sql) => ReadRowsAsync(sql, row => row.GetInt64(0));

    /// <summary>Returns the rows of a query.</summary>
    public async Task<List<T>> ReadRowsAsync<T>(
        string sql, Func<DbDataReader, T> read, params (string Name, object Value)[] parameters)
    {
        List<T> rows = [];
        await VisitAsync(sql, Add, parameters).ConfigureAwait(false);
        return rows;

        bool Add(DbDataReader row)
        {
            rows.Add(read(row));
            return true;
        }
    }

    /// <summary>Passes the rows of a query to a function, until the function returns false.</summary>
    public async Task VisitAsync(
        string sql, Func<DbDataReader, bool> visit, params (string Name, object Value)[] parameters)
    {
        var command = Create(sql, parameters);
        await using var closing = command.ConfigureAwait(false);
        var reader = await command.ExecuteReaderAsync(stop).ConfigureAwait(false);
        await using var ending = reader.ConfigureAwait(false);
        var wantsMore = true;
        while (wantsMore && await reader.ReadAsync(stop).ConfigureAwait(false))
        {
            wantsMore = visit(reader);
        }
    }

    private async Task<object?> ReadValueAsync(string sql, (string Name, object Value)[] parameters)
    {
        var command = Create(sql, parameters);
        await using var closing = command.ConfigureAwait(false);
        var value = await command.ExecuteScalarAsync(stop).ConfigureAwait(false);
        return value is DBNull ? null : value;
    }

    private DbCommand Create(string sql, (string Name, object Value)[] parameters)
    {
        var command = connection.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = sql;
        foreach (var (name, value) in parameters)
        {
            var parameter = command.CreateParameter();
            parameter.ParameterName = name;
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        return command;
    }
}
