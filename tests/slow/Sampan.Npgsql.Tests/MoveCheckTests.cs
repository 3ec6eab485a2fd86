using Sampan.Npgsql.Moves;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Tests that a move is refused before it changes anything.</summary>
[Collection(Site.Name)]
[Trait("Level", "Nightly"), Trait("Part", "services")]
public sealed class MoveCheckTests(Site site)
{
    [PostgresFact]
    public async Task An_online_move_names_all_that_it_cannot_replicate()
    {
        var map = await site.CreateMapAsync(
            """
            CREATE TABLE keyless (id int);
            ALTER TABLE keyless REPLICA IDENTITY FULL;
            CREATE TABLE derived (id int, twice int GENERATED ALWAYS AS (id * 2) STORED PRIMARY KEY);
            CREATE TABLE deferred (id int PRIMARY KEY DEFERRABLE);
            CREATE UNLOGGED TABLE cache (id int PRIMARY KEY);
            SELECT lo_create(4711);
            CREATE TRIGGER audit BEFORE UPDATE ON cache
                FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
            ALTER TABLE cache ENABLE ALWAYS TRIGGER audit;
            CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
            CREATE EVENT TRIGGER ddl ON ddl_command_end EXECUTE FUNCTION note();
            """);
        var output = await RefuseAsync(map, "--online");
        Assert.Contains($"{map.Database} on a", output);
        Assert.Contains("without a primary key", output);
        Assert.Contains("(public.deferred, public.keyless); add one", output);
        Assert.Contains("unlogged tables", output);
        Assert.Contains("(public.cache)", output);
        Assert.Contains("large objects, which are not replicated (4711)", output);
        Assert.Contains("triggers", output);
        Assert.Contains("(audit)", output);
        Assert.Contains("with which updates would fail (public.derived)", output);
        Assert.Contains("for the statements of the move (ddl)", output);

        await map.SucceedAsync("move", "0", "--to", "b");
        Assert.Equal("4711", await site.B.SqlAsync(map.Database, "SELECT oid FROM pg_largeobject_metadata"));
    }

    [PostgresTheory]
    [InlineData("BEGIN; PREPARE TRANSACTION 'pay'", "ROLLBACK PREPARED 'pay'", "cannot be renamed (pay)")]
    [InlineData(
        "SELECT 1 FROM pg_create_logical_replication_slot('cdc', 'pgoutput')",
        "SELECT pg_drop_replication_slot('cdc')",
        "which do not move (cdc)")]
    [InlineData(
        "CREATE ROLE clerk; GRANT SELECT ON payment TO clerk",
        "DROP OWNED BY clerk; DROP ROLE clerk",
        "(clerk); create them there")]
    [InlineData(
        "CREATE EXTENSION citext; UPDATE pg_extension SET extname = 'absent' WHERE extname = 'citext'",
        "DROP EXTENSION absent",
        "(absent); install them there")]
    public async Task A_condition_of_all_moves_is_named(string cause, string remedy, string message)
    {
        var map = await site.CreateMapAsync();
        await site.A.SqlAsync(map.Database, cause);
        try
        {
            Assert.Contains(message, await RefuseAsync(map));
        }
        finally
        {
            await site.A.SqlAsync(map.Database, remedy);
        }
    }

    [PostgresFact]
    public async Task Rows_in_a_table_of_an_extension_need_a_dump()
    {
        var map = await site.CreateMapAsync(
            """
            CREATE EXTENSION citext;
            CREATE TABLE job (id int PRIMARY KEY);
            INSERT INTO job VALUES (1);
            ALTER EXTENSION citext ADD TABLE job;
            UPDATE pg_extension SET extconfig = ARRAY['job'::regclass], extcondition = '{WHERE id > 0}'
            WHERE extname = 'citext';
            """);
        Assert.Contains("not replicated (public.job)", await RefuseAsync(map, "--online"));
    }

