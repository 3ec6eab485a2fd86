using Sampan.Npgsql.Tests.Fixture;
using Sampan.Sharding.Administration;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Tests moves that meet other moves, transactions and locks.</summary>
[Collection(Site.Name)]
[Trait("Level", "Nightly"), Trait("Part", "services")]
public sealed class ConcurrentMoveTests(Site site)
{
    [PostgresFact]
    public async Task A_move_that_waits_for_a_transaction_of_the_source_has_none_on_the_target()
    {
        var map = await site.CreateMapAsync();
        await using var running = await site.A.OpenAsync("postgres");
        await running.SqlAsync("BEGIN; SELECT txid_current()");
        var moving = map.MoveAsync("b", isOnline: true);
        await await Task.WhenAny(moving, site.A.SqlAsync(
            "postgres",
            """
            DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM pg_locks WHERE locktype = 'transactionid' AND NOT granted)
            LOOP PERFORM pg_sleep(0.02); END LOOP; END $$
            """));

        // A move in the other direction would wait for such a transaction, and could be the one that this move awaits.
        var transactions = await site.B.SqlAsync(
            "postgres",
            "SELECT string_agg(query, '') FROM pg_stat_activity WHERE backend_xid IS NOT NULL AND usename IS NOT NULL");
        await running.SqlAsync("COMMIT");
        await moving;
        Assert.Equal("", transactions);
    }

    // Elsewhere, the subscription is so fast that it would have the last changes even if no command waited for it.
    [PostgresFact]
    public async Task A_copy_that_cannot_get_the_last_write_is_not_opened()
    {
        var map = await site.CreateMapAsync();
        await Assert.ThrowsAsync<EndOfStreamException>(() => map.MoveAsync("b", isOnline: true, step => step switch
        {
            MoveStep.Paused => site.A.SqlAsync(map.Database, "INSERT INTO payment (amount) VALUES (1)"),
            MoveStep.Closed => throw new EndOfStreamException(),
            _ => Task.CompletedTask,
        }));
        var copy = await site.B.SqlAsync(
            "postgres", $"SELECT datname FROM pg_database WHERE starts_with(datname, '{map.Database}_in_')");
        await using var blocker = await site.B.OpenAsync($"{copy}");
        await blocker.SqlAsync("BEGIN; LOCK TABLE payment IN SHARE MODE");
        var failure = await Assert.ThrowsAsync<ShardsException>(
            () => map.MoveAsync("b", isOnline: true, run: map.Run with { StallTimeout = TimeSpan.Zero }));
        Assert.Contains("makes no progress", failure.Message);
        Assert.Equal("1", await site.A.SqlAsync(map.Database, "SELECT count(*) FROM payment"));
    }

    [PostgresTheory]
    [InlineData("a", "slot")]
    [InlineData("b", "subscription")]
    public async Task Moves_that_begin_in_the_same_millisecond_get_different_IDs(string server, string kind)
    {
        var map = await site.CreateMapAsync();
        var run = map.Run with { Time = new StoppedDate() };
        await using var others = await MapServers.ConnectAsync(run, await run.Document.ReadAsync(default));
        var millisecond = MoveId.Create(run.Time.GetUtcNow())[..^1];
        foreach (var digit in "0123456789abcdefghijklmnopqrstuvwxy")
        {
            Assert.True(await others[server].TryLockAsync($"{kind} of move {millisecond}{digit}", TimeSpan.Zero));
        }

        await map.MoveAsync("b", isOnline: true, run: run);
        Assert.Equal($"{map.Database}_out_{millisecond}z", await site.A.SqlAsync(
            "postgres", $"SELECT datname FROM pg_database WHERE starts_with(datname, '{map.Database}_out_')"));
    }

    [PostgresFact]
    public async Task Many_commands_change_the_map_at_the_same_time()
    {
        var document = (await site.CreateMapAsync()).Run.Document;
        await Task.WhenAll(Enumerable.Range(0, 24).Select(number => document.PublishAsync(
            [new(document.Setting($"Servers:s{number}"), $"Host=127.0.0.1;Port={number + 1}")], "test", default)));
        Assert.Equal(26, (await document.ReadAsync(default)).Servers.Count);
    }

    private sealed class StoppedDate : TimeProvider
    {
        private readonly DateTimeOffset _now = System.GetUtcNow();

        public override DateTimeOffset GetUtcNow() => _now;
    }
}
