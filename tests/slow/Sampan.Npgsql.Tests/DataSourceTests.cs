using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Sampan.Documents;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Sharding;
using Sampan.Sharding.Administration;
using Sampan.Testing;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Tests how programs open shards.</summary>
[Collection(Site.Name)]
public sealed class DataSourceTests(Site site)
{
    private const string Backend = "SELECT pg_backend_pid()";

    private readonly ManualTime _time = new();

    [PostgresFact]
    public async Task A_program_without_a_cluster_finds_a_shard_that_its_map_places_elsewhere()
    {
        var map = await site.CreateMapAsync();
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddConfiguration(Settings(map, ("Places:0", "b"), ("MoveTimeout", "00:30:00")));
        builder.Configuration[$"ConnectionStrings:{map.Name}"] = "Application Name=till";
        builder.AddShardedNpgsql(map.Name, source => source.ConnectionStringBuilder.Timezone = "Asia/Tokyo");
        using var program = builder.Build();
        await program.StartAsync();
        var shop = program.Services.GetRequiredKeyedService<ShardedDataSource>(map.Name);
        Assert.Same(shop, program.Services.GetRequiredService<ShardedDataSource>());

        await using var context = new DbContext(
            new DbContextOptionsBuilder().UseNpgsql(shop.OpenConnection("ann"), contextOwnsConnection: true).Options);
        Assert.Equal(1, await context.Database.ExecuteSqlAsync($"INSERT INTO payment (amount) VALUES (1)"));
        Assert.Equal("a", shop.ServerOf("ann"));
        Assert.Equal(
            "till Asia/Tokyo",
            await shop.SqlAsync(
                "ann", "SELECT current_setting('application_name') || ' ' || current_setting('timezone')"));
    }