    [PostgresFact]
    public async Task The_settings_of_the_servers_are_checked()
    {
        using var plain = Site.StartServer(
            primary: null,
            "wal_level = replica",
            "wal_retrieve_retry_interval = 5s",
            "max_replication_slots = 1",
            "max_wal_senders = 1",
            "max_logical_replication_workers = 1");
        var map = await site.CreateMapAsync(count: 2, b: plain.ConnectionString);
        var asSource = await map.FailAsync("move", "1", "--to=a", "--online");
        Assert.Contains("Server b: --online needs wal_level = logical", asSource);
        Assert.Contains("Server b: --online", asSource);
        Assert.Contains("2 free replication slots", asSource);
        Assert.Contains("Server b: --online", asSource);
        Assert.Contains("2 free WAL senders", asSource);
        await plain.SqlAsync($"{map.Name}_001", "CREATE TABLE second (id int PRIMARY KEY)");
        Assert.Contains("needs 3 free replication slots", await map.FailAsync("move", "1", "--to=a", "--online"));
        var asTarget = await map.FailAsync("move", "0", "--to=b", "--online");
        Assert.Contains("max_logical_replication_workers = 2", asTarget);
        Assert.Equal(
            await plain.SqlAsync("postgres", "SELECT current_setting('server_version_num')::int < 160000") is "True",
            asTarget.Contains("wal_retrieve_retry_interval = 200ms", StringComparison.Ordinal));

        await plain.SqlAsync("postgres", "SELECT 1 FROM pg_create_physical_replication_slot('far', true)");
        var run = map.Run with { StandbyTimeout = TimeSpan.Zero };
        var failure = await Assert.ThrowsAsync<ShardsException>(
            async () => await new ShardMove(run, await run.Document.ReadAsync(default), "1", "a", isOnline: false)
                .RunAsync());
        Assert.Contains("Server b lacks a standby: far", failure.Message);
        Assert.Contains("not in use", failure.Message);
        Assert.Equal(("000", "001"), (await map.DatabasesAsync(site.A), await map.DatabasesAsync(plain)));
    }

    [PostgresFact]
    public async Task An_owner_with_a_password_and_the_named_rights_can_move()
    {
        using var a = Site.StartServer();
        using var b = Site.StartServer();
        foreach (var server in new[] { a, b })
        {
            await server.SqlAsync("postgres", "CREATE ROLE shop LOGIN CREATEDB PASSWORD 'it''s: secret'");
            var rules = $"{server.Data}/pg_hba.conf";
            await File.WriteAllTextAsync(
                rules, $"host all shop all scram-sha-256\n{await File.ReadAllTextAsync(rules)}");
            await server.SqlAsync("postgres", "SELECT pg_reload_conf()");
        }

        var map = site.NewMap();
        var login = $"--connection=Username=shop;Passfile={await site.WriteAsync(@"*:*:*:shop:it's\: secret")}";
        var schema = await site.WriteAsync($"{Site.Payments} INSERT INTO payment VALUES (1, 1);");
        await map.SucceedAsync(
            "create",
            "--count=1",
            $"--schema={schema}",
            $"--server=a={a.ConnectionString}",
            $"--server=b={b.ConnectionString}",
            login);
        Assert.Contains("PGPASSWORD", await map.FailAsync("list", "--connection=Username=shop"));
        await using var superuser = await a.OpenAsync(map.Database);
        await superuser.SqlAsync(
            """
            CREATE TABLE hidden (id int PRIMARY KEY); CREATE EXTENSION postgres_fdw; CREATE EXTENSION citext;
            CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw;
            CREATE USER MAPPING FOR postgres SERVER far OPTIONS (user 'ann')
            """);
        var output = await map.FailAsync("move", "0", "--to=b", "--online", "--strict=false", login);
        Assert.Contains("cannot read completely (public.hidden)", output);
        Assert.Contains("(postgres at far)", output);
        Assert.Contains("superuser", output);
        Assert.Contains($"{map.Database} (postgres_fdw)", output);
        Assert.Contains($"which this role cannot end ({superuser.ProcessID})", output);
        await superuser.SqlAsync("DROP TABLE hidden; DROP EXTENSION postgres_fdw, citext CASCADE");
        await a.SqlAsync("postgres", $"SELECT pg_terminate_backend({superuser.ProcessID}, 600000)");
        Assert.Contains("Server a: the role shop", output);
        Assert.Contains("CREATEDB and pg_signal_backend", output);
        Assert.Contains("Server a: --online", output);
        Assert.Contains("attribute REPLICATION", output);
        Assert.Contains("Server b: --online needs a superuser", output);

        await a.SqlAsync("postgres", "GRANT pg_signal_backend TO shop; ALTER ROLE shop REPLICATION");
        await b.SqlAsync("postgres", "GRANT pg_signal_backend TO shop");
        await map.SucceedAsync("move", "0", "--to=b", login);
        await map.SucceedAsync("move", "0", "--to=a", login);
        await b.SqlAsync("postgres", "ALTER ROLE shop SUPERUSER");
        await map.SucceedAsync("move", "0", "--to=b", "--online", login);
        Assert.Equal("1", await b.SqlAsync(map.Database, "SELECT count(*) FROM payment"));
    }

    private async Task<string> RefuseAsync(TestMap map, params string[] more)
    {
        var output = await map.FailAsync("move", ["0", "--to", "b", .. more]);
        Assert.Contains("Nothing was changed.", output);
        Assert.Equal(
            ("000", "", "a"),
            (await map.DatabasesAsync(site.A), await map.DatabasesAsync(site.B), await map.PlacesAsync()));
        return output;
    }
}
