using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary><c>sampan shards list</c>, <c>check</c> and <c>clean</c>: compare the map with the servers.</summary>
internal sealed class MapInspection(ShardsRun run, MapServers servers)
{
    private Sharding.ShardMap Map => servers.Map;

    /// <summary>Returns a row for each shard.</summary>
    public async Task<List<ShardRow>> ListAsync()
    {
        var states = await servers.ReadStatesAsync().ConfigureAwait(false);
        var sizes = new Dictionary<string, Dictionary<string, long>>(StringComparer.Ordinal);
        foreach (var group in states.Values.Select(state => state.Current).OfType<ShardDatabase>()
            .GroupBy(one => one.Server, StringComparer.Ordinal))
        {
            sizes[group.Key] = await servers[group.Key].ReadSizesAsync(group).ConfigureAwait(false);
        }

        return
        [
            .. Map.Shards.Select(shard => new ShardRow(
                Map.Name,
                shard,
                Map.DatabaseOf(shard),
                states[shard].Current?.Server ?? Map.Places[shard][0],
                states[shard].Current is { } one && sizes[one.Server].TryGetValue(one.Name, out var size) ? size : null,
                Describe(shard, states[shard]) + (Map.Marks.Suspended.Contains(shard) ? "; suspended" : string.Empty))),
        ];
    }

    /// <summary>Prints each problem with its remedy. Returns whether none is left.</summary>
    public async Task<bool> CheckAsync(bool isFixing)
    {
        var problems = servers.Failures.Values.ToList();
        var slots = new HashSet<string>(StringComparer.Ordinal);
        foreach (var server in servers.Answering)
        {
            slots.UnionWith(await server.Session.ListAsync(
                $"SELECT database::text FROM pg_replication_slots s WHERE {LogicalReplication.IsOwnSlot}")
                .ConfigureAwait(false));
        }

        var moves = await ReadMovesAsync().ConfigureAwait(false);
        foreach (var (shard, found) in await servers.ReadStatesAsync().ConfigureAwait(false))
        {
            var state = isFixing && found.Open.Any(one => !one.IsAt(Map.Places[shard]))
                ? await FixAsync(shard).ConfigureAwait(false)
                : (State: found, Places: Map.Places[shard]);
            if (FindProblem(shard, state.State, state.Places, slots, moves.GetValueOrDefault(shard)) is { } problem)
            {
                problems.Add(problem);
            }
        }

        var used = Map.Shards.Select(Map.DatabaseOf).ToHashSet(StringComparer.Ordinal);
        foreach (var server in Map.Count is null ? servers.Answering : [])
        {
            problems.AddRange(
                from one in await server.ReadDatabasesAsync().ConfigureAwait(false)
                where one.State == DatabaseState.Open && !used.Contains(one.Name)
                    && TenantCreation.IsUniqueName(Map.Name, one.Name)
                select $"{one} {Unmapped(one)}.");
        }

        foreach (var server in Map.Servers.Keys.Where(Map.Marks.Drained.Contains))
        {
            await run.SayAsync($"Server {server} is drained, and gets no new shards.").ConfigureAwait(false);
            if (Map.Places.Values.Any(places => places.Contains(server)))
            {
                problems.Add($"{server} still has shards. `sampan shards drain {Map.Name} {server}` moves them.");
            }
        }

        await run.SayAsync(problems.Count > 0
            ? string.Join('\n', problems)
            : $"Each shard of {Map.Name} is open on one server, as the map says.").ConfigureAwait(false);
        return problems.Count == 0;
    }

    /// <summary>Deletes old closed databases of open shards, and the databases of removed tenants.</summary>
    public async Task CleanAsync(TimeSpan age)
    {
        var (deleted, kept) = await CleanTenantsAsync(age).ConfigureAwait(false);
        var now = run.Time.GetUtcNow();
        bool IsOld(ShardDatabase one) => now - MoveId.TimeOf(one.Move) >= age;
        static bool IsUnused(ShardDatabase one) => one.State is DatabaseState.Out or DatabaseState.New;
        foreach (var (shard, found) in await servers.ReadStatesAsync().ConfigureAwait(false))
        {
            var state = found;
            if (state.Databases.Any(one => IsUnused(one) && IsOld(one)))
            {
                await servers.LockAsync(shard).ConfigureAwait(false);
                state = (await servers.ReadStatesAsync().ConfigureAwait(false))[shard];
            }

            // In any other state, a closed database can have the newest data.
            var isSafe = state.Open is [var open] && open.IsAt(Map.Places[shard]);
            foreach (var database in state.Databases.Where(IsUnused))
            {
                if (isSafe && IsOld(database) && !state.HasCopy(database))
                {
                    await servers[database.Server].DropAsync(database).ConfigureAwait(false);
                    await run.SayAsync($"Deleted {database}.").ConfigureAwait(false);
                    deleted++;
                }
                else
                {
                    await run.SayAsync($"Kept {database}: " + (IsOld(database)
                        ? $"see `sampan shards check {Map.Name}`."
                        : $"its move began {Amounts.Age(now - MoveId.TimeOf(database.Move))} ago."))
                            .ConfigureAwait(false);
                    kept++;
                }
            }
        }

        await run.SayAsync($"Closed databases deleted: {deleted}; kept: {kept}.").ConfigureAwait(false);
    }