    [Fact]
    public async Task A_program_without_its_map_does_not_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.AddShardedNpgsql("shop");
        using var program = builder.Build();
        Assert.Contains(
            "`sampan shards create shop`",
            (await Assert.ThrowsAsync<FormatException>(() => program.StartAsync())).Message);
    }

    [PostgresFact]
    public async Task A_shard_that_no_server_has_fails_after_the_timeout()
    {
        var map = site.NewMap();
        using var shop = Open(Settings(map), map);
        var opening = shop.OpenConnectionAsync("ann", default).AsTask();
        var begin = _time.GetTimestamp();
        await _time.AdvanceUntilAsync(opening, TimeSpan.FromSeconds(10));
        var failure = await Assert.ThrowsAsync<ShardNotFoundException>(() => opening);
        Assert.True(failure.IsRetryable && _time.GetElapsedTime(begin) >= TimeSpan.FromSeconds(10));
        Assert.Contains($"database {map.Database} after 00:00:10 (a:", failure.Message);
    }

    [PostgresFact]
    public async Task A_server_that_does_not_answer_is_left_alone_for_a_second()
    {
        var map = site.NewMap();
        using var shop = Open(Settings(map, ("Servers:a", $"Host={site.Folder};Username=x")), map);
        Assert.DoesNotContain("less than a second ago", await FailAsync());
        Assert.StartsWith("Server a failed less than", await FailAsync());
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.DoesNotContain("less than a second ago", await FailAsync());

        async Task<string> FailAsync()
        {
            var failure = await Assert.ThrowsAsync<NpgsqlException>(() => shop.SqlAsync("ann", Backend));
            Assert.True(failure.IsTransient);
            return failure.Message;
        }
    }

    [PostgresTheory]
    [InlineData("a", "127.0.0.1")]
    [InlineData("a,b", "127.0.0.1")]
    [InlineData("a", "127.0.0.1,127.0.0.1")]
    public async Task The_pool_size_always_holds_and_a_full_pool_is_no_failed_server(string places, string hosts)
    {
        var map = site.NewMap();
        var server = $"{site.A.ConnectionString};Host={hosts};Maximum Pool Size=0;Timeout=1";
        using var shop = Open(Settings(map, ("Servers:a", server), ("Places:0", places)), map);
        var failure = await Assert.ThrowsAsync<NpgsqlException>(() => shop.SqlAsync("ann", Backend));
        Assert.False(ShardPools.IsUnreachable(failure));
    }

    [PostgresFact]
    public async Task A_pool_ends_after_ten_minutes_without_use_and_with_a_new_connection_string()
    {
        var map = await site.CreateMapAsync();
        var settings = Settings(map);
        using var shop = Open(settings, map);
        var first = await shop.SqlAsync("ann", Backend);
        _time.Advance(ShardPools.IdleTime - TimeSpan.FromSeconds(1));
        Assert.Equal(first, await shop.SqlAsync("ann", Backend));

        await using var held = await shop.OpenShardAsync("0", default);
        _time.Advance(ShardPools.IdleTime * 2);
        Assert.Equal(first, await held.SqlAsync(Backend));
        await held.DisposeAsync();
        Assert.NotEqual(first, await shop.SqlAsync("ann", Backend));

        settings[$"ConnectionStrings:{map.Name}"] = "Application Name=later";
        settings.Reload();
        Assert.Equal("later", await shop.SqlAsync("ann", "SHOW application_name"));
    }

    [PostgresFact]
    public async Task No_connection_stays_in_a_pool_while_a_move_is_announced()
    {
        var map = await site.CreateMapAsync();
        using var program = map.BuildProgram();
        var shop = program.Services.GetRequiredService<ShardedDataSource>();
        await WaitForAsync(map, release: 1);
        var pooled = await shop.SqlAsync("ann", Backend);
        await map.InterruptAsync("b", isOnline: false, MoveStep.Announced);
        Assert.Equal(
            3, new[] { pooled, await shop.SqlAsync("ann", Backend), await shop.SqlAsync("ann", Backend) }.Distinct()
                .Count());

        await map.SucceedAsync("abort", "0");
        await WaitForAsync(map, release: 3);
        Assert.Equal(await shop.SqlAsync("ann", Backend), await shop.SqlAsync("ann", Backend));
    }

    [PostgresFact]
    public async Task Running_and_starting_programs_reject_another_count()
    {
        var map = await site.CreateMapAsync();
        using (var running = map.BuildProgram())
        {
            var shop = running.Services.GetRequiredService<ShardedDataSource>();
            await WaitForAsync(map, release: 1);
            await Publisher(map).PublishAsync(values => values[$"Shards:{map.Name}:Count"] = "2", null, null, default);
            var instance = await WaitForAsync(map, release: 2);
            Assert.Contains("Count must never change", instance.Record.Rejected[ShardMap.DocumentOf(map.Name)].Reason);
            Assert.Single(shop.Shards);
        }

        using var starting = map.BuildProgram();
        Assert.Single(starting.Services.GetRequiredService<ShardedDataSource>().Shards);
    }

    [PostgresFact]
    public async Task A_program_starts_with_its_last_map_while_the_cluster_is_away()
    {
        var map = await site.CreateMapAsync();
        var file = Path.Combine(site.Folder, map.Name);
        using (map.BuildProgram(file))
        {
            // The record of the map is written after its file.
            await WaitForAsync(map, release: 1);
            await Poll.UntilAsync(() => File.Exists(file));
        }

        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddSampanConfiguration(
            $"http://127.0.0.1:{Ports.Take(1)[0]}",
            ["payments"],
            options => (options.LastGoodFile, options.StartTimeout) = (file, TimeSpan.FromMilliseconds(1)));
        builder.AddShardedNpgsql(map.Name);
        using var program = builder.Build();
        Assert.Equal("0", await program.Services.GetRequiredService<ShardedDataSource>().SqlAsync("ann", "SELECT 0"));
    }

    private DocumentPublisher Publisher(TestMap map) => new(site.Cluster, ShardMap.DocumentOf(map.Name), "test", _time);

    // Waits until the only program uses or has rejected a release.
    private async Task<InstanceReleases> WaitForAsync(TestMap map, int release)
    {
        var reader = new DocumentReader(site.Cluster, ShardMap.DocumentOf(map.Name));
        while (true)
        {
            if (await reader.WaitForAsync(release, default, default) is [var instance])
            {
                return instance;
            }
        }
    }

    private ShardedDataSource Open(IConfiguration settings, TestMap map) =>
        new(map.Name, settings, configure: null, NullLoggerFactory.Instance, _time);

    private IConfigurationRoot Settings(TestMap map, params (string Name, string Value)[] more)
    {
        var settings = new ConfigurationBuilder().AddInMemoryCollection().Build();
        (string Name, string Value)[] usual =
            [("Count", "1"), ("Servers:a", site.A.ConnectionString), ("Servers:b", site.B.ConnectionString)];
        foreach (var (name, value) in usual.Concat(more))
        {
            settings[$"Shards:{map.Name}:{name}"] = value;
        }

        return settings;
    }
}
