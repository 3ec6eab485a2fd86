using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary><c>sampan shards reconcile</c>: gives a restored map its later changes. It changes no database.</summary>
/// <remarks>
/// 1. A first comparison without locks finds the shards that differ, including those that are being changed.
/// 2. Sign-ups, moves and removals hold the lock of their database until the map has their change. So the command
///    takes these locks, and then compares the databases with the newest map again.
/// 3. Suspensions and drains take no lock. Their stamps decide, as <see cref="MapNotes"/> explains.
/// </remarks>
internal sealed class MapReconciliation(ShardsRun run)
{
    // PostgreSQL has space for only a few thousand locks.
    private const int BatchShards = 200;

    private readonly List<string> _problems = [];
    private int _changes;

    /// <summary>Makes all changes that are certain, and then throws if an administrator must decide others.</summary>
    public async Task RunAsync(bool isDryRun)
    {
        var map = await run.Document.ReadAsync(run.Cancellation).ConfigureAwait(false);
        var servers = await MapServers.ConnectAsync(run, map).ConfigureAwait(false);
        await using var closing = servers.ConfigureAwait(false);
        var values = await run.Document.ReadValuesAsync(run.Cancellation).ConfigureAwait(false);
        var found = await ServerContents.ReadAsync(run, servers).ConfigureAwait(false);
        var plan = new MapRepair(run, found, values);
        CheckServers(servers, plan);
        var differing = plan.Shards.Where(plan.MaybeRepair).ToList();
        if (isDryRun)
        {
            plan.RepairServers();
            await ReportAsync(plan).ConfigureAwait(false);
        }
        else
        {
            foreach (var shards in differing.Chunk(BatchShards))
            {
                var databases = shards.SelectMany(one => found.DatabasesOf(plan.Map, one));
                await RepairAsync(servers, shards, databases.ToHashSet(StringComparer.Ordinal))
                    .ConfigureAwait(false);
            }

            var release = await ChangeAsync(found, repair => repair.RepairServers()).ConfigureAwait(false);
            if (_changes > 0 && await TenantChanges.ConfirmAsync(run, release).ConfigureAwait(false) is { } warning)
            {
                await run.SayAsync(warning).ConfigureAwait(false);
            }
        }

        await ReportSkippedAsync(found, run.Document.Parse(values)).ConfigureAwait(false);
        await run.SayAsync($"Changes of {map.Name}{(isDryRun ? " that are needed" : null)}: {_changes}.")
            .ConfigureAwait(false);
        if (_problems.Count > 0)
        {
            await run.SayAsync(string.Join('\n', _problems)).ConfigureAwait(false);
            throw new ShardsException($"{map.Name} has problems. Solve them, and run the command again.");
        }
    }

    private static void CheckServers(MapServers servers, MapRepair plan)
    {
        // A note has no address. Otherwise, a role that can write one could make the command send its password there.
        var isRetired = plan.LostServerNotes.ToLookup(note => note.State == NoteState.Retired);
        var retired = isRetired[true].Select(note => note.Name);
        List<string> problems =
        [
            .. servers.Failures.ExceptBy(retired, failure => failure.Key, StringComparer.Ordinal)
                .Select(failure => $"{failure.Value} All servers must answer."),
            .. isRetired[false].Where(note => !plan.Map.Servers.ContainsKey(note.Name)).Select(note =>
                $"Server {note.Name} was added after the backup. Add it again with `sampan shards add {plan.Map.Name} "
                + $"--server \"{note.Name}=Host=...\"`"
                + (note.State == NoteState.Drained ? ", and drain it after you have reconciled the map." : ".")),
        ];
        if (problems.Count > 0)
        {
            throw new ShardsException($"{string.Join(' ', problems)} Nothing was changed.");
        }
    }

    private async Task RepairAsync(MapServers servers, string[] shards, HashSet<string> databases)
    {
        await servers.LockAsync($"map {servers.Map.Name}", servers.Map.Name).ConfigureAwait(false);
        foreach (var database in databases)
        {
            await servers.LockAsync(database, database).ConfigureAwait(false);
        }

        var found = await ServerContents.ReadAsync(run, servers).ConfigureAwait(false);
        await ChangeAsync(found, repair =>
        {
            foreach (var shard in shards)
            {
                if (databases.IsSupersetOf(found.DatabasesOf(repair.Map, shard)))
                {
                    repair.MaybeRepair(shard);
                }
                else
                {
                    repair.Problems.Add($"Tenant {shard} got another database while the command was running.");
                }
            }
        }).ConfigureAwait(false);
        await Task.WhenAll(servers.Answering.Select(one => one.Session.RunAsync("SELECT pg_advisory_unlock_all()")))
            .ConfigureAwait(false);
    }

    private async Task<int> ChangeAsync(ServerContents found, Action<MapRepair> change)
    {
        var (release, repair) = await run.Document.ChangeAndGetAsync(
            values =>
            {
                var attempt = new MapRepair(run, found, values);
                change(attempt);
                return attempt;
            },
            "reconcile",
            run.Cancellation).ConfigureAwait(false);
        await ReportAsync(repair).ConfigureAwait(false);
        return release;
    }

    private Task ReportAsync(MapRepair repair)
    {
        _changes += repair.Changes.Count;
        _problems.AddRange(repair.Problems);
        return repair.Changes is [] ? Task.CompletedTask : run.SayAsync(string.Join('\n', repair.Changes));
    }

    private async Task ReportSkippedAsync(ServerContents found, Sharding.ShardMap map)
    {
        foreach (var database in found.ByTenant.SelectMany(names => names)
            .Where(name => map.Count is null && map.FindByDatabase(name) is null)
            .SelectMany(name => found.StateOf(name).Open))
        {
            await run.SayAsync(
                $"Skipped {database}. If it has a tenant's data, `sampan shards add {map.Name} --names "
                + $"TENANT={database.Name}` adds it.").ConfigureAwait(false);
        }
    }
}
