using System.Collections.Concurrent;
using System.Data.Common;

namespace Sampan.Outbox;

/// <summary>
/// The schema in which the relay finds the table of each PostgreSQL database. An application can set another search
/// path for each tenant, and must still insert into that table. Any thread.
/// </summary>
internal sealed class OutboxSchemas
{
    /// <summary>The settings that decide in which schema a connection finds a table.</summary>
    public const string PathColumn = "current_user || ' ' || current_setting('search_path')";

    private const string IsChangedSql =
        "select (source = 'session' or current_user <> session_user)::int from pg_settings where name = 'search_path'";

    private const string SchemaSql = "select coalesce((select relnamespace::regnamespace::text from pg_class "
        + "where oid = to_regclass('sampan_outbox')), quote_ident(current_schema()))";

    private readonly ConcurrentDictionary<(IOutboxSource Source, string Name), Place> _places = [];

    // The last state of a transaction that has found the relay's table without naming its schema.
    private readonly ConcurrentDictionary<(IOutboxSource Source, string Name), PostgresState> _usual = [];

    /// <summary>Returns the state that a transaction probably has; null if it must be read.</summary>
    public PostgresState? UsualOf(IOutboxSource source, string name) => _usual.GetValueOrDefault((source, name));

    /// <summary>Sets what <see cref="UsualOf"/> returns.</summary>
    public void SetUsual(IOutboxSource source, string name, PostgresState? state)
    {
        if (state is null)
        {
            _usual.TryRemove((source, name), out _);
        }
        else
        {
            _usual[(source, name)] = state;
        }
    }

    /// <summary>Reads the schema from a connection of the relay.</summary>
    public async Task LearnAsync(IOutboxSource source, string name, DbConnection connection, CancellationToken stop)
    {
        if (source.DialectOf(connection) == SqlDialect.Postgres)
        {
            var sql = new Sql(connection, transaction: null, stop);
            var path = await sql.ReadTextAsync($"select {PathColumn}").ConfigureAwait(false);
            _places[(source, name)] = new Place(path, await sql.ReadTextAsync(SchemaSql).ConfigureAwait(false));
            if (!string.Equals(UsualOf(source, name)?.Path, path, StringComparison.Ordinal))
            {
                SetUsual(source, name, state: null);
            }
        }
    }

    /// <summary>Forgets all other databases, such as those of removed tenants.</summary>
    public void Keep(IEnumerable<(IOutboxSource Source, string Name)> databases)
    {
        foreach (var gone in _places.Keys.Except(databases).ToList())
        {
            _places.TryRemove(gone, out _);
            _usual.TryRemove(gone, out _);
        }
    }

    /// <summary>Returns the schema that a transaction must name; null if it has the search path of the relay.</summary>
    public async Task<string?> FindAsync(
        IOutboxSource source, string name, Sql own, PostgresState state, CancellationToken stop)
    {
        if (!_places.ContainsKey((source, name)))
        {
            // The pool may have no second connection, so one is opened only if the application has changed the path.
            if (await own.ReadNumberAsync(IsChangedSql).ConfigureAwait(false) == 0)
            {
                return null;
            }

            await Detached.RunAsync(() => source.UseAsync(name, other => LearnAsync(source, name, other, stop), stop))
                .ConfigureAwait(false);
        }

        var place = _places.GetValueOrDefault((source, name));
        return string.Equals(state.Path, place?.Path, StringComparison.Ordinal) ? null
            : place?.Schema ?? throw new InvalidOperationException(
                $"Without a tenant, the connections of {name} have no schema, so the outbox could not send this "
                + "message. Give these connections a search path with an existing schema, such as public.");
    }

    private sealed record Place(string? Path, string? Schema);
}
