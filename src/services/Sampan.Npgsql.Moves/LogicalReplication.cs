using System.Security.Cryptography;
using System.Text;
using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>
/// The logical replication of an online move. Its publication, slot and subscription have the same name. The comment
/// of the publication identifies the run of the target and the schema that was copied.
/// </summary>
internal sealed class LogicalReplication(MapServers servers, ShardDatabase copy, ShardsRun run) : IAsyncDisposable
{
    /// <summary>The beginning of the name.</summary>
    public const string Prefix = "sampan_move_";

    /// <summary>
    /// The condition for the rows <c>s</c> of <c>pg_replication_slots</c> that moves have created. A subscription also
    /// creates a slot for each table that it copies. Those belong to a move unless the database has another subscriber.
    /// </summary>
    public const string IsOwnSlot =
        $"""
        (s.slot_name LIKE '{Prefix}%' OR (s.slot_name ~ {TableSlot} AND NOT EXISTS (SELECT FROM pg_replication_slots o
            WHERE o.datoid = s.datoid AND o.slot_name NOT LIKE '{Prefix}%' AND o.slot_name !~ {TableSlot})))
        """;

    private const string TableSlot = "'^pg_[0-9]+_sync_[0-9]+_[0-9]+$'";
    private const int RoundsMax = 10;

    private static readonly TimeSpan _shortRound = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan _reportInterval = TimeSpan.FromSeconds(10);

    private readonly string _name = Prefix + copy.Move;
    private DbSession? _session;

    private DatabaseServer Target => servers[copy.Server];

    private string Subscription => $"FROM pg_subscription WHERE subname = '{_name}'";

    private string Worker => $"EXISTS (SELECT FROM pg_stat_subscription WHERE subname = '{_name}' AND pid IS NOT NULL)";

    private string Slot => $"FROM pg_replication_slots WHERE slot_name = '{_name}'";

    private string Comment =>
        $"SELECT obj_description(oid, 'pg_publication') FROM pg_publication WHERE pubname = '{_name}'";

