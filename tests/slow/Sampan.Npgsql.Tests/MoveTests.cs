using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Sampan.Npgsql.Moves;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Sharding.Administration;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Tests moves and aborts with real servers.</summary>
[Collection(Site.Name)]
public sealed class MoveTests(Site site)
{
    private const string Insert = "INSERT INTO payment (amount) VALUES (1) RETURNING id";
    private const string Count = "SELECT count(*) FROM payment";

    private const string Rich =
        """
        CREATE EXTENSION citext;
        CREATE SCHEMA "Odd name";
        CREATE TYPE mood AS ENUM ('good', 'bad');
        CREATE TABLE "Odd name"."It's" (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name citext, mood mood,
            kind varchar(5) CHECK (kind IN ('x', 'y')), twice bigint GENERATED ALWAYS AS (id * 2) STORED);
        CREATE TABLE part (id int PRIMARY KEY) PARTITION BY RANGE (id);
        CREATE TABLE part_1 PARTITION OF part FOR VALUES FROM (0) TO (10);
        CREATE TABLE guarded (text text PRIMARY KEY);
        ALTER TABLE guarded REPLICA IDENTITY FULL, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
        CREATE SEQUENCE unused START 7;
        INSERT INTO "Odd name"."It's" (name, mood, kind) VALUES ('Zoë', 'good', 'x');
        INSERT INTO part VALUES (1), (2);
        INSERT INTO guarded VALUES ('a');
        CREATE MATERIALIZED VIEW total AS SELECT sum(id) FROM part;
        CREATE PUBLICATION own FOR TABLE part;
        """;

