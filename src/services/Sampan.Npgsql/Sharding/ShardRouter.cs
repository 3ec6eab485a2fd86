using Microsoft.Extensions.Logging;
using Npgsql;

namespace Sampan.Sharding;

/// <summary>Opens a shard on the server that has it, also if the map names another one.</summary>
internal sealed class ShardRouter(ShardMap map, ShardPools pools, TimeProvider time, ILogger logger)
{
    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, string> _found = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ShardSearch> _searches = new(StringComparer.Ordinal);
    private ShardMap _map = map;

    /// <summary>The map in use.</summary>
    public ShardMap Map
    {
        get
        {
            lock (_gate)
            {
                return _map;
            }
        }
    }

    /// <summary>Uses a new map, and closes the pooled connections of the shards whose place has changed.</summary>
    public void Use(ShardMap next)
    {
        HashSet<string> changed;
        lock (_gate)
        {
            var moved = _map.Shards.Where(shard => !next.Places.TryGetValue(shard, out var places)
                || !places.SequenceEqual(_map.Places[shard], StringComparer.Ordinal));
            changed = [with(StringComparer.Ordinal), .. moved];
            foreach (var (shard, _) in _found.Where(
                found => changed.Contains(found.Key) || !next.Servers.ContainsKey(found.Value)).ToList())
            {
                _found.Remove(shard);
            }

            _map = next;
        }

        // If the shard returns to a server, its types have other OIDs than those that the data source has loaded.
        pools.Remove(route => changed.Contains(route.Shard)
            && !string.Equals(route.Server, next.Places.GetValueOrDefault(route.Shard)?[0], StringComparison.Ordinal));
        pools.Clear(route => changed.Contains(route.Shard));
    }

    /// <summary>
    /// Where the next connection to a shard goes. The server that is about to close the shard gets no pooled
    /// connections: running transactions then end by themselves, and new ones wait for the move.
    /// </summary>
    public ShardRoute RouteOf(string shard)
    {
        lock (_gate)
        {
            var places = _map.Places.GetValueOrDefault(shard) ?? throw Unknown(_map, shard);
            var server = _found.GetValueOrDefault(shard) ?? places[0];
            return new ShardRoute(
                shard,
                _map.DatabaseOf(shard),
                server,
                IsPooled: places.Length == 1 || !string.Equals(server, places[0], StringComparison.Ordinal));
        }
    }

    /// <summary>The exception for a shard that the map does not contain.</summary>
    public static ShardNotFoundException Unknown(ShardMap map, string shard) => new(
        map.Count is { } count
            ? $"The shard map {map.Name} has no shard \"{PlainText.Name(shard)}\"; its shards are 0 to {count - 1}."
            : $"The shard map {map.Name} has no tenant \"{PlainText.Name(shard)}\".",
        shard,
        isRetryable: false);

    /// <summary>Opens a connection. Without <paramref name="isAsync"/>, the result is complete at once.</summary>
    public ValueTask<NpgsqlConnection> OpenAsync(
        string shard, bool isReadOnly, bool isAsync, CancellationToken cancellation) =>
        OpenAsync(shard, isReadOnly, isAsync, reused: null, cancellation);

    /// <summary>The same for a caller that keeps its connection object while the shard stays on its server.</summary>
    public async ValueTask<NpgsqlConnection> OpenAsync(
        string shard, bool isReadOnly, bool isAsync, ReusedConnection? reused, CancellationToken cancellation)
    {
        var database = reused?.Database;
        long? missingSince = null;
        while (true)
        {
            var route = RouteOf(shard, database);
            database = route.Database;
            try
            {
                return await pools.OpenAsync(route, isReadOnly, isAsync, reused, cancellation).ConfigureAwait(false);
            }
            catch (NpgsqlException exception) when (ShardPools.IsMissing(exception)
                || (!route.IsPooled && ShardPools.IsUnreachable(exception)))
            {
                // During a move, the target can already have the shard of a server that does not answer.
                missingSince ??= time.GetTimestamp();
            }

            // A standby of the new server can still lack the database.
            isReadOnly = false;
            var waiting = WaitAsync(route, missingSince.Value, cancellation);
            if (!isAsync)
            {
                Block(waiting);
            }

            await waiting.ConfigureAwait(false);
        }
    }

    /// <summary>Returns a closed connection to the server that has the shard, as far as this instance knows.</summary>
    public NpgsqlConnection CreateConnection(string shard, ReusedConnection reused) =>
        reused.Of(pools.PrimaryOf(RouteOf(shard, reused.Database)));

    private static void Block(Task task) => task.GetAwaiter().GetResult();

    // Work that began for a removed tenant must not continue in the database of a new tenant with the same name.
    private ShardRoute RouteOf(string shard, string? database) =>
        RouteOf(shard) is var route
        && string.Equals(database ?? route.Database, route.Database, StringComparison.Ordinal)
            ? route
            : throw new ShardNotFoundException(
                $"The database {database} no longer belongs to \"{shard}\".", shard, isRetryable: false);

    // Returns when another attempt makes sense.
    private async Task WaitAsync(ShardRoute failed, long since, CancellationToken cancellation)
    {
        var (shard, known) = (failed.Shard, Map);
        var search = Join(failed);
        try
        {
            var left = known.MoveTimeout - time.GetElapsedTime(since);
            if (left > TimeSpan.Zero
                && (await search.Result.WaitAsync(left, time, cancellation).ConfigureAwait(false)) is var server)
            {
                Remember(shard, server);
                return;
            }
        }
        catch (TimeoutException)
        {
            // The exception below has the answers of the servers.
        }

        // A tenant that was removed during the wait is unknown, and a retry would be useless.
        _ = RouteOf(shard, failed.Database);
        throw new ShardNotFoundException(
            $"No server has the database {known.DatabaseOf(shard)} after {known.MoveTimeout} ({search.Answers}). "
            + $"If it is closed for a move, retry later; `sampan shards check {known.Name}` shows its state.",
            shard,
            isRetryable: true);
    }

    private ShardSearch Join(ShardRoute failed)
    {
        ShardSearch? search;
        lock (_gate)
        {
            if (_searches.TryGetValue(failed.Database, out search) && !search.Result.IsCompleted)
            {
                return search;
            }

            _searches[failed.Database] = search = new ShardSearch(pools, _map, failed, time);
        }

        _ = search.RunAsync();
        return search;
    }

    private void Remember(string shard, string? server)
    {
        string database;
        lock (_gate)
        {
            if (server is null || !_map.Servers.ContainsKey(server)
                || string.Equals(_found.GetValueOrDefault(shard), server, StringComparison.Ordinal))
            {
                return;
            }

            (_found[shard], database) = (server, _map.DatabaseOf(shard));
        }

        // Sessions on standbys outlast the renaming, and would read the closed database.
        pools.Remove(route => string.Equals(route.Shard, shard, StringComparison.Ordinal)
            && !string.Equals(route.Server, server, StringComparison.Ordinal));
        pools.Clear(route => string.Equals(route.Shard, shard, StringComparison.Ordinal));
        Log.ShardFound(logger, PlainText.Name(database), server);
    }
}
