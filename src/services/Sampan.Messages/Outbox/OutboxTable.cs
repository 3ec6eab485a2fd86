using System.Buffers.Binary;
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

    /// <summary>A read ends after the row that reaches this size.</summary>
    public const int CharactersMax = 8 << 20;

    private const string Name = "sampan_outbox";

    // Keys share these locks in version 0.2, and in MySQL without a row for each key.
    private const int Buckets = 1024;

    // By default, PostgreSQL has room for this many locks for each connection. Rows as locks would have no limit, but
    // their dead versions make a busy key ever slower while a backup runs.
    private const int KeyLocksMax = 64;

    private readonly OutboxDialect _dialect = OutboxDialect.Of(connection);

    /// <summary>
    /// Whether MySQL locks a row for each key. InnoDB can abort a transaction that waits for a new row, which never
    /// happens with the shared locks.
    /// </summary>
    public bool HasKeyRows { get; init; }

    /// <summary>Creates the tables unless they exist.</summary>
    public Task CreateAsync() => ExecuteAsync(_dialect.CreateSql);

    /// <summary>Inserts messages. It creates the table if the transaction can do that.</summary>
    /// <param name="messages">The messages.</param>
    /// <param name="schema">The quoted name of the table's schema; null if the connection decides.</param>
    public async Task InsertAsync(IReadOnlyList<OutgoingMessage> messages, string? schema)
    {
        var table = schema is null ? Name : $"{schema}.{Name}";
        if (await IsMissingAsync(table).ConfigureAwait(false))
        {
            await CreateInTransactionAsync(table).ConfigureAwait(false);
        }

        await LockKeysAsync([.. messages.Where(one => one.Key is not null)]).ConfigureAwait(false);
        foreach (var message in messages)
        {
            await ExecuteAsync($"insert into {table} (topic, message) values (@topic, @message)", command =>
            {
                Add(command, "topic", message.Topic);
                Add(command, "message", JsonSerializer.Serialize(message, JsonSerializerOptions.Web));
            }).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the lowest and the highest ID; null without rows. Outside of a transaction only.</summary>
    public async Task<(long First, long Last)?> ReadBoundsAsync()
    {
        // PostgreSQL would log the failure of the query.
        if (await IsMissingAsync(Name).ConfigureAwait(false))
        {
            return null;
        }

        try
        {
            var command = Create("select (select min(id) from sampan_outbox), (select max(id) from sampan_outbox)");
            await using var closing = command.ConfigureAwait(false);
            var reader = await command.ExecuteReaderAsync(stop).ConfigureAwait(false);
            await using var ending = reader.ConfigureAwait(false);
            await reader.ReadAsync(stop).ConfigureAwait(false);
            return reader[0] is DBNull ? null : (reader.GetInt64(0), reader.GetInt64(1));
        }
        catch (DbException failure) when (OutboxDialect.IsTableMissing(failure))
        {
            return null;
        }
    }

    /// <summary>Reads the IDs of the first rows. It is one query, so it sees no gap in the rows of a key.</summary>
    public Task<List<long>> ReadIdsAsync(int count) =>
        ReadNumbersAsync($"select id from sampan_outbox order by id limit {ListOf([count])}");

    /// <summary>Executes a query, and returns its first column.</summary>
    public async Task<List<long>> ReadNumbersAsync(string sql)
    {
        var command = Create(sql);
        await using var closing = command.ConfigureAwait(false);
        var reader = await command.ExecuteReaderAsync(stop).ConfigureAwait(false);
        await using var ending = reader.ConfigureAwait(false);
        List<long> ids = [];
        while (await reader.ReadAsync(stop).ConfigureAwait(false))
        {
            ids.Add(reader.GetInt64(0));
        }

        return ids;
    }

    /// <summary>Reads rows in the order of their IDs, up to <see cref="CharactersMax"/>.</summary>
    public async Task<List<OutboxRow>> ReadAsync(IReadOnlyList<long> ids)
    {
        List<OutboxRow> rows = [];
        if (ids.Count == 0)
        {
            return rows;
        }

        var command = Create($"select id, topic, message from sampan_outbox where id in ({ListOf(ids)}) order by id");
        await using var closing = command.ConfigureAwait(false);
        var reader = await command.ExecuteReaderAsync(stop).ConfigureAwait(false);
        await using var ending = reader.ConfigureAwait(false);
        for (var size = 0; size < CharactersMax && await reader.ReadAsync(stop).ConfigureAwait(false);)
        {
            var text = reader.GetString(2);
            size += text.Length;
            rows.Add(new(reader.GetInt64(0), reader.GetString(1), text.Length, Parse(text)));
        }

        return rows;
    }

    /// <summary>Deletes rows whose messages the cluster has acknowledged.</summary>
    public Task DeleteAsync(IReadOnlyList<long> ids) =>
        ids.Count == 0 ? Task.CompletedTask : ExecuteAsync($"delete from sampan_outbox where id in ({ListOf(ids)})");

    /// <summary>Executes a query. Returns its first value if that is a text.</summary>
    public async Task<string?> ReadTextAsync(string sql)
    {
        var command = Create(sql);
        await using var closing = command.ConfigureAwait(false);
        return await command.ExecuteScalarAsync(stop).ConfigureAwait(false) as string;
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

    // Instances of all releases must choose the same locks.
    private static long HashOf(string text) =>
        BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private static string ListOf(IEnumerable<long> numbers) =>
        string.Join(',', numbers.Select(number => number.ToString(CultureInfo.InvariantCulture)));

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

    private async Task<bool> IsMissingAsync(string table) => _dialect.IsMissingSql is { } query
        && await ExecuteAsync(query, command => Add(command, "name", table)).ConfigureAwait(false) == 1;

    private async Task CreateInTransactionAsync(string table)
    {
        // Two transactions that create the table at the same time would conflict.
        if (_dialect == OutboxDialect.Postgres)
        {
            await ExecuteAsync($"select pg_advisory_xact_lock({OutboxDialect.Locks}, {Buckets})").ConfigureAwait(false);
        }

        var sql = _dialect.CreateSql.Replace(Name, table, StringComparison.Ordinal);
        try
        {
            await ExecuteAsync(sql).ConfigureAwait(false);
        }
        catch (DbException failure) when (Inbox.InboxTable.IsForbidden(failure))
        {
            throw new InvalidOperationException(
                $"The user of the database may not create the table {table}. An administrator can run: {sql}; "
                + $"grant select, insert, delete on {table} to USER; grant usage on {table}_id_seq to USER;",
                failure);
        }
    }

    // Locks are taken in ascending order, so that two transactions with the same keys do not deadlock.
    private async Task LockKeysAsync(List<OutgoingMessage> messages)
    {
        var keys = messages.ConvertAll(one => HashOf($"{one.Topic}/{one.Key}"));
        var buckets = keys.Select(hash => (hash >>> 48) % Buckets).Distinct().Order().ToList();
        if (_dialect == OutboxDialect.Sqlite || keys.Count == 0)
        {
            return;
        }

        if (_dialect == OutboxDialect.MySql)
        {
            await MySqlKeys.LockAsync(this, keys, buckets).ConfigureAwait(false);
            return;
        }

        // 1. A transaction locks its keys, and shares the locks of their topics. With too many keys, it locks their
        //    topics exclusively instead. A setting lists the keys, because it ends or rolls back as their locks do.
        // 2. Keys come first, so a transaction that waits for a key does not keep its holder from locking the topic.
        // 3. Version 0.2 locks a bucket exclusively. The shared lock keeps the order during an upgrade.
        var earlier = await ReadTextAsync("select current_setting('sampan.outbox_keys', true)").ConfigureAwait(false);
        var held = $"{earlier}".Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(hash => long.Parse(hash, CultureInfo.InvariantCulture)).Union(keys).Take(KeyLocksMax + 1).ToList();
        if (held.Count <= KeyLocksMax && string.Equals(ListOf(held), earlier, StringComparison.Ordinal))
        {
            return;
        }

        var topics = messages.Select(one => one.Topic).Distinct(StringComparer.Ordinal).Select(HashOf).ToList();
        var (exclusive, shared) = held.Count > KeyLocksMax ? (topics, []) : (keys, topics);
        string[] calls =
        [
            .. exclusive.Distinct().Order().Select(hash => $"pg_advisory_xact_lock({ListOf([hash])})"),
            .. shared.Order().Select(hash => $"pg_advisory_xact_lock_shared({ListOf([hash])})"),
            .. buckets.Select(bucket => $"pg_advisory_xact_lock_shared({OutboxDialect.Locks}, {bucket})"),
            $"set_config('sampan.outbox_keys', '{ListOf(held)}', true)",
        ];

        // A query can have 1,664 columns.
        await ExecuteAsync(string.Join(';', calls.Chunk(1000).Select(part => $"select {string.Join(", ", part)}")))
            .ConfigureAwait(false);
    }

    private DbCommand Create(string sql)
    {
        var command = connection.CreateCommand();
        (command.Transaction, command.CommandText) = (transaction, sql);
        return command;
    }
}
