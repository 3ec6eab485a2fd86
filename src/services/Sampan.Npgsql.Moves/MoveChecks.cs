using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>The conditions of a move. Each query returns what violates its condition.</summary>
internal sealed class MoveChecks(DatabaseServer source, DatabaseServer target, ShardDatabase database, ShardsRun run)
{
    /// <summary>The condition for the relations <c>c</c> of the program: not temporary, and of no extension.</summary>
    public const string IsOwn =
        """
        c.oid >= 16384 AND c.relpersistence <> 't' AND c.relnamespace <> 'information_schema'::regnamespace
        AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
        """;

    private const int OnlineVersionMin = 15, NamesMax = 5;
    private const string Tables = $"SELECT c.oid::regclass::text FROM pg_class c WHERE c.relkind = 'r' AND {IsOwn}";
    private const string IsSuperuser = "current_setting('is_superuser') = 'on'";

    private const string IsKey =
        """
        indrelid = c.oid AND indisvalid AND indimmediate
        AND CASE c.relreplident WHEN 'n' THEN false WHEN 'i' THEN indisreplident ELSE indisprimary END
        """;

    private const string Roles =
        """
        SELECT DISTINCT pg_get_userbyid(refobjid)::text FROM pg_shdepend, pg_database d
        WHERE d.datname = current_database() AND refclassid = 'pg_authid'::regclass
          AND (dbid = d.oid OR (classid = 'pg_database'::regclass AND objid = d.oid))
        UNION SELECT pg_get_userbyid(setrole)::text FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase
        WHERE d.datname = current_database() AND setrole <> 0
        UNION SELECT pg_get_userbyid(datdba)::text FROM pg_database WHERE datname = current_database()
        """;

    // Managed servers let a role of their own, or an extension with a list of allowed names, create these.
    private const string SuperuserExtensions =
        $"""
        SELECT e.name::text FROM pg_available_extensions e
        JOIN pg_available_extension_versions v ON v.name = e.name AND v.version = e.default_version
        WHERE v.superuser AND NOT v.trusted AND NOT {IsSuperuser}
          AND NOT EXISTS (SELECT FROM pg_roles
            WHERE rolname ~ 'superuser$|^azure_pg_admin$' AND pg_has_role(oid, 'USAGE'))
          AND NOT EXISTS (SELECT FROM pg_settings WHERE name ~ '^(extwlist|supautils)[.]')
        """;

    private static readonly (string Query, string Problem)[] _all =
    [
        ("SELECT gid FROM pg_prepared_xacts WHERE database = current_database()",
            "prepared transactions, so it cannot be renamed; commit them or roll them back"),
        ($"""
        SELECT slot_name::text FROM pg_replication_slots WHERE database = current_database()
          AND slot_name NOT LIKE '{LogicalReplication.Prefix}%' AND slot_name NOT LIKE 'pg\_%\_sync\_%'
        UNION ALL SELECT subname::text FROM pg_subscription JOIN pg_database d ON d.oid = subdbid
        WHERE d.datname = current_database()
        """,
            "replication slots or subscriptions, which do not move; drop them, and create them again afterwards"),
        ($"{Tables} AND (row_security_active(c.oid) OR NOT has_table_privilege(c.oid, 'SELECT'))",
            "tables that this role cannot read completely; use --connection to name a role with SELECT and BYPASSRLS"),
        ($"SELECT usename || ' at ' || srvname FROM pg_user_mappings WHERE umoptions IS NULL AND NOT {IsSuperuser}",
            "user mappings whose options this role cannot read; name a superuser with --connection"),
        ($"""
        SELECT pid::text FROM pg_stat_activity JOIN pg_roles r ON r.oid = usesysid
        WHERE datname = current_database() AND rolsuper AND NOT {IsSuperuser}
        """,
            "sessions of superusers, which this role cannot end; end these processes"),
    ];

    private static readonly (string Query, string Problem)[] _online =
    [
        // With REPLICA IDENTITY FULL alone, the target can change another row that compares as equal.
        ($"{Tables} AND NOT EXISTS (SELECT FROM pg_index WHERE {IsKey})",
            "tables without a primary key, or with one that is DEFERRABLE or not their replica identity, whose updates "
            + "cannot be replicated; add one, or move it without --online"),
        ($"""
        {Tables} AND EXISTS (SELECT FROM pg_index, pg_attribute WHERE {IsKey} AND attrelid = c.oid
          AND attgenerated <> '' AND NOT attisdropped AND (c.relreplident = 'f' OR attnum = ANY (indkey)))
        """,
            "generated columns in a replica identity, with which updates would fail; move it without --online"),
        ("SELECT evtname::text FROM pg_event_trigger WHERE evtenabled <> 'D'",
            "event triggers, which would fire for the statements of the move; disable them until it has ended"),
        ($"{Tables} AND c.relpersistence = 'u'", "unlogged tables, which are not replicated; move it without --online"),
        ("SELECT oid::text FROM pg_largeobject_metadata LIMIT 6",
            "large objects, which are not replicated; move it without --online"),
        ("SELECT tgname::text FROM pg_trigger WHERE tgenabled IN ('A', 'R')",
            "triggers that would fire again for replicated rows; move it without --online"),
        ("""
        SELECT t::regclass::text FROM pg_extension, unnest(extconfig, extcondition) c(t, condition), pg_class r
        WHERE r.oid = t AND r.relkind = 'r' AND query_to_xml(
          format('SELECT 1 FROM (SELECT FROM %s %s) s LIMIT 1', t::regclass, condition), false, true, '')::text <> ''
        """,
            "rows in tables of extensions, which are not replicated; move it without --online"),
    ];

