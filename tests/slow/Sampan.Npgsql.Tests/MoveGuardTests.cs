using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;
using Npgsql;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Sharding.Administration;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Tests what a move does with secrets, unusual names, certificates, and unexpected errors.</summary>
[Collection(Site.Name)]
[Trait("Level", "Nightly"), Trait("Part", "services")]
public sealed class MoveGuardTests(Site site)
{
    [PostgresFact]
    public async Task The_log_of_the_target_never_has_the_password()
    {
        using var target = Site.StartServer(primary: null, "log_statement = all", "log_min_duration_statement = 0");
        var map = await site.CreateMapAsync(b: target.ConnectionString);
        string[] move = ["0", "--to=b", "--online", "--connection=Password=hunter2"];
        var output = await map.FailAsync("move", [.. move, $"--subscription=Host={site.Folder}"]);
        Assert.Contains("could not connect to the publisher", output);
        Assert.Contains("name them with --subscription.", output);
        await map.SucceedAsync("move", move);

        var log = await File.ReadAllTextAsync(target.Log);
        Assert.Contains("DROP SUBSCRIPTION", log);
        Assert.DoesNotContain("hunter2", log + output);
        Assert.DoesNotContain(Convert.ToHexString("hunter2"u8), log);
    }

    [PostgresFact]
    public async Task The_name_of_a_database_can_contain_the_text_of_placeholders()
    {
        const string Database = "x@copy@libc@source";
        await site.A.SqlAsync("postgres", $"CREATE DATABASE \"{Database}\"");
        var map = site.NewMap();
        await map.SucceedAsync(
            "create",
            $"--names=acme={Database}",
            $"--server=a={site.A.ConnectionString}",
            $"--server=b={site.B.ConnectionString}");
        await map.SucceedAsync("move", "acme", "--to=b");
        Assert.Equal(Database, await site.B.SqlAsync(Database, "SELECT current_database()"));
    }

    [PostgresFact]
    public async Task An_unexpected_exception_opens_the_shard_again()
    {
        var map = await site.CreateMapAsync();
        var failure = await Assert.ThrowsAsync<ShardsException>(() => map.MoveAsync(
            "b",
            isOnline: false,
            step => step == MoveStep.Closed ? throw new KeyNotFoundException("No key.") : Task.CompletedTask));
        Assert.Contains("KeyNotFoundException: No key.", failure.Message);
        Assert.Equal(("000", ""), (await map.DatabasesAsync(site.A), await map.DatabasesAsync(site.B)));
        await map.SucceedAsync("check");
    }

    [PostgresFact]
    public async Task A_reserved_name_cannot_be_created_again_and_does_not_hide_the_shard()
    {
        var map = await site.CreateMapAsync();
        await map.SucceedAsync("move", "0", "--to=b");
        await Assert.ThrowsAsync<PostgresException>(
            () => site.A.SqlAsync("postgres", $"CREATE DATABASE {map.Database}"));
        await map.SucceedAsync("move", "0", "--to=b");
        await map.SucceedAsync("check");
        await map.SucceedAsync("clean", "--older-than=0s");
        var refusal = await Assert.ThrowsAsync<PostgresException>(
            () => site.A.SqlAsync("postgres", $"CREATE DATABASE {map.Database}"));
        Assert.Equal(PostgresErrorCodes.DuplicateDatabase, refusal.SqlState);

        // This map still places the shard on a.
        var outdated = new ConfigurationBuilder().AddInMemoryCollection(await map.Run.Document.ReadValuesAsync(default))
            .Build();
        outdated[$"Shards:{map.Name}:Places:0"] = "a";
        outdated[$"Shards:{map.Name}:MoveTimeout"] = TestMap.Unlimited.ToString();
        using var shop = new ShardedDataSource(map.Name, outdated);
        await shop.SqlAsync("ann", "INSERT INTO payment (amount) VALUES (7)");
        Assert.Equal("b", shop.ServerOf("ann"));

        await map.SucceedAsync("move", "0", "--to=a");
        await map.SucceedAsync("clean", "--older-than=0s");
        Assert.Equal(("000", "000"), (await map.DatabasesAsync(site.A), await map.DatabasesAsync(site.B)));
        Assert.Equal("7", await site.A.SqlAsync(map.Database, "SELECT amount FROM payment"));
    }

