using System.Security.Cryptography;

namespace Sampan.Sharding.Administration;

/// <summary>Suspends and removes tenants, for applications and for the CLI.</summary>
internal static class TenantChanges
{
    /// <summary>Throws if the map has numbered shards.</summary>
    public static void CheckHasTenants(ShardMap map)
    {
        if (map.Count is not null)
        {
            throw new ShardsException($"{map.Name} has {map.Count} numbered shards, so it cannot have tenants.");
        }
    }

    /// <summary>Suspends or resumes a tenant. Returns the release that has the change.</summary>
    public static async Task<int> SetSuspendedAsync(ShardsRun run, string tenant, bool isSuspended)
    {
        var notes = new MapNotes(run);
        var (release, (map, stamp)) = await run.Document.ChangeAndGetAsync(
            values =>
            {
                var now = run.Document.Parse(values);
                CheckExists(now, tenant);
                Mark(run, values, tenant, isSuspended);
                return (now, notes.Stamp(values, MapNotes.Tenants, tenant));
            },
            $"{(isSuspended ? "suspend" : "resume")} tenant {tenant}",
            run.Cancellation).ConfigureAwait(false);
        var state = isSuspended ? NoteState.Suspended : NoteState.Active;
        var note = new MapNote(run.Document.Path, map.DatabaseOf(tenant), tenant, state, stamp);
        await notes.WriteAsync(map, map.Places[tenant], note).ConfigureAwait(false);
        return release;
    }

    /// <summary>Removes a tenant, or finishes an interrupted removal. Returns the release without the tenant.</summary>
    public static async Task<int> RemoveAsync(ShardsRun run, string tenant)
    {
        // 1. The shard's lock keeps moves away, which would put the tenant back into the map.
        // 2. The suspension makes requests fail at once. Otherwise they would search for the renamed database.
        // 3. After the renaming, not even an instance with an outdated map can open the database.
        // 4. Only then does the name become free for a new tenant.
        var map = await run.Document.ReadAsync(run.Cancellation).ConfigureAwait(false);
        CheckExists(map, tenant);
        var name = map.DatabaseOf(tenant);
        var servers = await MapServers.ConnectAsync(run, map).ConfigureAwait(false);
        await using var closing = servers.ConfigureAwait(false);
        var databases = await LockAsync(servers, tenant).ConfigureAwait(false);
        var suspension = await ChangeAsync("suspend", values => Mark(run, values, tenant, isSuspended: true))
            .ConfigureAwait(false);
        await ConfirmAsync(run, suspension).ConfigureAwait(false);
        foreach (var open in databases.Where(database => database.State == DatabaseState.Open))
        {
            await UnsentMessages.WaitAsync(run, servers[open.Server], open, tenant).ConfigureAwait(false);
        }

        foreach (var (index, database) in databases.Index())
        {
            var id = MoveId.Create(run.Time.GetUtcNow().AddMilliseconds(index));
            var removed = await servers[database.Server]
                .RenameAsync(database, database with { State = DatabaseState.Removed, Move = id }, run.CloseDelay)
                .ConfigureAwait(false);
            await run.SayAsync($"Renamed {database} to {removed.Name}.").ConfigureAwait(false);
            await UnsentMessages.ReportAsync(run, servers[database.Server], removed).ConfigureAwait(false);
            await run.ReachedAsync(MoveStep.Closed).ConfigureAwait(false);
        }

        return await ChangeAsync("remove", values => Forget(run, values, map, tenant)).ConfigureAwait(false);

        // Another caller can have removed the tenant, and a third can have added a new tenant with its name.
        Task<int> ChangeAsync(string verb, Action<SortedDictionary<string, string?>> change) =>
            run.Document.ChangeAsync(
                values =>
                {
                    if (run.Document.Parse(values) is var now && now.Places.ContainsKey(tenant)
                        && string.Equals(now.DatabaseOf(tenant), name, StringComparison.Ordinal))
                    {
                        change(values);
                    }
                },
                $"{verb} tenant {tenant}",
                run.Cancellation);
    }

    /// <summary>Deletes a tenant whose databases are renamed from the values of its map.</summary>
    public static void Forget(ShardsRun run, SortedDictionary<string, string?> values, ShardMap map, string tenant)
    {
        values.Remove(run.Document.Setting($"Places:{tenant}"));
        values.Remove(run.Document.Setting($"Databases:{tenant}"));
        values.Remove(new MapNotes(run).SettingOf(MapNotes.Tenants, tenant));
        Mark(run, values, tenant, isSuspended: false);
        if (!map.Databases.ContainsKey(tenant) || !TenantCreation.IsUniqueName(map.Name, map.DatabaseOf(tenant)))
        {
            MarkRemoved(run, values, tenant, map.DatabaseOf(tenant));
        }
    }

    /// <summary>Remembers a name. A restore can bring it back, and <c>add</c> adopts existing databases.</summary>
    public static void MarkRemoved(ShardsRun run, IDictionary<string, string?> values, string tenant, string database)
    {
        var key = $"{tenant}.{RandomNumberGenerator.GetHexString(9, lowercase: true)}";
        MapMarks.Set(values, run.Document.Name, nameof(MapMarks.Removed), key, database);
    }

    /// <summary>Waits until all running instances use a release. Returns null, or a warning if some may not.</summary>
    public static async Task<string?> ConfirmAsync(ShardsRun run, int release)
    {
        try
        {
            var late = await run.Document.WaitForAsync(release, run.AnnounceTimeout, run.Cancellation)
                .ConfigureAwait(false);
            return late is [] ? null : $"These instances have not confirmed the change: {string.Join(", ", late)}.";
        }
        catch (ShardsException exception)
        {
            return exception.Message;
        }
        catch (EtcdException exception)
        {
            return $"The state of the instances cannot be read: {exception.Message}";
        }
    }

    private static void Mark(ShardsRun run, IDictionary<string, string?> values, string tenant, bool isSuspended) =>
        MapMarks.Set(values, run.Document.Name, nameof(MapMarks.Suspended), tenant, isSuspended ? "true" : null);

    private static void CheckExists(ShardMap map, string tenant)
    {
        CheckHasTenants(map);
        _ = map.Find(tenant) ?? throw ShardRouter.Unknown(map, tenant);
    }

    // Returns the databases with the tenant's data. The open one is last, so that it gets the newest ID.
    private static async Task<ShardDatabase[]> LockAsync(MapServers servers, string tenant)
    {
        if (servers.Failures.Count > 0)
        {
            throw new ShardsException(
                $"{string.Join(' ', servers.Failures.Values)} All servers must answer, because each can have data of "
                + $"{tenant}. Until then, you can suspend the tenant.");
        }

        await servers.LockAsync(tenant).ConfigureAwait(false);
        var state = (await servers.ReadStatesAsync().ConfigureAwait(false))[tenant];
        return state.Copies is [var copy, ..]
            ? throw new ShardsException(
                $"The move of {tenant} to {copy.Server} is not finished. Run `sampan shards abort {servers.Map.Name} "
                + $"{tenant}` first.")
            : [.. state.Databases.Where(one => one.State == DatabaseState.Out), .. state.Open];
    }
}