    [PostgresTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_program_writes_at_each_step_and_waits_while_the_shard_is_closed(bool isOnline)
    {
        var map = await site.CreateMapAsync();
        using var program = map.BuildProgram();
        var shop = program.Services.GetRequiredService<ShardedDataSource>();
        var writes = new List<Task<string?>> { shop.SqlAsync("ann", Insert) };
        await writes[0];
        await map.MoveAsync("b", isOnline, async step =>
        {
            writes.Add(shop.SqlAsync("ann", Insert));
            await (step is >= MoveStep.Closed and < MoveStep.Opened ? Task.CompletedTask : Task.WhenAll(writes));
        });

        // The IDs show that the sequence has moved too.
        Assert.Equal(writes.Count, (await Task.WhenAll(writes)).Distinct().Count());
        Assert.Equal($"{writes.Count}", await site.B.SqlAsync(map.Database, Count));
        Assert.Equal(("b", "b"), (shop.ServerOf("ann"), await map.PlacesAsync()));
        await AssertAsync(map, onA: "000 000_out", onB: "000");
    }

    [PostgresTheory]
    [InlineData]
    [InlineData("--online")]
    public async Task The_copy_has_all_objects_settings_and_privileges(params string[] mode)
    {
        var map = await site.CreateMapAsync(Rich);
        var (role, database) = ($"{map.Name}_owner", map.Database);
        await site.B.SqlAsync("postgres", $"CREATE ROLE {role}");
        await site.A.SqlAsync(
            "postgres",
            $"""
            CREATE ROLE {role}; ALTER DATABASE {database} OWNER TO {role};
            ALTER DATABASE {database} CONNECTION LIMIT 70;
            REVOKE TEMP ON DATABASE {database} FROM PUBLIC; COMMENT ON DATABASE {database} IS 'Ann''s';
            ALTER DATABASE {database} SET search_path = "Odd name", public;
            ALTER ROLE {role} IN DATABASE {database} SET work_mem = '5MB';
            ALTER DATABASE {database} SET timezone = 'Asia/Tokyo'
            """);
        await site.A.SqlAsync(
            database,
            $"""
            ALTER TABLE guarded OWNER TO {role};
            CREATE MATERIALIZED VIEW public.day AS SELECT '2020-01-01 20:00Z'::timestamptz::date
            """);
        const string Summary =
            """
            SELECT concat_ws('|', (SELECT string_agg(t::text, '') FROM "It's" t), (SELECT * FROM total),
                (TABLE guarded), (TABLE day), (SELECT last_value || ' ' || is_called FROM unused),
                (SELECT string_agg(pubname, '') FROM pg_publication),
                datdba::regrole, datconnlimit, shobj_description(oid, 'pg_database'), datcollate, encoding,
                (SELECT string_agg(a::text, ' ' ORDER BY a::text) FROM unnest(datacl) a),
                (SELECT string_agg(setconfig::text, ' ' ORDER BY setrole)
                    FROM pg_db_role_setting WHERE setdatabase = d.oid))
            FROM pg_database d WHERE datname = current_database()
            """;
        var before = await site.A.SqlAsync(database, Summary);
        Assert.Contains(
            $"Shard 0 of {map.Name} is on b; it was closed for ",
            await map.SucceedAsync("move", ["0", "--to", "B", .. mode]));
        Assert.Equal(before, await site.B.SqlAsync(database, Summary));
        Assert.Equal("2", await site.B.SqlAsync(database, """INSERT INTO "It's" DEFAULT VALUES RETURNING id"""));
    }

    [PostgresTheory]
    [InlineData(false, nameof(MoveStep.Closed))]
    [InlineData(true, nameof(MoveStep.Subscribed))]
    [InlineData(true, nameof(MoveStep.Completed))]
    public async Task An_abort_opens_the_shard_where_it_was_and_leaves_nothing(bool isOnline, string last)
    {
        var map = await site.CreateMapAsync();
        await site.A.SqlAsync(map.Database, Insert);
        await map.InterruptAsync("b", isOnline, Enum.Parse<MoveStep>(last));
        Assert.Contains($"`sampan shards move {map.Name} 0 --to b`", await map.FailAsync("check"));
        Assert.Contains("is not finished", await map.FailAsync("move", "0", "--to", "a"));
        Assert.Contains("is open on a; its move is aborted.", await map.SucceedAsync("abort", "0"));
        Assert.Equal(
            "1 0", await site.A.SqlAsync(map.Database, $"SELECT ({Count}) || ' ' || count(*) FROM pg_publication"));
        await AssertAsync(map, onA: "000", onB: "");
    }

    [PostgresFact]
    public async Task The_cluster_knows_whether_a_move_runs_or_was_interrupted()
    {
        var map = await site.CreateMapAsync();
        await Assert.ThrowsAsync<EndOfStreamException>(() => map.MoveAsync("b", isOnline: false, async _ =>
        {
            Assert.NotEmpty(await map.ReadMovesAsync());
            await Poll.UntilContainsAsync("Its command, which test started, is running.", () => map.FailAsync("check"));

            // A command that has lost its lease gets another one.
            var running = await Poll.UntilAsync(map.ReadMovesAsync, keys => keys.Length == 2);
            await site.Cluster.RevokeLeaseAsync(running[1].Lease, default);
            await Poll.UntilAsync(map.ReadMovesAsync, keys => keys.Length == 2);
            throw new EndOfStreamException();
        }));

        await Poll.UntilContainsAsync("Its command, which test started, has stopped.", () => map.FailAsync("check"));
        await map.SucceedAsync("abort", "0");
        await AssertAsync(map, onA: "000", onB: "");
    }

    [PostgresFact]
    public async Task An_interrupted_online_move_continues_with_its_copy()
    {
        var map = await site.CreateMapAsync();
        await map.InterruptAsync("b", isOnline: true, MoveStep.Subscribed);
        await site.A.SqlAsync(map.Database, Insert);
        await map.InterruptAsync("b", isOnline: true, MoveStep.Closed);
        Assert.Contains("closed for a move to b", await map.SucceedAsync("list"));
        Assert.StartsWith("continue", await map.SucceedAsync("move", "0", "--to", "b"));
        Assert.Equal("1", await site.B.SqlAsync(map.Database, Count));
        await AssertAsync(map, onA: "000 000_out", onB: "000");
    }

    [PostgresTheory]
    [InlineData("CREATE TABLE later (id int)", "has changed during the copy")]
    [InlineData("ALTER TABLE payment ALTER amount TYPE int USING amount * 100", "has changed during the copy")]
    [InlineData("SELECT lo_create(0)", "large objects")]
    public async Task What_is_not_replicated_aborts_an_online_move(string change, string reason)
    {
        var map = await site.CreateMapAsync();
        var failure = await Assert.ThrowsAsync<ShardsException>(() => map.MoveAsync(
            "b", isOnline: true,
            step => step == MoveStep.CaughtUp ? site.A.SqlAsync(map.Database, change) : Task.CompletedTask));
        Assert.Contains(reason, failure.Message);
        Assert.EndsWith("is open on a; its move is aborted.", failure.Message);
        await AssertAsync(map, onA: "000", onB: "");
    }

    [PostgresFact]
    public async Task A_stopped_command_opens_the_shard_again()
    {
        var map = await site.CreateMapAsync();
        using var stop = new CancellationTokenSource();
        await Assert.ThrowsAsync<ShardsException>(() => map.MoveAsync(
            "b",
            isOnline: false,
            step => step == MoveStep.Closed ? stop.CancelAsync() : Task.CompletedTask,
            map.Run with { Cancellation = stop.Token }));
        await AssertAsync(map, onA: "000", onB: "");
    }

    [PostgresFact]
    public async Task A_transaction_that_outlasts_the_delay_fails_and_leaves_no_row()
    {
        var map = await site.CreateMapAsync();
        await using var connection = await site.A.OpenAsync(map.Database);
        await connection.SqlAsync($"BEGIN; {Insert}");
        await map.MoveAsync("b", isOnline: false);
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => connection.SqlAsync("COMMIT"));
        Assert.Equal("0", await site.B.SqlAsync(map.Database, Count));
    }

