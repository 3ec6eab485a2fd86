using System.Globalization;
using Sampan.Sharding;
using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>
/// Creates a map, or adds servers and tenants to one. Databases that exist are used where they are. The map is
/// published last, so an interrupted command can be run again.
/// </summary>
internal sealed class MapCreation(ShardsRun run)
{
    // The tenants whose database must already exist.
    private readonly HashSet<string> _adopted = new(StringComparer.Ordinal);

    /// <summary>New servers, as <c>NAME=CONNECTION</c>.</summary>
    public IReadOnlyList<string> Servers { get; init; } = [];

    /// <summary>The number of shards of a new map.</summary>
    public int? Count { get; init; }

    /// <summary>New tenants, as <c>TENANT</c>, or as <c>TENANT=DATABASE</c> for an existing database.</summary>
    public IReadOnlyList<string> Tenants { get; init; } = [];

    /// <summary>The script for new databases.</summary>
    public string? Schema { get; init; }

    /// <summary>The server for new databases; null for the one with the fewest shards.</summary>
    public string? On { get; init; }

    /// <summary>Runs <c>create</c> or <c>add</c>.</summary>
    public async Task RunAsync(bool isNew)
    {
        var document = run.Document;
        var values = await document.ReadValuesAsync(run.Cancellation).ConfigureAwait(false);
        if (isNew == values.Count > 0)
        {
            throw new ShardsException(isNew
                ? $"The shard map {document.Name} exists. `sampan shards add {document.Name}` adds servers and tenants."
                : $"There is no shard map {document.Name}. `sampan shards create` makes one.");
        }

        var before = isNew ? null : document.Parse(values);
        var (changes, shards) = Plan(before);
        var map = document.Parse(values.Concat(changes));
        var on = On is null ? null : ShardsRun.ServerOf(map, "--on", On);
        if (on is not null)
        {
            ShardsRun.CheckNotDrained(map, on);
        }

        var servers = await MapServers.ConnectAsync(run, map).ConfigureAwait(false);
        await using var closing = servers.ConfigureAwait(false);
        await CheckAnswersAsync(servers, on).ConfigureAwait(false);
        var states = await CheckAsync(servers, shards).ConfigureAwait(false);
        var loads = map.Servers.Keys.ToDictionary(
            server => server,
            server => servers.Failures.ContainsKey(server)
                ? before?.Places.Values.Count(places => string.Equals(places[0], server, StringComparison.Ordinal)) ?? 0
                : states.Values.Count(state => state.Current?.IsOn(server) ?? false),
            StringComparer.Ordinal);
        foreach (var shard in shards)
        {
            var server = states[shard].Current?.Server ?? on
                ?? loads.Keys.Except(map.Marks.Drained, StringComparer.Ordinal).MinBy(name => loads[name])
                ?? throw ShardsRun.NoServer(map, []);
            if (states[shard].Current is null)
            {
                await CreateAsync(servers[server], map.DatabaseOf(shard)).ConfigureAwait(false);
                await run.SayAsync($"Created {map.DatabaseOf(shard)} on {server}.").ConfigureAwait(false);
                loads[server]++;
            }

            changes[document.Setting($"Places:{shard}")] = server;
        }

        await PublishAsync(servers, changes, shards, isNew).ConfigureAwait(false);
        var found = shards.Count(shard => states[shard].Current is not null);
        await run.SayAsync(
            $"Databases created: {shards.Count - found}; found: {found}. Shards of {map.Name}: "
            + $"{string.Join(", ", loads.Select(load => $"{load.Value} on {load.Key}"))}.").ConfigureAwait(false);
        if (map.Shards.Count == 0)
        {
            await run.SayAsync($"{map.Name} has no tenants yet. `sampan shards add {map.Name} --names` adds them.")
                .ConfigureAwait(false);
        }
    }

    private static (string Name, string? Value) Split(string text) =>
        text.Split('=', 2, StringSplitOptions.TrimEntries) is var parts
            && parts[0].Contains(':', StringComparison.Ordinal)
            ? throw new ShardsException(
                $"'{parts[0].Split(':')[0]}:...' is not a valid name. Names cannot contain ':'.")
            : (parts[0].ToLowerInvariant(), parts.ElementAtOrDefault(1));

