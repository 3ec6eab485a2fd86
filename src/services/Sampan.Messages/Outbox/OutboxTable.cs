using System.Data.Common;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Sampan.Messaging;

namespace Sampan.Outbox;

/// <summary>The table <c>sampan_outbox</c>, on one open connection.</summary>
/// <remarks>
/// The messages of a key are sent in the order of their commits:
/// <list type="number">
/// <item>A transaction locks the key before it inserts a row, and holds the lock until it ends.</item>
/// <item>So the IDs of a key's rows rise in the order of the commits, and a query sees no gap in them.</item>
/// <item>The relay always reads from the first row, and sends the rows of a key one after the other.</item>
/// </list>
/// </remarks>
internal sealed class OutboxTable(DbConnection connection, DbTransaction? transaction, CancellationToken stop)
{
    /// <summary>How many rows one read returns at most.</summary>
    public const int RowsMax = 256;

    // Keys share locks, because a transaction can hold only some thousand locks in PostgreSQL.
    private const int Buckets = 1024;
    private const int CharactersMax = 8 << 20;

    private readonly OutboxDialect _dialect = OutboxDialect.Of(connection);

    /// <summary>Creates the tables unless they exist.</summary>
    public Task CreateAsync() => ExecuteAsync(_dialect.CreateSql);

    /// <summary>Inserts messages. It creates the table if the transaction can do that.</summary>
    public async Task InsertAsync(IReadOnlyList<OutgoingMessage> messages)
    {
        if (_dialect.IsMissingSql is { } query && await ExecuteAsync(query).ConfigureAwait(false) == 1)
        {
            // Two transactions that create the table at the same time would conflict.
            await LockAsync(Buckets).ConfigureAwait(false);
            await CreateAsync().ConfigureAwait(false);
        }

        // In ascending order, so that two transactions with the same keys do not deadlock.
        foreach (var bucket in messages.Where(one => one.Key is not null).Select(BucketOf).Distinct().Order())
        {
            await LockAsync(bucket).ConfigureAwait(false);
        }

        foreach (var message in messages)
        {
            await ExecuteAsync("insert into sampan_outbox (topic, message) values (@topic, @message)", command =>
            {
                Add(command, "topic", message.Topic);
                Add(command, "message", JsonSerializer.Serialize(message, JsonSerializerOptions.Web));
            }).ConfigureAwait(false);
        }
    }

    /// <summary>Whether the table exists and has rows. Outside of a transaction only.</summary>
    public async Task<bool> HasRowsAsync()
    {
        try
        {
            return await ExecuteAsync("select 1 from sampan_outbox limit 1").ConfigureAwait(false) == 1;
        }
        catch (DbException failure) when (OutboxDialect.IsTableMissing(failure))
        {
            return false;
        }
    }

    /// <summary>Reads the first rows, except those of some topics. A row that is unreadable has no message.</summary>
    public async Task<List<(long Id, string Topic, OutgoingMessage? Message)>> ReadAsync(IReadOnlyList<string> except)
    {
        var filter = string.Concat(except.Select((_, i) => FormattableString.Invariant($" and topic <> @t{i}")));
        var command = Create(
            $"select id, topic, message from sampan_outbox where 1 = 1{filter} order by id limit {RowsMax}");
        await using var closing = command.ConfigureAwait(false);
        foreach (var (i, topic) in except.Index())
        {
            Add(command, FormattableString.Invariant($"t{i}"), topic);
        }

        var reader = await command.ExecuteReaderAsync(stop).ConfigureAwait(false);
        await using var ending = reader.ConfigureAwait(false);
        List<(long, string, OutgoingMessage?)> rows = [];
        for (var size = 0; size < CharactersMax && await reader.ReadAsync(stop).ConfigureAwait(false);)
        {
            var text = reader.GetString(2);
            size += text.Length;
            rows.Add((reader.GetInt64(0), reader.GetString(1), Parse(text)));
        }

        return rows;
    }

    /// <summary>Deletes rows whose messages the cluster has acknowledged.</summary>
    public Task DeleteAsync(IEnumerable<long> ids)
    {
        var list = string.Join(',', ids.Select(id => id.ToString(CultureInfo.InvariantCulture)));
        return ExecuteAsync($"delete from sampan_outbox where id in ({list})");
    }

    /// <summary>Executes a statement. Returns its first value if that is a number.</summary>
    public async Task<long?> ExecuteAsync(string sql, Action<DbCommand>? addParameters = null)
    {
        var command = Create(sql);
        await using var closing = command.ConfigureAwait(false);
        addParameters?.Invoke(command);
        return await command.ExecuteScalarAsync(stop).ConfigureAwait(false) switch
        {
            int number => number,
            long number => number,
            _ => null,
        };
    }

    // Instances of all releases must choose the same lock.
    private static int BucketOf(OutgoingMessage message)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{message.Topic}/{message.Key}"));
        return ((hash[0] << 8) | hash[1]) % Buckets;
    }

    private static OutgoingMessage? Parse(string text)
    {
        try
        {
            return JsonSerializer.Deserialize<OutgoingMessage>(text, JsonSerializerOptions.Web)
                is { Format: 1, Topic: not null, Id: not null, Headers: not null } message ? message : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static void Add<T>(DbCommand command, string name, T value)
    {
        var parameter = command.CreateParameter();
        (parameter.ParameterName, parameter.Value) = (name, value);
        command.Parameters.Add(parameter);
    }

    private Task LockAsync(int bucket) => _dialect.LockKeySql is { } sql
        ? ExecuteAsync(sql, command => Add(command, "bucket", bucket))
        : Task.CompletedTask;

    private DbCommand Create(string sql)
    {
        var command = connection.CreateCommand();
        (command.Transaction, command.CommandText) = (transaction, sql);
        return command;
    }
}
