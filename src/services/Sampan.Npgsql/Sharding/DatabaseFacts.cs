using System.Globalization;
using Npgsql;

namespace Sampan.Sharding;

/// <summary>What the pools need to know about a database and its server.</summary>
/// <param name="Types">Changes when a type is created or dropped, or gets another OID; empty without types.</param>
/// <param name="ConnectionsMax">The server's <c>max_connections</c>.</param>
/// <param name="Connections">The connections of all clients to the server.</param>
internal readonly record struct DatabaseFacts(string Types, int ConnectionsMax, int Connections)
{
    /// <summary>
    /// The end of a query for the types that are not built in. Npgsql does not load the row types of tables by default,
    /// and temporary tables would change the result often.
    /// </summary>
    public const string CustomTypes =
        """
        FROM pg_catalog.pg_type t WHERE t.oid >= 16384 AND t.typelem = 0
          AND (t.typrelid = 0 OR (SELECT relkind = 'c' FROM pg_catalog.pg_class c WHERE c.oid = t.typrelid))
        """;

    // A hardened server can deny the view pg_stat_activity. These functions answer all roles.
    private const string Query =
        $"""
        SELECT pg_catalog.current_setting('max_connections') || ' ' || coalesce(sum(t.oid::int8)::text, '') || ' '
            || (SELECT count(*) FROM pg_catalog.pg_stat_get_backend_idset() id
                WHERE pg_catalog.pg_stat_get_backend_userid(id) <> 0 AND pg_catalog.pg_stat_get_backend_dbid(id) <> 0)
        {CustomTypes}
        """;

    /// <summary>Asks the server. Without <paramref name="isAsync"/>, the result is complete at once.</summary>
    public static async ValueTask<DatabaseFacts> ReadAsync(
        NpgsqlConnection connection, bool isAsync, CancellationToken cancellation)
    {
        using var command = new NpgsqlCommand(Query, connection);
        var row = isAsync ? await command.ExecuteScalarAsync(cancellation).ConfigureAwait(false) : Execute();
        var parts = $"{row}".Split(' ');
        return new DatabaseFacts(parts[1], Number(parts[0]), Number(parts[2]));

        static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

        object? Execute() => command.ExecuteScalar();
    }
}
