using System.Net;
using System.Net.Sockets;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Tests;

/// <summary>Tests online moves whose target loses its connection to the source.</summary>
[Collection(Site.Name)]
public sealed class StalledMoveTests(Site site)
{
    [PostgresTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_worker_that_cannot_reach_the_source_makes_no_progress(bool hasTables)
    {
        var map = await site.CreateMapAsync();
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using var transaction = await site.A.OpenAsync(map.Database);
        using var giveUp = new CancellationTokenSource();
        var time = new CountedPauses(giveUp);
        var run = map.Run with { Time = time, StallTimeout = TimeSpan.FromSeconds(10), Cancellation = giveUp.Token };

        var failure = await Assert.ThrowsAsync<ShardsException>(() => map.MoveAsync("b", isOnline: true, async step =>
        {
            if (step == MoveStep.Published && !hasTables)
            {
                // The copy of a table begins only after this transaction.
                await transaction.SqlAsync("BEGIN; SELECT txid_current()");
            }
            else if (step == MoveStep.Subscribed)
            {
                await RedirectAsync(map, ((IPEndPoint)silent.LocalEndpoint).Port, hasTables);
                await transaction.SqlAsync("INSERT INTO payment (amount) VALUES (1)");
                await transaction.SqlAsync("COMMIT");
                time.IsCounting = true;
            }
            else if (step == MoveStep.CopyAborted)
            {
                // DROP SUBSCRIPTION tries to reach the source if a table is not yet copied.
                silent.Stop();
            }
        }, run));

        Assert.Contains("makes no progress", failure.Message);
        Assert.Equal("1", await site.A.SqlAsync(map.Database, "SELECT count(*) FROM payment"));
    }

    private static Task<string?> WaitAsync(Postgres server, string database, string condition) => server.SqlAsync(
        database,
        $"""
        DO $$ BEGIN WHILE NOT ({condition})
        LOOP PERFORM pg_sleep(0.02), pg_stat_clear_snapshot(); END LOOP; END $$
        """);

    // Returns when the subscription has a worker that waits for an answer from this port.
    private async Task RedirectAsync(TestMap map, int port, bool hasTables)
    {
        var copy = $"{await site.B.SqlAsync(
            "postgres", $"SELECT datname FROM pg_database WHERE starts_with(datname, '{map.Database}_in_')")}";
        var name = await site.B.SqlAsync(
            copy, $"SELECT subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid AND datname = '{copy}'");
        var workers = $"FROM pg_stat_subscription WHERE subname = '{name}' AND pid IS NOT NULL";
        if (hasTables)
        {
            await WaitAsync(site.B, copy, "NOT EXISTS (SELECT FROM pg_subscription_rel WHERE srsubstate <> 'r')");
        }

        await site.B.SqlAsync(copy, $"ALTER SUBSCRIPTION {name} DISABLE");
        await WaitAsync(site.B, copy, $"NOT EXISTS (SELECT pg_terminate_backend(pid) {workers} OFFSET 0)");
        await site.B.SqlAsync(copy, $"ALTER SUBSCRIPTION {name} CONNECTION 'host=127.0.0.1 port={port}'");
        await site.B.SqlAsync(copy, $"ALTER SUBSCRIPTION {name} ENABLE");
        await WaitAsync(site.B, copy, $"EXISTS (SELECT {workers})");
    }

    // Each pause of the move takes one second. A move that would wait for ever is canceled.
    private sealed class CountedPauses(CancellationTokenSource giveUp) : TimeProvider
    {
        private long _seconds;

        public bool IsCounting { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => _seconds;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (IsCounting && ++_seconds == 100)
            {
                giveUp.Cancel();
            }

            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
