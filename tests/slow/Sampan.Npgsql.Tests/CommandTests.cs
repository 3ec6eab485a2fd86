using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Documents;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Tests the commands that create, show, check and clean maps.</summary>
[Collection(Site.Name)]
public sealed class CommandTests(Site site)
{
    private string[] Servers => [$"--server=a={site.A.ConnectionString}", $"--server= B = {site.B.ConnectionString}"];

    [PostgresFact]
    public async Task Numbered_shards_are_divided_among_the_servers()
    {
        var map = await site.CreateMapAsync(count: 3);
        Assert.Equal(("000 002", "001"), (await map.DatabasesAsync(site.A), await map.DatabasesAsync(site.B)));
        Assert.Contains($"{map.Name} on a: 2 of 3 shards", await map.SucceedAsync("list"));
        using var json = JsonDocument.Parse(await map.SucceedAsync("list", "-w", "json"));
        Assert.Equal("b", json.RootElement[1].GetProperty("server").GetString());
        Assert.True(json.RootElement[1].GetProperty("sizeBytes").GetInt64() > 0);

        Assert.Contains("exists", await map.FailAsync("create", ["--count=4", .. Servers]));
        Assert.Contains("cannot have tenants", await map.FailAsync("add", "--names=x"));
        Assert.Contains("its shards are 0 to 2", await map.FailAsync("move", "3", "--to=a"));
        Assert.Contains(
            $"--to is 'c'; the servers of {map.Name} are a, b.", await map.FailAsync("move", "0", "--to=c"));
        Assert.Contains("is already on b.", await map.SucceedAsync("move", $"{map.Name}_001", "--to=b"));
    }

    [PostgresFact]
    public async Task Existing_databases_of_tenants_are_used_where_they_are()
    {
        var map = site.NewMap();
        await site.B.SqlAsync("postgres", "CREATE DATABASE \"Acme Db\"");
        await site.B.SqlAsync("Acme Db", "CREATE TABLE old AS SELECT 7");
        Assert.Contains("the database acme db", await map.FailAsync("create", ["--names=acme=acme db", .. Servers]));
        Assert.Contains(
            "created: 1; found: 1.",
            await map.SucceedAsync("create", ["--names", "Contoso, acme=Acme Db", .. Servers]));
        var tenant = Guid.Empty.ToString();
        await map.SucceedAsync("add", "--names", tenant, "--on", "b");
        await map.SucceedAsync("move", "ACME", "--to", "a");

        using var program = map.BuildProgram();
        var crm = program.Services.GetRequiredService<ShardedDataSource>();
        Assert.Equal([tenant, "acme", "contoso"], crm.Shards);
        Assert.Equal(
            ("7", "a", "b"), (await crm.SqlAsync("Acme", "TABLE old"), crm.ServerOf("acme"), crm.ServerOf(tenant)));
    }

    [PostgresTheory]
    [InlineData("either --count", "--on=a")]
    [InlineData("either --count", "--count=1", "--names=x")]
    [InlineData("--count", "--count=1025")]
    [InlineData("needs a name", "--count=1", "--server=Host=h")]
    [InlineData("has a password", "--count=1", "--server=c=Host=h;Password=secret")]
    [InlineData("has a password", "--count=1", "--server=c=Host=h;SSL Password=secret")]
    [InlineData("it is a URL", "--count=1", "--server=c=postgres://shop:secret@h/shop")]
    [InlineData("has a Database", "--count=1", "--server=c=Host=h;Database=d")]
    [InlineData("There is a server a already", "--count=1", "--server=a=Host=h")]
    [InlineData("invalid name", "--names=a b")]
    [InlineData("1 to 45 bytes", "--names=a123456789b123456789c123456789d123456789e12345")]
    [InlineData("cannot be read", "--count=1", "--schema=absent.sql")]
    [InlineData("--connection has a Host or a Port", "--count=1", "--connection=Server=h;Password=secret")]
    [InlineData("--on is 'c'", "--count=1", "--on=c")]
    public async Task Wrong_input_creates_nothing(string message, params string[] arguments)
    {
        var map = site.NewMap();
        var output = await map.FailAsync("create", [.. Servers, .. arguments]);
        Assert.Contains(message, output);
        Assert.DoesNotContain("secret", output);
        await AssertAbsentAsync(map);
    }

    [PostgresFact]
    public async Task A_wrong_schema_or_server_creates_nothing()
    {
        var map = site.NewMap();
        var schema = await site.WriteAsync($"{Site.Payments}\r\nCREATE TABEL x ();");
        Assert.Contains(
            "line 2: ERROR:", await map.FailAsync("create", ["--count=2", $"--schema={schema}", .. Servers]));
        Assert.Contains(
            "Server c is the same",
            await map.FailAsync(
            "create", ["--count=2", $"--server=c={site.A.ConnectionString}", .. Servers]));
        Assert.Contains("All servers must answer", await map.FailAsync(
            "create", ["--count=2", $"--server=c=Host={site.Folder};Username=x", .. Servers]));
        await AssertAbsentAsync(map);
    }