    private readonly List<string> _problems = [];

    /// <summary>Checks all conditions, and changes nothing.</summary>
    /// <exception cref="ShardsException">The message has all that are violated.</exception>
    public async Task RunAsync(bool isOnline)
    {
        await CheckRightsAsync().ConfigureAwait(false);
        await CheckVersionsAsync().ConfigureAwait(false);
        if (isOnline)
        {
            await CheckReplicationAsync().ConfigureAwait(false);
        }

        var session = await source.OpenAsync(database.Name).ConfigureAwait(false);
        await using (session.ConfigureAwait(false))
        {
            await CheckContentAsync(session, isOnline ? [.. _all, .. _online] : _all).ConfigureAwait(false);
            await CheckMissingAsync(session, Roles, "SELECT rolname::text FROM pg_roles", "roles", "create")
                .ConfigureAwait(false);
            await CheckMissingAsync(
                session,
                "SELECT extname::text FROM pg_extension",
                "SELECT name::text FROM pg_available_extensions",
                "extensions",
                "install").ConfigureAwait(false);
            await CheckExtensionRightsAsync(session).ConfigureAwait(false);
            if (isOnline)
            {
                await CheckSlotsAsync(session).ConfigureAwait(false);
            }
        }

        ThrowProblems();
        await CheckToolsAsync().ConfigureAwait(false);
        await Standbys.WaitAsync(source, closed: null, run).ConfigureAwait(false);
    }

    /// <summary>Checks the closed database again, because programs can have added what is not replicated.</summary>
    public async Task RepeatAsync(DbSession session)
    {
        await CheckContentAsync(session, _online).ConfigureAwait(false);
        ThrowProblems();
    }

    private static string Some(List<string> names) =>
        string.Join(", ", names.Order(StringComparer.Ordinal).Take(NamesMax)) + (names.Count > NamesMax ? ", ..." : "");

    private void ThrowProblems()
    {
        if (_problems.Count > 0)
        {
            throw new ShardsException(string.Join("\n  ", _problems));
        }
    }

    private async Task CheckRightsAsync()
    {
        foreach (var server in new[] { source, target })
        {
            await RequireAsync(
                server,
                "pg_has_role('pg_signal_backend', 'USAGE') "
                + "AND (SELECT rolsuper OR rolcreatedb FROM pg_roles WHERE rolname = current_user)",
                $"the role {server.Session.Connection.UserName} needs CREATEDB and pg_signal_backend; grant them, or "
                + "name another role with --connection").ConfigureAwait(false);
        }

        await RequireAsync(
            source,
            $"(SELECT pg_has_role(datdba, 'USAGE') FROM pg_database WHERE datname = {DbSession.Text(database.Name)})",
            $"the role {source.Session.Connection.UserName} does not own {database.Name}; name its owner with "
            + "--connection").ConfigureAwait(false);
    }

    private async Task CheckVersionsAsync()
    {
        // A dump can be read by servers of its own version and of later ones.
        var version = await PostgresTools.ReadVersionAsync("pg_dump", run.Cancellation).ConfigureAwait(false);
        if (target.Version < source.Version)
        {
            _problems.Add(
                $"Server {target.Name} has PostgreSQL {target.Version}, and {source.Name} has {source.Version}; a "
                + "shard cannot move to an older version.");
        }
        else if (version < source.Version || (version >= 17 && target.Version < 17))
        {
            _problems.Add(
                $"pg_dump has version {version}; put the client programs of PostgreSQL {target.Version} first in the "
                + "PATH.");
        }
    }