    [PostgresFact]
    public async Task A_second_command_for_the_shard_is_refused()
    {
        var map = await site.CreateMapAsync();
        await map.MoveAsync("b", isOnline: false, async _ => Assert.Contains(
            $"Another command is changing shard 0 of {map.Name}",
            (await Assert.ThrowsAsync<ShardsException>(() => map.MoveAsync(
                "b", isOnline: false, run: map.Run with { LockTimeout = TimeSpan.Zero }))).Message));
        await AssertAsync(map, onA: "000 000_out", onB: "000");
    }

    [PostgresFact]
    public async Task A_closed_shard_without_its_copy_stays_closed()
    {
        var map = await site.CreateMapAsync();
        await map.MoveAsync("b", isOnline: false);
        await site.B.SqlAsync("postgres", $"ALTER DATABASE {map.Database} RENAME TO moved_on_{map.Name}");
        Assert.Contains("its move is missing", await map.FailAsync("abort", "0"));
        Assert.Contains("Kept", await map.SucceedAsync("clean", "--older-than", "0s"));
        Assert.Equal("000 000_out", await map.DatabasesAsync(site.A));
    }

    [PostgresFact]
    public async Task A_standby_gets_the_renaming_before_the_shard_opens_elsewhere()
    {
        using var primary = Site.StartServer();
        using var standby = Site.StartServer(primary);
        var map = await site.CreateMapAsync(a: $"Host={standby.Host},{primary.Host};Username=postgres;Timeout=600");
        var run = map.Run;
        await using (var servers = await MapServers.ConnectAsync(run, await run.Document.ReadAsync(default)))
        {
            await Standbys.WaitAsync(servers["a"], closed: null, run);
        }

        using var program = map.BuildProgram();
        var shop = program.Services.GetRequiredService<ShardedDataSource>();
        await using var reader = await shop.OpenReadOnlyConnectionAsync("ann", default);
        Assert.Equal(standby.Port, reader.Port);
        Assert.Equal("1", await shop.SqlAsync("ann", Insert));

        await map.InterruptAsync("b", isOnline: true, MoveStep.Paused);
        await standby.SqlAsync("postgres", "SELECT pg_wal_replay_pause()");
        var failure = await Assert.ThrowsAsync<ShardsException>(
            () => map.MoveAsync("b", isOnline: true, run: run with { StandbyTimeout = TimeSpan.Zero }));
        Assert.Contains($"{standby.Host} (it is behind)", failure.Message);
        Assert.Equal(("000", "000_aborted"), (await map.DatabasesAsync(primary), await map.DatabasesAsync(site.B)));

        await standby.SqlAsync("postgres", "SELECT pg_wal_replay_resume()");
        await map.MoveAsync("b", isOnline: false);

        // The move does not wait until the standby also has the reserved name.
        Assert.EndsWith("000_out", await map.DatabasesAsync(standby));
        Assert.Equal("0", await standby.SqlAsync(
            "postgres", $"SELECT count(*) FROM pg_database WHERE datname = '{map.Database}' AND datallowconn"));
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => reader.SqlAsync("SELECT pg_sleep(600)"));
    }

    private async Task AssertAsync(TestMap map, string onA, string onB)
    {
        Assert.Equal((onA, onB), (await map.DatabasesAsync(site.A), await map.DatabasesAsync(site.B)));
        await map.SucceedAsync("check");
        Assert.DoesNotContain(await map.ReadMovesAsync(), key => key.Lease == 0);
    }
}
