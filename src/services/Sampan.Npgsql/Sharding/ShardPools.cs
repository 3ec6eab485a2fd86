using Npgsql;

namespace Sampan.Sharding;

/// <summary>
/// The data sources of the databases in use. Each is created at its first use, and disposed after ten minutes without.
/// </summary>
/// <param name="create">Creates a data source.</param>
/// <param name="time">The clock.</param>
internal sealed class ShardPools(Func<Route, NpgsqlDataSource> create, TimeProvider time) : IDisposable
{
    /// <summary>How long an unused data source is kept.</summary>
    public static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan _refusalTime = TimeSpan.FromSeconds(1);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<Route, Pool> _pools = [];
    private readonly Dictionary<(string Server, bool IsReadOnly), (long Time, NpgsqlException Cause)> _failures = [];
    private bool _isDisposed;

    /// <summary>Whether the server answered that it has no such database.</summary>
    public static bool IsMissing(NpgsqlException exception) =>
        exception is PostgresException { SqlState: PostgresErrorCodes.InvalidCatalogName }
        || (exception.InnerException is AggregateException hosts
            && hosts.InnerExceptions.OfType<NpgsqlException>().Any(IsMissing));

    /// <summary>Whether there was no connection to the server. An exhausted pool says nothing about it.</summary>
    public static bool IsUnreachable(NpgsqlException exception) =>
        exception is not PostgresException && !IsMissing(exception)
        && !exception.Message.Contains("pool has been exhausted", StringComparison.Ordinal);

    /// <summary>
    /// Opens a connection. If a server cannot be reached, further requests for it fail at once for a second, so that
    /// they do not accumulate.
    /// </summary>
    public async ValueTask<NpgsqlConnection> OpenAsync(
        Route route, bool isReadOnly, bool isAsync, CancellationToken cancellation)
    {
        var pool = Get(route, isReadOnly);
        var source = (pool as NpgsqlMultiHostDataSource)?.WithTargetSession(
            isReadOnly ? TargetSessionAttributes.PreferStandby : TargetSessionAttributes.Primary) ?? pool;
        try
        {
            var connection = isAsync
                ? await source.OpenConnectionAsync(cancellation).ConfigureAwait(false)
                : Open(source);
            if (!route.IsPooled)
            {
                // It is then closed after its use. Without a pool, nothing would limit the number of connections.
                pool.Clear();
            }

            return connection;
        }
        catch (NpgsqlException exception) when (IsUnreachable(exception))
        {
            lock (_gate)
            {
                _failures[(route.Server, isReadOnly)] = (time.GetTimestamp(), exception);
            }

            throw;
        }
    }

    /// <summary>Closes the idle connections of these routes now, and the others when their use ends.</summary>
    public void Clear(Func<Route, bool> isMatch)
    {
        foreach (var source in Select((route, _) => isMatch(route), isRemoved: false))
        {
            source.Clear();

            // Npgsql avoids a host for some time after it has ended a session.
            (source as NpgsqlMultiHostDataSource)?.ClearDatabaseStates();
        }
    }

    /// <summary>Disposes the data sources of these routes. Connections in use stay open.</summary>
    public void Remove(Func<Route, bool> isMatch) =>
        Select((route, _) => isMatch(route), isRemoved: true).ForEach(source => source.Dispose());

    /// <summary>Disposes the data sources that were not used for <see cref="IdleTime"/>.</summary>
    public void RemoveIdle() => Select((_, pool) => time.GetElapsedTime(pool.UsedAt) >= IdleTime, isRemoved: true)
        .ForEach(source => source.Dispose());

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        Remove(_ => true);
    }

    private static NpgsqlConnection Open(NpgsqlDataSource source) => source.OpenConnection();

    private NpgsqlDataSource Get(Route route, bool isReadOnly)
    {
        var now = time.GetTimestamp();
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(ShardedDataSource));
            if (_failures.Count > 0 && _failures.TryGetValue((route.Server, isReadOnly), out var failure))
            {
                if (time.GetElapsedTime(failure.Time, now) < _refusalTime)
                {
                    // The same inner exception, because Npgsql derives IsTransient from it.
                    throw new NpgsqlException(
                        $"Server {route.Server} failed less than a second ago: {failure.Cause.Message}",
                        failure.Cause.InnerException);
                }

                _failures.Remove((route.Server, isReadOnly));
            }

            if (!_pools.TryGetValue(route, out var pool))
            {
                _pools[route] = pool = new Pool(create(route));
            }

            pool.UsedAt = now;
            return pool.Source;
        }
    }

    private List<NpgsqlDataSource> Select(Func<Route, Pool, bool> isMatch, bool isRemoved)
    {
        lock (_gate)
        {
            var found = _pools.Where(pair => isMatch(pair.Key, pair.Value)).ToList();
            if (isRemoved)
            {
                found.ForEach(pair => _pools.Remove(pair.Key));
            }

            return [.. found.Select(pair => pair.Value.Source)];
        }
    }

    private sealed class Pool(NpgsqlDataSource source)
    {
        public NpgsqlDataSource Source => source;

        public long UsedAt { get; set; }
    }
}