    /// <summary>
    /// Drops the slots and publications that moves have left in a database. Slots keep the server's log.
    /// </summary>
    public static async Task RemoveSourceAsync(DatabaseServer server, ShardDatabase database, ShardsRun run)
    {
        var slots = $"FROM pg_replication_slots s WHERE database = {DbSession.Text(database.Name)} AND {IsOwnSlot}";
        while (await server.Session.HoldsAsync($"EXISTS (SELECT {slots} AND active)").ConfigureAwait(false))
        {
            await server.Session.RunAsync($"SELECT pg_terminate_backend(active_pid) {slots} AND active")
                .ConfigureAwait(false);
            await run.PauseAsync().ConfigureAwait(false);
        }

        await server.Session.RunAsync($"SELECT pg_drop_replication_slot(slot_name) {slots}").ConfigureAwait(false);
        if (database.State == DatabaseState.Open)
        {
            var session = await server.OpenAsync(database.Name).ConfigureAwait(false);
            await using var closing = session.ConfigureAwait(false);
            await session.RunAsync(string.Join(';', await session.ListAsync(
                $"SELECT format('DROP PUBLICATION %I', pubname) FROM pg_publication WHERE pubname LIKE '{Prefix}%'")
                .ConfigureAwait(false))).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Whether an interrupted move can continue. After a failover, the target can lack changes that it has confirmed,
    /// so the same run of it is required.
    /// </summary>
    public async Task<bool> CanContinueAsync(ShardDatabase source)
    {
        if (!await Target.Session.HoldsAsync($"EXISTS (SELECT {Subscription} AND subslotname IS NOT NULL)")
            .ConfigureAwait(false)
            || !await servers[source.Server].Session.HoldsAsync($"EXISTS (SELECT {Slot})").ConfigureAwait(false))
        {
            return false;
        }

        var session = await servers[source.Server].OpenAsync(source.Name).ConfigureAwait(false);
        await using var closing = session.ConfigureAwait(false);
        return (await session.GetAsync(Comment).ConfigureAwait(false))
            .StartsWith(await ReadRunAsync().ConfigureAwait(false), StringComparison.Ordinal);
    }

    /// <summary>Copies the schema, and starts the replication.</summary>
    public async Task StartAsync(ShardDatabase source)
    {
        var session = await servers[source.Server].OpenAsync(source.Name).ConfigureAwait(false);
        await using var closing = session.ConfigureAwait(false);

        // Before the dump, so that each later change of the schema is found.
        var comment = await ReadCommentAsync(source, session).ConfigureAwait(false);
        await PostgresTools.CopyAsync(servers, source, copy, hasRows: false, run.Cancellation).ConfigureAwait(false);
        await run.ReachedAsync(MoveStep.SchemaCopied).ConfigureAwait(false);

        if (await session.ListAsync(
            "SELECT pid::text FROM pg_stat_activity WHERE backend_xid IS NOT NULL AND xact_start < now() - '5 "
            + "s'::interval")
            .ConfigureAwait(false) is [_, ..] old)
        {
            await run.SayAsync(
                $"          waits for the transactions of processes {string.Join(", ", old)} on {source.Server}")
                .ConfigureAwait(false);
        }

        // FOR ALL TABLES needs a superuser, and would make updates of a new table without a primary key fail.
        var tables = await session.ListAsync(
            $"SELECT 'ONLY ' || c.oid::regclass FROM pg_class c WHERE c.relkind = 'r' AND {MoveChecks.IsOwn}")
            .ConfigureAwait(false);
        await session.RunAsync(
            $"CREATE PUBLICATION {_name} {(tables.Count > 0 ? "FOR TABLE" : "")} {string.Join(", ", tables)}; "
            + $"COMMENT ON PUBLICATION {_name} IS {DbSession.Text(comment)}").ConfigureAwait(false);

        // A new slot waits for all transactions of its server. CREATE SUBSCRIPTION would wait for it in a transaction
        // of the target, so two moves in opposite directions would wait for each other for ever.
        await session.RunAsync($"SELECT pg_create_logical_replication_slot('{_name}', 'pgoutput')")
            .ConfigureAwait(false);
        await run.ReachedAsync(MoveStep.Published).ConfigureAwait(false);

        // Since PostgreSQL 16, workers otherwise act as the owner of each table, to which forced policies apply.
        var owner = Target.Version >= 16 ? ", run_as_owner = true" : string.Empty;
        try
        {
            await RunSecretAsync(
                $"CREATE SUBSCRIPTION {_name} CONNECTION {ConnectionOf(source)} PUBLICATION {_name} "
                + $"WITH (create_slot = false, disable_on_error = true{owner})").ConfigureAwait(false);
        }
        catch (ShardsException exception)
        {
            throw new ShardsException(
                $"{exception.Message} If {copy.Server} needs another address or other certificate files than this "
                + $"computer to reach {source.Server}, name them with --subscription.");
        }

        await run.ReachedAsync(MoveStep.Subscribed).ConfigureAwait(false);
    }

    /// <summary>Lets the subscription continue with the present name of the source.</summary>
    public async Task ResumeAsync(ShardDatabase source)
    {
        // The subscription then confirms each change at once, and not after the next write of the log.
        var commit = source.State == DatabaseState.Out ? "local" : "off";
        await PauseAsync().ConfigureAwait(false);
        await RunSecretAsync($"ALTER SUBSCRIPTION {_name} CONNECTION {ConnectionOf(source)}").ConfigureAwait(false);
        await RunAsync(
            $"ALTER SUBSCRIPTION {_name} SET (synchronous_commit = {commit}); ALTER SUBSCRIPTION {_name} ENABLE")
            .ConfigureAwait(false);
    }

    /// <summary>Disables the subscription, if there is one, and waits for the end of its workers.</summary>
    public async Task PauseAsync()
    {
        if (await Target.Session.HoldsAsync($"EXISTS (SELECT {Subscription} AND subenabled)").ConfigureAwait(false))
        {
            await RunAsync($"ALTER SUBSCRIPTION {_name} DISABLE").ConfigureAwait(false);
        }

        // PostgreSQL 15 lets an idle worker notice it only after a second.
        while (await Target.Session.HoldsAsync(Worker).ConfigureAwait(false))
        {
            await Target.Session.RunAsync(
                $"SELECT pg_terminate_backend(pid) FROM pg_stat_subscription WHERE subname = '{_name}'")
                .ConfigureAwait(false);
            await run.PauseAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Waits until all tables are copied. Then computes what is not replicated: statistics and views.
    /// </summary>
    public async Task WaitForTablesAsync(ShardDatabase source)
    {
        var session = await OpenAsync().ConfigureAwait(false);
        var (reportedAt, workingAt) = (run.Time.GetTimestamp(), run.Time.GetTimestamp());
        const string Copying = "FROM pg_subscription_rel WHERE srsubstate <> 'r'";
        while (await session.GetAsync($"SELECT count(*)::text {Copying}").ConfigureAwait(false) is not "0" and var left)
        {
            workingAt = await IsWorkingAsync(source).ConfigureAwait(false) ? run.Time.GetTimestamp() : workingAt;
            await CheckAsync(source, workingAt).ConfigureAwait(false);
            if (run.Time.GetElapsedTime(reportedAt) >= _reportInterval)
            {
                reportedAt = run.Time.GetTimestamp();
                var size = await session.GetAsync("SELECT pg_size_pretty(pg_database_size(current_database()))")
                    .ConfigureAwait(false);
                await run.SayAsync($"          {size} copied; tables left: {left}").ConfigureAwait(false);
            }

            await run.PauseAsync(50).ConfigureAwait(false);
        }

        // In the copy, a view has a higher OID than those that it reads.
        var original = await servers[source.Server].OpenAsync(source.Name).ConfigureAwait(false);
        await using var closing = original.ConfigureAwait(false);
        const string Views = "SELECT oid::regclass::text FROM pg_class WHERE relkind = 'm'";
        var filled = await original.ListAsync($"{Views} AND relispopulated").ConfigureAwait(false);
        var views = (await session.ListAsync($"{Views} ORDER BY pg_class.oid").ConfigureAwait(false))
            .Intersect(filled, StringComparer.Ordinal);
        await session.RunAsync("ANALYZE").ConfigureAwait(false);
        await session.RunAsync(string.Concat(views.Select(view => $"REFRESH MATERIALIZED VIEW {view};")))
            .ConfigureAwait(false);
    }

    /// <summary>Waits until the copy is so near to the source that the rest takes little time.</summary>
    public async Task CatchUpAsync(ShardDatabase source)
    {
        var time = TimeSpan.MaxValue;
        for (var round = 0; round < RoundsMax && time > _shortRound; round++)
        {
            var begin = run.Time.GetTimestamp();
            await WaitForLogAsync(source).ConfigureAwait(false);
            time = run.Time.GetElapsedTime(begin);
        }

        if (time > servers.Map.MoveTimeout)
        {
            throw new ShardsException(
                $"{copy} stays {time.TotalSeconds:F0} s behind, which is more than requests wait. Move the shard when "
                + "it has fewer writes.");
        }
    }

    /// <summary>Gives the copy the last changes and the sequences of the closed source.</summary>
    public async Task CompleteAsync(ShardDatabase source)
    {
        var server = servers[source.Server];
        var session = await server.OpenAsync(source.Name).ConfigureAwait(false);
        await using var closing = session.ConfigureAwait(false);
        var copied = await session.GetAsync(Comment).ConfigureAwait(false);
        if (!copied.Equals(await ReadCommentAsync(source, session).ConfigureAwait(false), StringComparison.Ordinal))
        {
            throw new ShardsException(
                $"The schema of {source.OpenName} has changed during the copy. Move it again after the migration.");
        }

        await new MoveChecks(server, Target, source, run).RepeatAsync(session).ConfigureAwait(false);
        await WaitForLogAsync(source).ConfigureAwait(false);
        var reads = await session.ListAsync(
            """
            SELECT format('SELECT format(%L, %L, last_value, is_called) FROM %s',
                'SELECT pg_catalog.setval(%L, %s, %L)', oid::regclass, oid::regclass)
            FROM pg_class WHERE relkind = 'S' AND relpersistence <> 't'
            """).ConfigureAwait(false);
        await RunAsync(string.Join(';', await session.ListAsync(string.Join(';', reads)).ConfigureAwait(false)))
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Drops the subscription, if there is one. It needs no connection to the source, whose slot stays.
    /// </summary>
    public async Task DropAsync()
    {
        if (await Target.Session.HoldsAsync($"EXISTS (SELECT {Subscription})").ConfigureAwait(false))
        {
            await RunAsync($"ALTER SUBSCRIPTION {_name} DISABLE; ALTER SUBSCRIPTION {_name} SET (slot_name = NONE)")
                .ConfigureAwait(false);
            await RunAsync($"DROP SUBSCRIPTION {_name}").ConfigureAwait(false);
        }

        await DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Ends the session in the copy.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_session is { } session)
        {
            _session = null;
            await session.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task WaitForLogAsync(ShardDatabase source)
    {
        var session = servers[source.Server].Session;
        var end = await session.GetAsync("SELECT pg_current_wal_flush_lsn()::text").ConfigureAwait(false);
        var (confirmed, changedAt) = (string.Empty, run.Time.GetTimestamp());
        while (!await session.HoldsAsync($"EXISTS (SELECT {Slot} AND confirmed_flush_lsn >= '{end}')")
            .ConfigureAwait(false))
        {
            // A large transaction takes long without progress. Only a closed shard cannot wait for it.
            var now = await session.GetAsync($"SELECT confirmed_flush_lsn::text {Slot}").ConfigureAwait(false);
            if (!string.Equals(now, confirmed, StringComparison.Ordinal)
                || (source.State == DatabaseState.Open && await IsWorkingAsync(source).ConfigureAwait(false)))
            {
                (confirmed, changedAt) = (now, run.Time.GetTimestamp());
            }

            await CheckAsync(source, changedAt).ConfigureAwait(false);
            await run.PauseAsync().ConfigureAwait(false);
        }
    }

    // The existence of a worker is not enough: the target starts one again and again while it cannot reach the source.
    private async Task<bool> IsWorkingAsync(ShardDatabase source) =>
        await servers[source.Server].Session.HoldsAsync($"EXISTS (SELECT {Slot} AND active)").ConfigureAwait(false)
        && await Target.Session.HoldsAsync(Worker).ConfigureAwait(false);

    private async Task CheckAsync(ShardDatabase source, long progressAt)
    {
        if (!await Target.Session.HoldsAsync($"EXISTS (SELECT {Subscription} AND subenabled)").ConfigureAwait(false))
        {
            throw new ShardsException(
                $"The subscription of {copy} has failed; the log of server {copy.Server} has the reason. Common causes "
                + "are a change of the schema, rows that violate a NOT VALID constraint, and a constraint whose "
                + "function depends on search_path." + await ExplainTimeoutAsync(source).ConfigureAwait(false));
        }

        if (run.Time.GetElapsedTime(progressAt) >= run.StallTimeout)
        {
            throw new ShardsException(
                $"The subscription of {copy} makes no progress; see the log of server {copy.Server}. Common causes are "
                + $"that {copy.Server} cannot reach {source.Server}, and a low max_logical_replication_workers.");
        }
    }

    // Older minor releases of PostgreSQL ignore the options of a subscription's connection, which disable this timeout.
    private async Task<string> ExplainTimeoutAsync(ShardDatabase source)
    {
        var session = await servers[source.Server].OpenAsync(source.Name).ConfigureAwait(false);
        await using var closing = session.ConfigureAwait(false);
        var timeout = await session.GetAsync("SELECT reset_val FROM pg_settings WHERE name = 'statement_timeout'")
            .ConfigureAwait(false);
        return timeout is "0"
            ? string.Empty
            : $" {source.OpenName} also has a statement_timeout of {timeout} ms, which ends the copy of a large table "
                + $"if {copy.Server} has an older minor release of PostgreSQL. Update {copy.Server}, or run on "
                + $"{source.Server}: ALTER ROLE {DbSession.Name(session.Connection.UserName ?? string.Empty)} "
                + $"IN DATABASE {DbSession.Name(source.OpenName)} SET statement_timeout = 0.";
    }

    private async Task<string> ReadRunAsync() =>
        await Target.Session.GetAsync("SELECT extract(epoch FROM pg_postmaster_start_time()) || ' '")
            .ConfigureAwait(false);

    // A table that is dropped and created again, or rewritten with the same types, has the same dump and other rows.
    private async Task<string> ReadCommentAsync(ShardDatabase source, DbSession session)
    {
        var columns = await session.GetAsync(
            $"""
            SELECT coalesce(string_agg(concat_ws(' ', attrelid, attnum, a.xmin), ',' ORDER BY attrelid, attnum), '')
            FROM pg_attribute a JOIN pg_class c ON c.oid = attrelid WHERE c.relkind = 'r' AND {MoveChecks.IsOwn}
            """).ConfigureAwait(false);
        var schema = await PostgresTools.ReadSchemaAsync(servers[source.Server], source.Name, run.Cancellation)
            .ConfigureAwait(false);
        return await ReadRunAsync().ConfigureAwait(false)
            + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(columns + schema)));
    }

    private string ConnectionOf(ShardDatabase source)
    {
        var server = servers[source.Server];
        var login = server.Password is { } password ? ServerAddress.Pair("password", password) : string.Empty;
        var address = server.Address.ForLibpq(
            server.Session.Connection, source.Name, run.Subscription, hasSystem: Target.Version >= 16);
        return DbSession.Text($"{address} {login}");
    }

    private async Task<DbSession> OpenAsync() => _session ??= await Target.OpenAsync(copy.Name).ConfigureAwait(false);

    private async Task RunAsync(string sql) =>
        await (await OpenAsync().ConfigureAwait(false)).RunAsync(sql).ConfigureAwait(false);

    private async Task RunSecretAsync(string sql) =>
        await (await OpenAsync().ConfigureAwait(false)).RunSecretAsync(sql).ConfigureAwait(false);
}