    // Deletes what removed tenants and interrupted sign-ups have left.
    private async Task<(int Deleted, int Kept)> CleanTenantsAsync(TimeSpan age)
    {
        var (deleted, kept) = (0, 0);
        var used = Map.Shards.Select(Map.DatabaseOf).ToHashSet(StringComparer.Ordinal);

        // The name of any other database, such as crm_eu_new_customers, can look like one of these by chance.
        bool IsLeft(ShardDatabase one) => one.State is DatabaseState.Removed or DatabaseState.New or DatabaseState.Open
            && (used.Contains(one.OpenName)
                ? one.State == DatabaseState.Removed
                : TenantCreation.IsUniqueName(Map.Name, one.OpenName) || Map.Marks.Removed.Contains(one.OpenName));
        foreach (var server in Map.Count is null ? servers.Answering : [])
        {
            var all = await server.ReadDatabasesAsync().ConfigureAwait(false);
            foreach (var database in all.Where(IsLeft))
            {
                // An open database can be the only copy of a tenant that was deleted from the map by hand.
                var reason = database.State == DatabaseState.Open ? $"it {Unmapped(database)}"
                    : used.Contains(database.OpenName) ? "its tenant is in the map"
                    : run.Time.GetUtcNow() - MoveId.TimeOf(database.Move) is var passed && passed < age
                        ? $"it got this name {Amounts.Age(passed)} ago"
                    : await server.TryLockAsync(database.OpenName, TimeSpan.Zero).ConfigureAwait(false) ? null
                    : "its tenant is being changed";
                await (reason is null ? server.DropAsync(database) : Task.CompletedTask).ConfigureAwait(false);
                await run.SayAsync(reason is null ? $"Deleted {database}." : $"Kept {database}: {reason}.")
                    .ConfigureAwait(false);
                (deleted, kept) = reason is null ? (deleted + 1, kept) : (deleted, kept + 1);
            }
        }

        return (deleted, kept);
    }

    private string Unmapped(ShardDatabase database) =>
        "is not in the map, but can have a tenant's only data, for example after a restore of the cluster. "
        + $"`sampan shards reconcile {Map.Name}` or `sampan shards add {Map.Name} --names TENANT={database.Name}` "
        + "adds it";

    private string Describe(string shard, ShardState state) => (state.Current, state.Copies) switch
    {
        ({ State: DatabaseState.Out }, [var copy, ..]) => $"closed for a move to {copy.Server}",
        (not null, [var copy, ..]) => $"moving to {copy.Server}",
        ({ } open, _) => open.IsAt(Map.Places[shard])
            ? "open"
            : $"open; the map says {string.Join(',', Map.Places[shard])}",
        _ when state.Open is [_, _, ..] open => $"open on {string.Join(" and ", open.Select(one => one.Server))}",
        _ => Map.Places[shard].Any(servers.Failures.ContainsKey) ? "unknown: no connection" : "missing",
    };

    private async Task<Dictionary<string, MoveStatus>> ReadMovesAsync()
    {
        try
        {
            var all = await MoveStatus.ReadAsync(run.Document.Cluster.Connection, run.Cancellation)
                .ConfigureAwait(false);
            return all.Where(move => move.IsUnfinishedIn(Map)).ToDictionary(move => move.Shard, StringComparer.Ordinal);
        }
        catch (EtcdException denial) when (denial.IsAccessDenied)
        {
            // The databases show each move, only not whether its command runs.
            return new(StringComparer.Ordinal);
        }
    }

    private string? FindProblem(
        string shard, ShardState state, string[] places, HashSet<string> slots, MoveStatus? move)
    {
        var (subject, abort) = ($"Shard {shard} of {Map.Name}", $"`sampan shards abort {Map.Name} {shard}`");
        return (state.Current, state.Copies) switch
        {
            // The server's failure is reported once, not for each shard.
            (null, []) when state.Open is [] && places is [var only] && servers.Failures.ContainsKey(only) => null,
            (null, _) => servers.Explain(shard, state),
            (_, [var copy, ..]) =>
                $"{subject} is {Describe(shard, state)}. {MoveStatus.Advise(move, Map.Name, shard, copy.Server)}",
            ({ } open, _) when !open.IsAt(places) =>
                $"{subject} is open on {open.Server}, and the map says {string.Join(',', places)}. If {open.Server} "
                + $"has its newest data, `sampan shards move {Map.Name} {shard} --to {open.Server}` corrects the map.",
            _ when state.Databases.Any(one => slots.Contains(one.Name)) =>
                $"{subject} has the replication slot of a move, which keeps the server's log. {abort} drops it.",
            _ => null,
        };
    }

    // Closes the shard where the map does not place it, but only if its data is seen at the place of the map.
    private async Task<(ShardState State, string[] Places)> FixAsync(string shard)
    {
        await servers.LockAsync(shard).ConfigureAwait(false);
        var places = (await run.Document.ReadAsync(run.Cancellation).ConfigureAwait(false)).Places
            .GetValueOrDefault(shard, Map.Places[shard]);
        var state = (await servers.ReadStatesAsync().ConfigureAwait(false))[shard];
        if (new ShardState([.. state.Databases.Where(one => places.Contains(one.Server))]).Current is not null)
        {
            foreach (var open in state.Open.Where(one => !places.Contains(one.Server)))
            {
                var closed = await servers[open.Server].RenameAsync(
                    open, open.Closed(MoveId.Create(run.Time.GetUtcNow())))
                    .ConfigureAwait(false);
                await run.SayAsync($"Closed {open}; its name is now {closed.Name}.").ConfigureAwait(false);
            }

            state = (await servers.ReadStatesAsync().ConfigureAwait(false))[shard];
        }

        return (state, places);
    }
}
