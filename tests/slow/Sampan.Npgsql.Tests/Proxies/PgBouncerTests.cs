using System.Globalization;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Sharding.Administration;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Npgsql.Tests.Proxies;

/// <summary>Purpose: clients of a real PgBouncer wait during a move, and never wait for one that has failed.</summary>
[Collection(Site.Name)]
[Trait("Level", "Nightly"), Trait("Part", "services")]
public sealed class PgBouncerTests(Site site, Xunit.Abstractions.ITestOutputHelper output)
{
    private const string Count = "SELECT count(*) FROM payment";

    [ProxyFact(Bouncer.Program)]
    public async Task No_transaction_of_pgbench_and_psql_fails_during_moves()
    {
        var map = await site.CreateMapAsync();
        await using var bouncer = await Bouncer.StartAsync(site, map);
        var script = await site.WriteAsync($"BEGIN;\nINSERT INTO payment (amount) VALUES (1);\n{Count};\nCOMMIT;\n");
        var pgbench = bouncer.Start("pgbench", "--no-vacuum", "--client=4", "--rate=100", "--time=1800", "-f", script);
        var inserts = new List<ChildProcess>();
        await UntilWrittenAsync(pgbench, site.A, map);
        foreach (var (name, target, isOnline) in new[] { ("b", site.B, false), ("a", site.A, true) })
        {
            await pgbench.WhileRunningAsync(map.MoveAsync(name, isOnline, async step =>
            {
                if (step == MoveStep.Closed)
                {
                    inserts.Add(await bouncer.InsertWhilePausedAsync());
                }
            }));
            await SucceedAsync(inserts[^1]);
            await UntilWrittenAsync(pgbench, target, map);
        }

        // This signal tells pgbench that its time is over.
        using var signal = new ChildProcess("sh", "-c", $"kill -ALRM {pgbench.Id}");
        var processed = Number((await pgbench.LineAsync("actually processed")).Split(": ")[1]);
        await SucceedAsync(pgbench);
        output.WriteLine(pgbench.Output);
        Assert.Equal(processed + inserts.Count, Number(await site.A.SqlAsync(map.Database, Count)));
    }

    [ProxyFact(Bouncer.Program)]
    public async Task A_pause_outlasts_its_follower_and_ends_with_an_abort()
    {
        var map = await site.CreateMapAsync();
        await using var bouncer = await Bouncer.StartAsync(site, map);
        await map.InterruptAsync("b", isOnline: false, MoveStep.Closed);
        var insert = await bouncer.InsertWhilePausedAsync();
        await bouncer.RestartFollowerAsync(site.Cluster);
        Assert.Null(await bouncer.Follower.SettleAsync());
        await map.SucceedAsync("abort", "0");
        await SucceedAsync(insert);
        Assert.Equal("1", await site.A.SqlAsync(map.Database, Count));
    }

    [ProxyFact(Bouncer.Program)]
    public async Task The_pause_of_a_killed_move_ends_and_the_repeated_move_pauses_again()
    {
        var map = await site.CreateMapAsync();
        await using var bouncer = await Bouncer.StartAsync(site, map);
        await map.InterruptAsync("b", isOnline: true, MoveStep.Announced);
        await SucceedAsync(await AfterPauseAsync(bouncer));
        await bouncer.LogAsync("RESUME");

        await map.InterruptAsync("b", isOnline: true, MoveStep.Closed);
        Assert.Equal(
            2, bouncer.Follower.Lines.All.Count(line => line.EndsWith(map.Database, StringComparison.Ordinal)));
        var waiting = await AfterPauseAsync(bouncer);
        await bouncer.LogAsync("RESUME");
        await bouncer.Follower.Lines.WhenAsync($"run `sampan shards move {map.Name} 0 --to b` again");

        // PgBouncer continues to connect for a client that waits.
        await map.SucceedAsync("abort", "0");
        await SucceedAsync(waiting);
    }

