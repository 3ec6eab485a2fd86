namespace Sampan.Sharding.Administration;

/// <summary>The servers of a map. A server that does not answer stops only the commands that need it.</summary>
internal sealed class MapServers : IAsyncDisposable
{
    private readonly ShardsRun _run;
    private readonly List<DatabaseServer> _servers = [];

    private MapServers(ShardsRun run, ShardMap map) => (_run, Map) = (run, map);

    /// <summary>The map.</summary>
    public ShardMap Map { get; }

    /// <summary>The servers that answer, in the order of their names.</summary>
    public IReadOnlyList<DatabaseServer> Answering => _servers;

    /// <summary>Why the others cannot be used, by their names.</summary>
    public SortedDictionary<string, string> Failures { get; } = new(StringComparer.Ordinal);

    /// <summary>The server with this name, which must answer.</summary>
    public DatabaseServer this[string name] =>
        _servers.Find(server => string.Equals(server.Name, name, StringComparison.Ordinal))
            ?? throw new ShardsException(Failures[name]);

    /// <summary>Connects to all servers at the same time.</summary>
    public static async Task<MapServers> ConnectAsync(ShardsRun run, ShardMap map)
    {
        var servers = new MapServers(run, map);
        var results = await Task.WhenAll(map.Servers.Keys.Select(server => TryConnectAsync(run, map, server)))
            .ConfigureAwait(false);
        servers._servers.AddRange(results.Select(result => result.Server).OfType<DatabaseServer>());
        foreach (var (name, result) in map.Servers.Keys.Zip(results).Where(pair => pair.Second.Server is null))
        {
            servers.Failures[name] = result.Failure;
        }

        return servers;
    }

    /// <summary>Keeps other commands away from a shard, until the end of this one.</summary>
    public Task LockAsync(string shard) => LockAsync(Map.DatabaseOf(shard), $"shard {shard} of {Map.Name}");

    /// <summary>Takes a lock on all servers that answer.</summary>
    public async Task LockAsync(string name, string subject)
    {
        foreach (var server in _servers)
        {
            if (!await server.TryLockAsync(name, _run.LockTimeout).ConfigureAwait(false))
            {
                throw new ShardsException(
                    $"Another command is changing {subject}, and holds its lock on server {server.Name}. Wait until it "
                    + "finishes, or stop it. pg_stat_activity shows its sessions with the name 'sampan shards'.");
            }
        }
    }

    /// <summary>Reads the state of each shard.</summary>
    public async Task<Dictionary<string, ShardState>> ReadStatesAsync()
    {
        var all = (await Task.WhenAll(_servers.Select(server => server.ReadDatabasesAsync())).ConfigureAwait(false))
            .SelectMany(databases => databases).ToLookup(database => database.OpenName, StringComparer.Ordinal);
        return Map.Shards.ToDictionary(
            shard => shard, shard => new ShardState([.. all[Map.DatabaseOf(shard)]]), StringComparer.Ordinal);
    }

    /// <summary>Reads the state of a shard. Throws, with the next step, unless one database has its data.</summary>
    public async Task<(ShardState State, ShardDatabase Current)> ReadStateAsync(string shard)
    {
        var state = (await ReadStatesAsync().ConfigureAwait(false))[shard];
        return (state, state.Current ?? throw new ShardsException(Explain(shard, state)));
    }

    /// <summary>Says why no single database has the data of a shard, and what to do.</summary>
    public string Explain(string shard, ShardState state)
    {
        var (subject, database) = ($"Shard {shard} of {Map.Name}", Map.DatabaseOf(shard));
        if (state.Open is [_, _, ..] open)
        {
            return $"{subject} is open on {string.Join(" and ", open.Select(one => one.Server))}, as after a restore "
                + $"from a backup. `sampan shards check {Map.Name} --fix` closes it where the map does not place it.";
        }

        if (state.Databases.Any(one => one.State == DatabaseState.Removed))
        {
            return $"{subject} is partly removed. `sampan shards remove {Map.Name} {shard}` finishes the removal.";
        }

        if (Failures.Count > 0)
        {
            return $"{subject} is open on no server that answers. {string.Join(' ', Failures.Values)} "
                + "Run the command again when all servers answer.";
        }

        return state.Databases.Where(one => one.State == DatabaseState.Out)
            .MaxBy(one => one.Move, StringComparer.Ordinal)
            is { } closed
            ? $"{subject} is closed, and the copy of its move is missing. If no server outside the map has newer data, "
                + $"open it on {closed.Server}: ALTER DATABASE {DbSession.Name(closed.Name)} RENAME TO "
                + $"{DbSession.Name(database)}."
            : $"{subject} has no database. Restore {database} on {Map.Places[shard][0]} from a backup.";
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
        {
            await server.Session.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Connects to one server, or returns why that failed. The caller disposes the session.</summary>
    public static async Task<(DatabaseServer? Server, string Failure)> TryConnectAsync(
        ShardsRun run, ShardMap map, string name)
    {
        var address = new ServerAddress(
            name, run.Servers?.GetValueOrDefault(name) ?? map.Servers[name], run.Connection);
        try
        {
            var session = await DbSession
                .OpenAsync(address.Name, address.Settings(), run.CreateSource, run.Cancellation)
                .ConfigureAwait(false);
            if (!await session.HoldsAsync("pg_is_in_recovery()").ConfigureAwait(false))
            {
                return (new DatabaseServer(address, session, run), string.Empty);
            }

            // The names on a standby can be outdated.
            await session.DisposeAsync().ConfigureAwait(false);
            return (null, $"Server {address.Name} is a standby; its Host must also name the primary.");
        }
        catch (ShardsException exception)
        {
            return (null, exception.Message);
        }
    }
}
