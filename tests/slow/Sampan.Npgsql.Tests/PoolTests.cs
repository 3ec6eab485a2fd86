using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Npgsql.Tests.Manual;
using Sampan.Sharding;
using Sampan.Testing;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Tests what pools keep: types and idle connections.</summary>
[Collection(Site.Name)]
[Trait("Level", "Slow")]
public sealed class PoolTests(Site site)
{
    private const string Backend = "SELECT pg_backend_pid()";
    private const string Invoices =
        """
        CREATE TYPE status AS ENUM ('draft', 'sent');
        CREATE TABLE "Invoices" ("Id" serial PRIMARY KEY, "Tenant" text, "Status" status);
        """;

    private readonly ManualTime _time = new();
    private readonly IConfigurationRoot _settings = new ConfigurationBuilder().AddInMemoryCollection().Build();

    [PostgresTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Enums_can_be_written_after_a_move_and_a_move_back(bool followsMap)
    {
        var map = await site.CreateMapAsync(Invoices);
        using var crm = Open(map, ("Count", "1"));
        await InsertAsync(crm);
        foreach (var target in new[] { "b", "a" })
        {
            await map.MoveAsync(target, isOnline: false);
            if (followsMap)
            {
                Set(map, ("Places:0", target));
                await InsertAsync(crm);
            }
        }

        // Without the map, the pool has not noticed that its session has ended.
        _time.Advance(followsMap ? TimeSpan.Zero : ShardPools.TypeCheckInterval);
        Assert.Equal(followsMap ? 4 : 2, await InsertAsync(crm));
    }

    [PostgresFact]
    public async Task The_types_of_a_migration_by_another_instance_are_loaded()
    {
        var map = await site.CreateMapAsync();
        using var crm = Open(map, ("Count", "1"));
        var backend = await crm.SqlAsync("ann", Backend);
        await site.A.SqlAsync(map.Database, Invoices);
        _time.Advance(ShardPools.TypeCheckInterval);
        Assert.Equal(1, await InsertAsync(crm));
        Assert.Equal(backend, await crm.SqlAsync("ann", Backend));
    }

    [PostgresFact]
    public async Task A_loop_over_more_tenants_than_a_server_has_connections_leaves_most_of_them_free()
    {
        using var server = Site.StartServer(primary: null, "max_connections = 8");
        var map = site.NewMap();
        string[] tenants = [.. "abcdefghij".Select(letter => $"{letter}")];
        foreach (var tenant in tenants)
        {
            await server.SqlAsync("postgres", $"CREATE DATABASE {map.Name}_{tenant}");
        }

        using var crm = Open(
            map,
            [
                ("Servers:a", $"{server.ConnectionString};ConnectionIdleLifetime=600;ConnectionPruningInterval=900"),
                .. tenants.Select(tenant => ($"Places:{tenant}", "a")),
            ]);
        var first = await BackendsAsync(crm, tenants);

        // A quarter of the connections stay open: those of the last two tenants.
        var second = await BackendsAsync(crm, "j", "i", "h");
        Assert.Equal([true, true, false], second.Select(first.Contains));

        Set(map, ("IdleConnectionsMax", "3"));
        Assert.Equal(await BackendsAsync(crm, "a", "b", "c"), await BackendsAsync(crm, "a", "b", "c"));
    }

    [PostgresFact]
    public async Task Idle_connections_are_not_kept_while_other_instances_use_most_of_a_server()
    {
        using var server = Site.StartServer(primary: null, "max_connections = 40");
        var map = site.NewMap();
        await map.SucceedAsync("create", "--names=a,b,c", $"--server=a={server.ConnectionString}");
        await server.SqlAsync("postgres", $"CREATE ROLE {map.Name} LOGIN");
        _settings[$"ConnectionStrings:{map.Name}"] = $"Username={map.Name}";
        using var crm = Open(
            map, ("Servers:a", server.ConnectionString), ("Places:a", "a"), ("Places:b", "a"), ("Places:c", "a"));
        var first = await BackendsAsync(crm, "a", "b");
        Assert.Equal(first, await BackendsAsync(crm, "a", "b"));

        var others = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => server.OpenAsync("postgres")));
        Assert.DoesNotContain(await BackendsAsync(crm, "c", "b"), first.Contains);
        await Task.WhenAll(others.Select(other => other.DisposeAsync().AsTask()));
    }

    [PostgresFact]
    public async Task Idle_connections_are_closed_when_the_server_refuses_a_new_one()
    {
        var map = site.NewMap();
        await map.SucceedAsync("create", "--names=acme,globex", $"--server=a={site.A.ConnectionString}");
        await site.A.SqlAsync(
            "postgres", $"CREATE ROLE {map.Name} LOGIN; ALTER DATABASE {map.Name}_globex CONNECTION LIMIT 0");
        _settings[$"ConnectionStrings:{map.Name}"] = $"Username={map.Name}";
        using var lines = new LogLines();
        using var crm = Open(map, lines.Factory(), ("Places:acme", "a"), ("Places:globex", "a"));
        var idle = await crm.SqlAsync("acme", Backend);
        var refusal = await Assert.ThrowsAsync<PostgresException>(() => crm.SqlAsync("globex", Backend));
        Assert.Equal(PostgresErrorCodes.TooManyConnections, refusal.SqlState);
        await Assert.ThrowsAsync<PostgresException>(() => crm.SqlAsync("globex", Backend));
        Assert.Single(lines.All, line => line.Contains("server a refuses more connections", StringComparison.Ordinal));
        Assert.NotEqual(idle, await crm.SqlAsync("acme", Backend));
    }

    private static async Task<int> InsertAsync(ShardedDataSource crm)
    {
        await using var connection = await crm.OpenConnectionAsync("ann", default);
        await using var insert = new NpgsqlCommand(
            """INSERT INTO "Invoices" ("Status") VALUES ($1) RETURNING "Id" """, connection);
        insert.Parameters.Add(new() { Value = Status.Sent });
        return Convert.ToInt32(await insert.ExecuteScalarAsync(), CultureInfo.InvariantCulture);
    }

    private static async Task<List<string?>> BackendsAsync(ShardedDataSource crm, params string[] tenants)
    {
        var backends = new List<string?>();
        foreach (var tenant in tenants)
        {
            backends.Add(await crm.SqlAsync(tenant, Backend));
        }

        return backends;
    }

    private ShardedDataSource Open(TestMap map, params (string Name, string Value)[] more) => Open(map, null, more);

    private ShardedDataSource Open(TestMap map, ILoggerFactory? logs, params (string Name, string Value)[] more)
    {
        Set(map, [("Servers:a", site.A.ConnectionString), ("Servers:b", site.B.ConnectionString), .. more]);
        return new(map.Name, _settings, source => source.MapEnum<Status>(), logs ?? NullLoggerFactory.Instance, _time);
    }

    private void Set(TestMap map, params (string Name, string Value)[] values)
    {
        foreach (var (name, value) in values)
        {
            _settings[$"Shards:{map.Name}:{name}"] = value;
        }

        _settings.Reload();
    }
}
