using Sampan.Npgsql.Tests.Fixture;

namespace Sampan.Npgsql.Tests;

/// <summary>Tests commands for different shards that run at the same time.</summary>
[Collection(Site.Name)]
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

    [PostgresFact]
    public async Task Many_commands_change_the_map_at_the_same_time()
    {
        var document = (await site.CreateMapAsync()).Run.Document;
        await Task.WhenAll(Enumerable.Range(0, 24).Select(number => document.PublishAsync(
            [new(document.Setting($"Servers:s{number}"), $"Host=127.0.0.1;Port={number + 1}")], "test", default)));
        Assert.Equal(26, (await document.ReadAsync(default)).Servers.Count);
    }
}
