using Microsoft.Extensions.Logging;
using Sampan.Sharding;
using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>
/// The moves that the map announces. Their shards are paused for a limited time, because the command that moves them
/// can have been killed. Not thread-safe.
/// </summary>
/// <remarks>
/// The command can also have opened the shard without publishing it, as when the cluster has become unavailable. So
/// the target is asked at the end of a pause, and regularly afterwards: if it has the database, no other server has.
/// </remarks>
internal sealed class AnnouncedMoves(TimeSpan pauseTimeout, TimeProvider time, ILogger logger) : IDisposable
{
    private static readonly TimeSpan _searchInterval = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<string, Move> _moves = new(StringComparer.Ordinal);

    /// <summary>The shards that must be paused.</summary>
    public IEnumerable<string> Paused => _moves.Where(move => move.Value.IsPaused).Select(move => move.Key);

    /// <summary>When one of these completes, <see cref="AdvanceAsync"/> has something to do.</summary>
    public IEnumerable<Task> Searches => _moves.Values.Select(move => move.Search).OfType<Task>();

    /// <summary>Takes the moves of a new map. The pause of a move that it still announces is not extended.</summary>
    /// <param name="map">The map.</param>
    /// <param name="hasSkipped">Whether releases were missed, in which a move can have ended and begun again.</param>
    public void Update(ShardMap map, bool hasSkipped)
    {
        foreach (var (shard, move) in _moves.ToList())
        {
            if (hasSkipped
                || !move.Servers.SequenceEqual(map.Places.GetValueOrDefault(shard) ?? [], StringComparer.Ordinal))
            {
                _moves.Remove(shard);
                move.Dispose();
            }
        }

        foreach (var shard in map.Shards.Where(shard => map.Places[shard].Length > 1 && !_moves.ContainsKey(shard)))
        {
            var move = _moves[shard] = new Move(map.Places[shard]);
            move.Search = SearchAsync(map, shard, pauseTimeout, move.Ended);
        }
    }

    /// <summary>The server to which clients of a shard go.</summary>
    public string ServerOf(ShardMap map, string shard) =>
        map.Places[shard][_moves.GetValueOrDefault(shard) is { Search: null } ? 1 : 0];

    /// <summary>Takes the results of the searches that have ended. It does not wait for others.</summary>
    public async Task AdvanceAsync(ShardMap map)
    {
        foreach (var (shard, move) in _moves)
        {
            if (move.Search is not { IsCompleted: true } search)
            {
                continue;
            }

            var (database, target) = (map.DatabaseOf(shard), move.Servers[1]);
            if (move.IsPaused)
            {
                move.IsPaused = false;
                Log.MoveOverdue(logger, database, pauseTimeout.TotalSeconds, map.Name, shard, target);
            }

            var isOpen = await search.ConfigureAwait(false);
            move.Search = isOpen ? null : SearchAsync(map, shard, _searchInterval, move.Ended);
            if (isOpen)
            {
                Log.OpenAtTarget(logger, database, target);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var move in _moves.Values)
        {
            move.Dispose();
        }
    }

    // Returns whether the target has the shard.
    private async Task<bool> SearchAsync(ShardMap map, string shard, TimeSpan delay, CancellationToken cancellation)
    {
        await Task.Delay(delay, time, cancellation).ConfigureAwait(false);
        var target = map.Places[shard][1];
        var settings = new ServerAddress(target, map.Servers[target], overrides: null).Settings();
        settings.Database = map.DatabaseOf(shard);
        try
        {
            var session = await DbSession.OpenAsync(target, settings, createSource: null, cancellation)
                .ConfigureAwait(false);
            await session.DisposeAsync().ConfigureAwait(false);
            return true;
        }
        catch (ShardsException)
        {
            // The database does not exist, the server is unavailable, or this process has no password.
            return false;
        }
    }

    private sealed class Move(string[] servers) : IDisposable
    {
        private readonly CancellationTokenSource _ended = new();

        public string[] Servers => servers;

        public CancellationToken Ended => _ended.Token;

        public bool IsPaused { get; set; } = true;

        /// <summary>Null once the target has the shard.</summary>
        public Task<bool>? Search { get; set; }

        public void Dispose()
        {
            _ended.Cancel();
            _ended.Dispose();
        }
    }
}