    [PostgresFact]
    public async Task A_shard_of_a_restored_server_is_closed_and_deleted_later()
    {
        var map = await site.CreateMapAsync();
        await site.B.SqlAsync("postgres", $"CREATE DATABASE {map.Database}");
        Assert.Contains("is open on a and b", await map.FailAsync("check"));
        Assert.Contains("--fix", await map.FailAsync("move", "0", "--to=b"));
        Assert.Contains($"Closed {map.Database} on b", await map.SucceedAsync("check", "--fix"));

        Assert.Contains("deleted: 0; kept: 1.", await map.SucceedAsync("clean"));
        Assert.Contains("--older-than is '7'", await map.FailAsync("clean", "--older-than=7"));
        Assert.Contains("deleted: 1; kept: 0.", await map.SucceedAsync("clean", "--older-than=0s"));
        Assert.Equal(("000", ""), (await map.DatabasesAsync(site.A), await map.DatabasesAsync(site.B)));
    }

    [PostgresFact]
    public async Task The_only_database_of_a_shard_is_never_closed_because_of_a_wrong_map()
    {
        var map = await site.CreateMapAsync();
        await map.Run.Document.PlaceAsync("0", "b", "a mistake", default);
        Assert.Contains("is open on a, and the map says b", await map.FailAsync("check", "--fix"));
        await map.SucceedAsync("move", "0", "--to=a");
        await map.SucceedAsync("check");
    }

    [PostgresFact]
    [Trait("Level", "Slow")]
    public async Task A_map_of_tenants_begins_empty()
    {
        var map = site.NewMap();
        Assert.Contains($"{map.Name} has no tenants yet", await map.SucceedAsync("create", Servers));
        Assert.Contains("There are no shards.", await map.SucceedAsync("list"));
        await map.SucceedAsync("check");
        using var program = map.BuildProgram();
        Assert.Empty(program.Services.GetRequiredService<ShardedDataSource>().Shards);
        Assert.Contains($"Created {map.Name}_acme on a.", await map.SucceedAsync("add", "--names=acme"));
    }

    [PostgresFact]
    [Trait("Level", "Slow")]
    public async Task A_new_tenant_needs_only_the_server_that_is_named_for_it()
    {
        var map = site.NewMap();
        await map.SucceedAsync("create", ["--names=acme", "--on=b", .. Servers]);
        var document = map.Run.Document;
        await document.PublishAsync(
            [new(document.Setting("Servers:b"), $"Host={site.Folder};Username=x")], "", default);
        Assert.Contains("with --on", await map.FailAsync("add", "--names=globex"));
        await map.FailAsync("add", "--names=globex", "--on=b");
        await map.FailAsync("add", "--names=globex=GlobexDb", "--on=a");

        var output = await map.SucceedAsync("add", "--names=globex", "--on=a");
        Assert.Contains("Existing databases were not searched there", output);
        Assert.Contains("1 on a, 1 on b.", output);
        Assert.Equal("globex", await map.DatabasesAsync(site.A));
    }

    [PostgresFact]
    [Trait("Level", "Slow")]
    public async Task Wrong_records_of_other_maps_do_not_hide_a_map()
    {
        string[] root = ["--root", "/listing"];
        var map = site.NewMap();
        await map.SucceedAsync("create", ["--count=1", .. Servers, .. root]);
        await site.SampanAsync(["config", "set", "shards-bad", "Shards:bad:Count=\e[2J", .. root]);
        var keys = new ConfigurationKeys("/listing");
        (string Key, string Value)[] records =
        [
            (keys.Current("shards-x"), "x"), (keys.Current("shards-\e/y"), "{}"),
            (keys.Current("shards-lost"), """{"release":7,"author":"ann"}"""),
            (keys.Current("shards-torn"), """{"release":1,"author":"ann"}"""),
            (keys.Release("shards-torn", 1), "null"),
        ];
        foreach (var (key, value) in records)
        {
            await site.Cluster.WriteAsync(new EtcdTransaction().Put(key, value, revision: 0), default);
        }

        var (code, output) = await site.SampanAsync(["shards", "list", .. root]);
        Assert.Equal(1, code);
        Assert.Contains($"{map.Name} on a: 1 of 1 shards", output);
        Assert.Contains("Shards:bad:Count is \" [2J\"", output);
        Assert.Contains("shards-lost has no release 7", output);
        Assert.Contains(keys.Release("shards-torn", 1), output);
        Assert.DoesNotContain('\e', output);
    }

    private async Task AssertAbsentAsync(TestMap map)
    {
        Assert.Equal(("", ""), (await map.DatabasesAsync(site.A), await map.DatabasesAsync(site.B)));
        Assert.Contains($"There is no shard map {map.Name}", await map.FailAsync("list"));
    }
}
