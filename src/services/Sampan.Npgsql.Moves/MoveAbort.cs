using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>Aborts the unfinished moves of a shard, and removes what moves have left.</summary>
internal static class MoveAbort
{
    /// <summary><c>sampan shards abort</c>. Returns a sentence about the result.</summary>
    public static async Task<string> RunAsync(ShardsRun run, Sharding.ShardMap map, string shard)
    {
        var servers = await MapServers.ConnectAsync(run, map).ConfigureAwait(false);
        await using var closing = servers.ConfigureAwait(false);
        await servers.LockAsync(shard).ConfigureAwait(false);
        var (state, _) = await servers.ReadStateAsync(shard).ConfigureAwait(false);
        var open = await RunAsync(run, servers, shard).ConfigureAwait(false);
        return $"Shard {shard} of {map.Name} is open on {open.Server}"
            + (state.Copies is [] ? "." : "; its move is aborted.")
            + string.Concat(servers.Failures.Keys.Where(map.Places[shard].Contains).Select(
                server => $" When {server} answers, `sampan shards abort {map.Name} {shard}` deletes a copy there."));
    }

    /// <summary>Leaves the shard open, without copies, and at its place in the map. The caller has its lock.</summary>
    public static async Task<ShardDatabase> RunAsync(ShardsRun run, MapServers servers, string shard)
    {
        // 1. The renaming of the copy decides the abort: no command can open it afterwards.
        // 2. Only then is the source opened again.
        // 3. The copy is deleted last, because its name is the proof of the abort.
        var (state, current) = await servers.ReadStateAsync(shard).ConfigureAwait(false);
        var copies = new List<ShardDatabase>();
        foreach (var copy in state.Copies)
        {
            copies.Add(copy.State == DatabaseState.In
                ? await RenameAsync(run, servers, copy).ConfigureAwait(false)
                : copy);
        }

        var source = servers[current.Server];
        if (current.State == DatabaseState.Out)
        {
            current = await source.RenameAsync(current, current.Opened()).ConfigureAwait(false);
            await run.ReachedAsync(MoveStep.Reopened).ConfigureAwait(false);
        }

        foreach (var copy in copies)
        {
            var replication = new LogicalReplication(servers, copy, run);
            await using var closing = replication.ConfigureAwait(false);
            await replication.DropAsync().ConfigureAwait(false);
        }

        foreach (var database in state.Databases.Where(one => one.State == DatabaseState.Out).Append(current))
        {
            await LogicalReplication.RemoveSourceAsync(servers[database.Server], database, run).ConfigureAwait(false);
        }

        await run.Document.PlaceAsync(shard, current.Server, $"shard {shard} is on {current.Server}", run.Cancellation)
            .ConfigureAwait(false);
        await run.ReachedAsync(MoveStep.Finished).ConfigureAwait(false);
        foreach (var copy in copies)
        {
            // After a failover to a standby that has the closed name, the proof is needed again.
            await Standbys.WaitAsync(source, closed: null, run).ConfigureAwait(false);
            await servers[copy.Server].DropAsync(copy).ConfigureAwait(false);
            await run.ReachedAsync(MoveStep.CopyDeleted).ConfigureAwait(false);
        }

        await MoveReport.EndAsync(run, shard).ConfigureAwait(false);
        return current;
    }

    private static async Task<ShardDatabase> RenameAsync(ShardsRun run, MapServers servers, ShardDatabase copy)
    {
        var replication = new LogicalReplication(servers, copy, run);
        await using (replication.ConfigureAwait(false))
        {
            await replication.PauseAsync().ConfigureAwait(false);
        }

        var aborted = await servers[copy.Server].RenameAsync(copy, copy with { State = DatabaseState.Aborted })
            .ConfigureAwait(false);
        await run.ReachedAsync(MoveStep.CopyAborted).ConfigureAwait(false);
        return aborted;
    }
}