    private async Task PublishAsync(
        MapServers servers, Dictionary<string, string?> changes, List<string> shards, bool isNew)
    {
        var (notes, map) = (new MapNotes(run), servers.Map);
        var (_, added) = await run.Document.ChangeAndGetAsync(
            values =>
            {
                Apply(values, changes, shards);
                return Servers.Select(one => notes.StampServer(values, Split(one).Name, NoteState.Active)).ToList();
            },
            isNew ? "create" : "add",
            run.Cancellation).ConfigureAwait(false);

        // Each backup that has the map has its first servers.
        foreach (var note in isNew ? [] : added)
        {
            await notes.WriteAsync(map, map.Servers.Keys, note).ConfigureAwait(false);
        }

        foreach (var tenant in map.Count is null ? shards : [])
        {
            var server = servers[changes[run.Document.Setting($"Places:{tenant}")] ?? string.Empty];
            await notes.WriteTenantAsync(server, tenant, map.DatabaseOf(tenant)).ConfigureAwait(false);
        }
    }

    // Since the first read, an application can have added one of the tenants, or a server can have been drained.
    private void Apply(
        SortedDictionary<string, string?> values, Dictionary<string, string?> changes, List<string> shards)
    {
        if (values.Count > 0 && run.Document.Parse(values) is var now)
        {
            foreach (var shard in shards)
            {
                var database = changes.GetValueOrDefault(run.Document.Setting($"Databases:{shard}"));
                if (now.Places.ContainsKey(shard)
                    && !string.Equals(now.Databases.GetValueOrDefault(shard), database, StringComparison.Ordinal))
                {
                    throw new ShardsException($"There is a tenant {shard} already.");
                }

                ShardsRun.CheckNotDrained(now, changes[run.Document.Setting($"Places:{shard}")] ?? string.Empty);
                MapMarks.Set(values, now.Name, nameof(MapMarks.Suspended), shard, value: null);
            }
        }

        foreach (var (setting, value) in changes)
        {
            values[setting] = value;
        }
    }

