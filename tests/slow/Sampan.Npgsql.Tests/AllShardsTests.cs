using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Threading.Channels;
using Npgsql;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Sharding.Administration;
using Sampan.Testing;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Tests <c>ForEachAsync</c> and <c>sampan shards drain</c>.</summary>
[Collection(Site.Name)]
public sealed class AllShardsTests(Site site)
{
    [PostgresFact]
    public async Task Each_shard_has_its_own_result_time_limit_and_measurement()
    {
        var (map, time) = (await site.CreateMapAsync(count: 4), new ManualTime());
        using var service = new TenantService(site, map, time);
        var errors = new ConcurrentQueue<string>();
        using var listener = Listen(map.Name, errors);
        var hanging = Channel.CreateUnbounded<string>();
        var running = service.Shards.ForEachAsync(
            (shard, connection, _) => shard is "0" or "1" && hanging.Writer.TryWrite(shard)
                ? new TaskCompletionSource<string?>().Task
                : connection.SqlAsync($"SELECT current_database() || ' {time.GetTimestamp()}', 1 / ({shard} - 2)"),
            new ForEachShardOptions { ParallelismMax = 2, Timeout = TimeSpan.FromSeconds(7) },
            default);
        await hanging.Reader.ReadAsync();
        await hanging.Reader.ReadAsync();
        time.Advance(TimeSpan.FromSeconds(7));

        // The time in the result shows that the last shard had to wait for the first two.
        var results = await running;
        Assert.Equal($"{map.Name}_003 {time.GetTimestamp()}", results[3].Value);
        Assert.Equal(
            [typeof(TimeoutException), typeof(TimeoutException), typeof(PostgresException), null],
            results.Select(result => result.Error?.GetType()));
        Assert.Throws<InvalidOperationException>(() => results[2].Value);
        Assert.Equal(results.Select(result => $"{result.Error?.GetType()}").Order(), errors.Order());

        using var stop = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => service.Shards.ForEachAsync(
            (shard, _, _) => Task.WhenAll(hanging.Writer.WriteAsync(shard, default).AsTask(), stop.CancelAsync()),
            new ForEachShardOptions { ParallelismMax = 1 },
            stop.Token));
        Assert.Equal(1, hanging.Reader.Count);
        Assert.Throws<ArgumentException>("ParallelismMax", new ForEachShardOptions { ParallelismMax = 0 }.Validate);
    }

    [PostgresFact]
    public async Task A_drained_server_is_empty_and_gets_no_tenants_until_the_drain_is_undone()
    {
        var map = await site.CreateTenantsAsync("acme", "contoso");
        using var service = new TenantService(site, map);
        await service.WriteAsync("acme");

        // This sign-up has chosen a before the drain begins.
        var migrations = 0;
        await service.AddAsync(
            "globex", () => ++migrations == 1 ? map.SucceedAsync("drain", "a") : Task.CompletedTask);
        await map.SucceedAsync("add", "--names=initech");
        Assert.Equal((2, 2), (migrations, await service.WriteAsync("acme")));
        Assert.All((await map.Run.Document.ReadAsync(default)).Places.Values, places => Assert.Equal(["b"], places));
        Assert.Equal("acme acme_out", await map.DatabasesAsync(site.A));

        await Assert.ThrowsAsync<ShardsException>(() => service.AddAsync("x", options: new() { Server = "a" }));
        Assert.Contains("a is drained", await map.FailAsync("add", "--names=x", "--on=a"));
        Assert.Contains("a is drained", await map.FailAsync("move", "acme", "--to=a"));
        Assert.Contains("a is drained", await map.SucceedAsync("check"));
        Assert.Contains("no other server", await map.FailAsync("drain", "b"));
        Assert.Contains("--to is 'a'", await map.FailAsync("drain", "a", "--to=a"));
        Assert.Contains("--undo moves no shards", await map.FailAsync("drain", "a", "--undo", "--online"));
        await map.SucceedAsync("drain", "a", "--undo");
        await service.AddAsync("umbrella");
        Assert.Equal("a", service.Shards.ServerOf("umbrella"));
    }

    [PostgresFact]
    public async Task A_drain_continues_after_a_shard_that_cannot_move_and_finishes_an_interrupted_move()
    {
        var map = await site.CreateMapAsync(count: 3);
        await site.A.SqlAsync(map.Database, "CREATE TABLE keyless (n int)");
        Assert.Contains("still has these shards: 0.", await map.FailAsync("drain", "a", "--online"));
        Assert.Contains("a still has shards", await map.FailAsync("check"));
        await map.InterruptAsync("b", isOnline: false, MoveStep.Closed);
        await map.SucceedAsync("drain", "a", "--to=b");
        Assert.Equal("000 001 002", await map.DatabasesAsync(site.B));
        await map.SucceedAsync("check");
    }

    private static MeterListener Listen(string map, ConcurrentQueue<string> errors)
    {
        var listener = new MeterListener { InstrumentPublished = (one, self) => self.EnableMeasurementEvents(one) };
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) =>
        {
            if (instrument.Name == "sampan.shard.operation.duration" && Equals(tags[0].Value, map))
            {
                errors.Enqueue($"{tags[2].Value}");
            }
        });
        listener.Start();
        return listener;
    }
}