    [ProxyFact(Bouncer.Program)]
    public async Task Clients_find_a_shard_that_a_killed_move_has_opened()
    {
        var map = await site.CreateMapAsync();
        await using var bouncer = await Bouncer.StartAsync(site, map);
        await map.InterruptAsync("b", isOnline: false, MoveStep.Opened);
        await SucceedAsync(await AfterPauseAsync(bouncer));
        Assert.Equal(("a,b", "1"), (await map.PlacesAsync(), await site.B.SqlAsync(map.Database, Count)));
    }

    [ProxyFact(Bouncer.Program)]
    public async Task A_release_is_not_in_use_while_the_pause_waits_and_the_next_one_ends_the_wait()
    {
        var map = await site.CreateMapAsync();
        await using var bouncer = await Bouncer.StartAsync(site, map);
        var open = bouncer.Start("psql", "-X");
        await open.Input.WriteLineAsync("BEGIN;");
        await open.LineAsync("BEGIN");

        var release = await map.Run.Document.PlaceAsync("0", "a,b", "announced", default);
        await bouncer.LogAsync($"PAUSE '{map.Database}'");
        var insert = await bouncer.InsertWhilePausedAsync();
        Assert.Equal(release - 1, await bouncer.Follower.ReadReleaseAsync());

        await map.Run.Document.PlaceAsync("0", "a", "aborted", default);
        await SucceedAsync(insert);
        Assert.Null(await bouncer.Follower.SettleAsync());
    }

    [ProxyFact(Bouncer.Program)]
    public async Task A_shard_is_not_closed_if_the_script_fails()
    {
        var map = await site.CreateMapAsync();
        await using var bouncer = await Bouncer.StartAsync(site, map);
        await File.WriteAllTextAsync(bouncer.Fault, string.Empty);
        var failure = await Assert.ThrowsAsync<ShardsException>(() => map.MoveAsync(
            "b", isOnline: false,
            step => step == MoveStep.Closed ? throw new EndOfStreamException() : Task.CompletedTask));
        Assert.Contains("run exited with code 3.", failure.Message, StringComparison.Ordinal);
        Assert.Equal("a", await map.PlacesAsync());
        await SucceedAsync(bouncer.Start("psql", "-X", "-c", Count));
    }

    [ProxyFact(Bouncer.Program)]
    public async Task A_follower_without_a_cluster_ends_an_earlier_pause()
    {
        var map = await site.CreateMapAsync();
        using var away = new EtcdConnection(new EtcdClientOptions { Endpoints = [$"127.0.0.1:{Ports.Take(1)[0]}"] });
        await using var bouncer = await Bouncer.StartAsync(site, map);
        await map.Run.Document.PlaceAsync("0", "a,b", "announced", default);
        await bouncer.Follower.SettleAsync();
        await bouncer.RestartFollowerAsync(away);
        await SucceedAsync(await AfterPauseAsync(bouncer));
    }

    private static int Number(string? text) => int.Parse(text ?? string.Empty, CultureInfo.InvariantCulture);

    private static async Task SucceedAsync(ChildProcess client) =>
        Assert.True(await client.EndAsync() == 0, client.Output);

    // Returns a client that has waited until the pause timed out.
    private static async Task<ChildProcess> AfterPauseAsync(Bouncer bouncer)
    {
        var insert = await bouncer.InsertWhilePausedAsync();
        await bouncer.Follower.Time.ElapseAsync(RunningFollower.PauseTimeout);
        return insert;
    }

    private static async Task UntilWrittenAsync(ChildProcess pgbench, Postgres server, TestMap map)
    {
        await using var connection = await server.OpenAsync(map.Database);
        var wanted = Number(await connection.SqlAsync(Count)) + 10;
        await pgbench.WhileRunningAsync(
            connection.SqlAsync(
                $"DO $$ BEGIN WHILE ({Count}) < {wanted} LOOP PERFORM pg_sleep(0.02); END LOOP; END $$"));
    }
}