    // The places are provisional. With them, the map can be checked before any server is asked.
    private (Dictionary<string, string?> Changes, List<string> Shards) Plan(ShardMap? before)
    {
        var changes = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, connection) in Servers.Select(Split))
        {
            CheckServer(name, connection);
            if ((before?.Servers.ContainsKey(name) ?? false)
                || !changes.TryAdd(run.Document.Setting($"Servers:{name}"), connection))
            {
                throw new ShardsException(
                    $"There is a server {name} already. `sampan config set {ShardMap.DocumentOf(run.Document.Name)} "
                    + $"{run.Document.Setting($"Servers:{name}")}=...` changes its connection string.");
            }
        }

        if (before is not null && Tenants.Count > 0)
        {
            TenantChanges.CheckHasTenants(before);
        }

        var shards = Enumerable.Range(0, Count ?? 0).Select(number => number.ToString(CultureInfo.InvariantCulture))
            .ToList();
        if (Count is { } count)
        {
            changes[run.Document.Setting("Count")] = count.ToString(CultureInfo.InvariantCulture);
        }

        foreach (var (tenant, database) in Tenants.Select(Split))
        {
            if (before?.Find(tenant) is not null || shards.Contains(tenant))
            {
                throw new ShardsException($"There is a tenant {tenant} already.");
            }

            shards.Add(tenant);
            if (database is not null)
            {
                changes[run.Document.Setting($"Databases:{tenant}")] = database;
                _adopted.Add(tenant);
            }
            else if (before?.Marks.Removed.Contains(before.DatabaseOf(tenant)) ?? false)
            {
                changes[run.Document.Setting($"Databases:{tenant}")] = TenantCreation.UniqueName(before.Name, tenant);
            }
        }

        var first = before?.Servers.Keys.First() ?? Split(Servers[0]).Name;
        shards.ForEach(shard => changes[run.Document.Setting($"Places:{shard}")] = first);
        return (changes, shards);
    }

    private void CheckServer(string name, string? connection)
    {
        if (connection is null || name is "host" or "server")
        {
            throw new ShardsException(
                "--server needs a name and a connection string, as in \"a=Host=10.0.0.1;Port=5432\".");
        }

        var settings = ShardMapReader.Parse($"--server {name}", connection);
        if (settings.Password is not null || settings.SslPassword is not null)
        {
            throw new ShardsException(
                $"--server {name} has a password, which every application could read in the map and its history. Pass "
                + $"it to the command with {(settings.Password is null ? "--connection" : "PGPASSWORD or ~/.pgpass")}, "
                + $"and to applications with ConnectionStrings:{run.Document.Name}.");
        }

        if (settings.Database is not null)
        {
            throw new ShardsException($"--server {name} has a Database. Remove Database: each shard has its own.");
        }
    }

    // A new database must not hide one with data, so all servers must answer, unless --on says where tenants belong.
    private async Task CheckAnswersAsync(MapServers servers, string? on)
    {
        if (servers.Failures.Count == 0)
        {
            return;
        }

        var failures = string.Join(' ', servers.Failures.Values);
        var hasOnlyNewTenants = Servers.Count == 0 && _adopted.Count == 0;
        if (!hasOnlyNewTenants || on is null || servers.Failures.ContainsKey(on))
        {
            throw new ShardsException($"{failures} All servers must answer" + (hasOnlyNewTenants
                ? ". For tenants that have no database yet, name a server that answers with --on."
                : "."));
        }

        await run.SayAsync(
            $"{failures} Existing databases were not searched there; run `sampan shards check {servers.Map.Name}` "
            + "when all servers answer.").ConfigureAwait(false);
    }

    private async Task<Dictionary<string, ShardState>> CheckAsync(MapServers servers, List<string> shards)
    {
        var map = servers.Map;
        var probe = Guid.NewGuid().ToString();
        foreach (var server in servers.Answering)
        {
            if (!await server.TryLockAsync(probe, TimeSpan.Zero).ConfigureAwait(false))
            {
                throw new ShardsException($"Server {server.Name} is the same as another one of the map; name it once.");
            }
        }

        await servers.LockAsync($"map {map.Name}", map.Name).ConfigureAwait(false);
        var states = await servers.ReadStatesAsync().ConfigureAwait(false);
        foreach (var shard in shards.Where(shard => states[shard].Current is null))
        {
            var database = map.DatabaseOf(shard);
            var others = states[shard].Databases.Where(one => one.State != DatabaseState.New).ToList();
            if (others.Count > 0 || _adopted.Contains(shard)
                || ShardDatabase.Parse(string.Empty, database).State != DatabaseState.Open)
            {
                throw new ShardsException(others.Count > 0
                    ? $"{shard} cannot be added, because of {string.Join(" and ", others)}. Keep one database with the "
                        + $"name {database}, or none."
                    : $"No server has the database {database} of {shard}. Check its name; case matters.");
            }
        }

        return states;
    }

    // Under its own name, a database always has the whole schema.
    private async Task CreateAsync(DatabaseServer server, string name)
    {
        var database = new ShardDatabase(server.Name, name, DatabaseState.New, MoveId.Create(run.Time.GetUtcNow()));
        await server.Session.RunAsync($"CREATE DATABASE {DbSession.Name(database.Name)}").ConfigureAwait(false);
        try
        {
            if (Schema is not null)
            {
                await PostgresTools.RunScriptAsync(server, database.Name, Schema, run.Cancellation)
                    .ConfigureAwait(false);
            }
        }
        catch (ShardsException exception)
        {
            await server.DropAsync(database).ConfigureAwait(false);
            throw new ShardsException(
                $"The schema of {name} cannot be created on {server.Name}: "
                + exception.Message.Replace("psql:<stdin>:", "line ", StringComparison.Ordinal));
        }

        await server.RenameAsync(database, database.Opened()).ConfigureAwait(false);
    }
}