    [PostgresFact]
    public async Task The_slots_of_tables_are_reported_and_dropped_unless_the_database_has_another_subscriber()
    {
        var map = await site.CreateMapAsync();
        const string Slots = "SELECT count(*) FROM pg_replication_slots WHERE database = current_database()";
        await site.A.SqlAsync(
            map.Database,
            "SELECT pg_create_logical_replication_slot(name, 'pgoutput')::text "
            + "FROM unnest('{pg_16400_sync_16390_7400000000000000001, other}'::name[]) name");
        await map.SucceedAsync("abort", "0");
        Assert.Equal("2", await site.A.SqlAsync(map.Database, Slots));

        await site.A.SqlAsync(map.Database, "SELECT pg_drop_replication_slot('other')");
        Assert.Contains("replication slot of a move", await map.FailAsync("check"));
        await map.SucceedAsync("abort", "0");
        Assert.Equal("0", await site.A.SqlAsync(map.Database, Slots));
    }

    [PostgresFact]
    public async Task A_failed_subscription_names_the_timeout_of_the_database()
    {
        var map = await site.CreateMapAsync(
            $"{Site.Payments} INSERT INTO payment VALUES (1, 0); ALTER TABLE payment ADD CHECK (amount > 0) NOT VALID");
        await site.A.SqlAsync("postgres", $"ALTER DATABASE {map.Database} SET statement_timeout = '1h'");
        Assert.Contains(
            $"{map.Database} also has a statement_timeout of 3600000 ms",
            await map.FailAsync("move", "0", "--to=b", "--online"));
    }

    [PostgresFact]
    public async Task The_target_verifies_the_source_with_a_file_of_its_own()
    {
        using var server = Site.StartServer();
        var authority = await EnableTlsAsync(server);
        var verified = $"{server.ConnectionString};SSL Mode=VerifyFull;Root Certificate={authority}";
        var map = await site.CreateMapAsync(a: verified);
        string[] move = ["0", "--to=b", "--online"];
        Assert.Contains(
            "\"/absent.crt\" does not exist",
            await map.FailAsync("move", [.. move, "--subscription=Root Certificate=/absent.crt"]));
        Assert.Contains(
            "--subscription has the setting Password",
            await map.FailAsync("move", [.. move, "--subscription=Password=x"]));
        Assert.Contains("needs --online", await map.FailAsync("move", "0", "--to=b", "--subscription=Port=1"));
        await map.SucceedAsync("move", [.. move, $"--subscription=Root Certificate={server.Data}/server.crt"]);

        // Npgsql accepts a certificate in PKCS 12 format, and libpq does not.
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(authority);
        await File.WriteAllBytesAsync(authority, certificate.Export(X509ContentType.Pkcs12));
        var output = await map.FailAsync("move", "0", "--to=a");
        Assert.Contains("cannot connect to server a", output);
        Assert.Contains("Nothing was changed.", output);
    }

    [PostgresFact]
    public async Task Without_a_file_libpq_trusts_the_authorities_of_the_system_as_npgsql_does()
    {
        await using var connection = await site.A.OpenAsync("postgres");
        var address = new ServerAddress("a", site.A.ConnectionString, "SSL Mode=VerifyFull");
        Assert.Contains("sslrootcert='system'", address.ForLibpq(connection, "x", overrides: null, hasSystem: true));
        Assert.Contains("sslrootcert='", address.ForLibpq(connection, "x"));

        // With a file, libpq verifies the server even in the mode "require". The manual removes the file in this way.
        Assert.Contains(
            "sslmode='require' connect_timeout",
            new ServerAddress("a", site.A.ConnectionString, "SSL Mode=VerifyFull;Root Certificate=ca.pem")
                .ForLibpq(connection, "x", "SSL Mode=Require;Root Certificate=", hasSystem: true));
    }

    // Returns a copy of the server's certificate, in a folder that only the user of the tests can read.
    private async Task<string> EnableTlsAsync(Postgres server)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
        var pem = certificate.ExportCertificatePem();

        // The server requires that it owns its key, so it writes the files itself.
        await server.SqlAsync(
            "postgres",
            $"""
            COPY (SELECT string_to_table('{pem}', chr(10))) TO '{server.Data}/server.crt';
            COPY (SELECT string_to_table('{key.ExportPkcs8PrivateKeyPem()}', chr(10)))
                TO PROGRAM 'umask 077; cat > server.key'
            """);
        server.Kill();
        await File.AppendAllLinesAsync($"{server.Data}/postgresql.conf", ["ssl = on"]);
        server.Start();
        return await site.WriteAsync(pem);
    }
}