    private async Task CheckReplicationAsync()
    {
        if (source.Version < OnlineVersionMin)
        {
            _problems.Add(
                $"Server {source.Name} has PostgreSQL {source.Version}; --online needs {OnlineVersionMin} or later.");
        }

        await RequireAsync(
            source,
            "current_setting('wal_level') = 'logical'",
            "--online needs wal_level = logical; set it, and restart")
            .ConfigureAwait(false);
        await RequireAsync(
            source,
            "(SELECT rolsuper OR rolreplication FROM pg_roles WHERE rolname = current_user) OR EXISTS "
            + "(SELECT FROM pg_roles WHERE rolname = 'rds_replication' AND pg_has_role(oid, 'USAGE'))",
            $"--online needs the attribute REPLICATION for the role {source.Session.Connection.UserName}")
            .ConfigureAwait(false);
        await RequireAsync(
            target,
            $"{IsSuperuser} OR EXISTS (SELECT FROM pg_roles "
            + "WHERE rolname IN ('pg_create_subscription', 'rds_superuser') AND pg_has_role(oid, 'USAGE'))",
            "--online needs a superuser, or since PostgreSQL 16 the role pg_create_subscription").ConfigureAwait(false);
        await RequireAsync(
            target,
            "current_setting('max_logical_replication_workers')::int >= 2",
            "--online needs max_logical_replication_workers = 2 or more").ConfigureAwait(false);
        await RequireAsync(
            target,
            target.Version > OnlineVersionMin
                ? "true"
                : "(SELECT setting::int <= 200 FROM pg_settings WHERE name = 'wal_retrieve_retry_interval')",
            "--online needs wal_retrieve_retry_interval = 200ms or less, or the shard stays closed for that time; set "
            + "it, and reload").ConfigureAwait(false);
    }

    // The subscription needs a slot and a sender, and so does each table that is being copied.
    private async Task CheckSlotsAsync(DbSession session)
    {
        var tables = await session.GetAsync($"SELECT count(*)::text FROM ({Tables}) t").ConfigureAwait(false);
        var needed = await target.Session.GetAsync(
            $"""
            SELECT (1 + greatest(1, least({tables}, current_setting('max_sync_workers_per_subscription')::int,
                current_setting('max_logical_replication_workers')::int - 1)))::text
            """).ConfigureAwait(false);
        await RequireAsync(
            source,
            $"current_setting('max_replication_slots')::int - (SELECT count(*) FROM pg_replication_slots) >= {needed}",
            $"--online needs {needed} free replication slots; raise max_replication_slots").ConfigureAwait(false);
        await RequireAsync(
            source,
            $"current_setting('max_wal_senders')::int - (SELECT count(*) FROM pg_stat_replication) >= {needed}",
            $"--online needs {needed} free WAL senders; raise max_wal_senders").ConfigureAwait(false);
    }

    private async Task CheckExtensionRightsAsync(DbSession session)
    {
        // A dump leaves out the extensions that initdb has created.
        var used = await session.ListAsync("SELECT extname::text FROM pg_extension WHERE oid >= 16384")
            .ConfigureAwait(false);
        var refused = await target.Session.ListAsync(SuperuserExtensions).ConfigureAwait(false);
        if (used.Intersect(refused, StringComparer.Ordinal).ToList() is [_, ..] found)
        {
            _problems.Add(
                $"Server {target.Name}: only a superuser can create extensions of {database.Name} ({Some(found)}); "
                + "name one with --connection, or drop them until the move has ended.");
        }
    }

    // PostgreSQL's programs find certificates in another way than Npgsql, and would fail with the shard closed.
    private async Task CheckToolsAsync()
    {
        foreach (var server in new[] { source, target })
        {
            try
            {
                await PostgresTools.RunScriptAsync(
                    server, server.Session.Connection.Database, script: string.Empty, run.Cancellation)
                    .ConfigureAwait(false);
            }
            catch (ShardsException exception)
            {
                throw new ShardsException(
                    $"PostgreSQL's client programs cannot connect to server {server.Name}. {exception.Message}");
            }
        }
    }

    private async Task RequireAsync(DatabaseServer server, string condition, string problem)
    {
        if (!await server.Session.HoldsAsync(condition).ConfigureAwait(false))
        {
            _problems.Add($"Server {server.Name}: {problem}.");
        }
    }

    private async Task CheckContentAsync(DbSession session, (string Query, string Problem)[] conditions)
    {
        foreach (var (query, problem) in conditions)
        {
            if (await session.ListAsync(query).ConfigureAwait(false) is [_, ..] found)
            {
                var parts = problem.Split("; ");
                _problems.Add($"{database} has {parts[0]} ({Some(found)}); {parts[1]}.");
            }
        }
    }

    private async Task CheckMissingAsync(DbSession session, string needed, string present, string kind, string remedy)
    {
        List<string> missing =
        [
            .. (await session.ListAsync(needed).ConfigureAwait(false))
                .Except(await target.Session.ListAsync(present).ConfigureAwait(false), StringComparer.Ordinal),
        ];
        if (missing.Count > 0)
        {
            _problems.Add(
                $"Server {target.Name} lacks {kind} of {database.Name} ({Some(missing)}); {remedy} them there.");
        }
    }
}
