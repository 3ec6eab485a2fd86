using Microsoft.Extensions.Logging;
using Npgsql;

namespace Sampan.Sharding;

/// <summary>
/// The data sources of the databases in use. Each is created at its first use, and disposed after ten minutes without.
/// </summary>
/// <param name="create">Creates a data source.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed class ShardPools(Func<ShardRoute, NpgsqlDataSource> create, TimeProvider time, ILogger logger)
    : IDisposable
{
    /// <summary>How long an unused data source is kept.</summary>
    public static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(10);

    /// <summary>How often a request checks whether the types of its database have changed.</summary>
    public static readonly TimeSpan TypeCheckInterval = TimeSpan.FromSeconds(1);

    private const int AttemptsMax = 3;

    private static readonly TimeSpan _refusalTime = TimeSpan.FromSeconds(1);

    // Guards the fields below, and the state of the pools.
    private readonly Lock _gate = new();
    private readonly Dictionary<ShardRoute, ShardPool> _pools = [];
    private readonly Dictionary<string, IdlePools> _idle = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Server, bool IsReadOnly), (long Time, NpgsqlException Cause)> _failures = [];
    private readonly Dictionary<string, long> _reportedAt = new(StringComparer.Ordinal);
    private int? _idleConnectionsMax;
    private bool _isDisposed;

    /// <summary>
    /// Whether the server answered that it has no such database, or one that accepts no connections. The second is
    /// how a move reserves the name.
    /// </summary>
    public static bool IsMissing(NpgsqlException exception) => HasCause(exception, cause =>
        cause.SqlState is PostgresErrorCodes.InvalidCatalogName or PostgresErrorCodes.ObjectNotInPrerequisiteState);

    /// <summary>Whether there was no connection to the server. A limit of connections says nothing about it.</summary>
    public static bool IsUnreachable(NpgsqlException exception) =>
        exception is not PostgresException && !IsMissing(exception) && !IsFull(exception)
        && !HasCause(exception, cause => cause.Message.Contains("pool has been exhausted", StringComparison.Ordinal));

    /// <summary>Sets how many connections the unused pools of a server keep; null for the default.</summary>
    public void LimitIdleConnections(int? connectionsMax)
    {
        lock (_gate)
        {
            _idleConnectionsMax = connectionsMax;
        }
    }

    /// <summary>
    /// Opens a connection. If a server cannot be reached, further requests for it fail at once for a second, so that
    /// they do not accumulate.
    /// </summary>
    public async ValueTask<NpgsqlConnection> OpenAsync(
        ShardRoute route, bool isReadOnly, bool isAsync, ReusedConnection? reused, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var pool = Get(route, isReadOnly);
            NpgsqlConnection? connection = null;
            try
            {
                var source = SourceOf(pool, isReadOnly);
                var closed = reused?.Of(source) ?? source.CreateConnection();

                // Take counts this opening, so the handler of an earlier one must not count it too.
                closed.StateChange -= pool.OnStateChange;
                if (isAsync)
                {
                    await closed.OpenAsync(cancellation).ConfigureAwait(false);
                }
                else
                {
                    Open(closed);
                }

                connection = closed;
                if (Take(route, pool, connection, isRetry: attempt > 1) is { } loaded)
                {
                    await CheckTypesAsync(pool, connection, loaded, isAsync, cancellation).ConfigureAwait(false);
                }

                (var result, connection) = (connection, null);
                return result;
            }
            catch (ObjectDisposedException) when (attempt < AttemptsMax)
            {
                // A new map has removed the data source after Get.
            }
            catch (NpgsqlException) when (connection is { FullState: not System.Data.ConnectionState.Open }
                && attempt < AttemptsMax)
            {
                // The check has found a session that the server had ended. The caller has not used it yet.
                Reset(pool.Source);
            }
            catch (NpgsqlException exception) when (IsFull(exception))
            {
                if (attempt == AttemptsMax || !MaybeCloseIdle(pool.Idle))
                {
                    ReportFull(route.Server, pool.Idle);
                    throw;
                }
            }
            catch (NpgsqlException exception) when (connection is null && IsUnreachable(exception))
            {
                lock (_gate)
                {
                    _failures[(route.Server, isReadOnly)] = (time.GetTimestamp(), exception);
                }

                throw;
            }
            finally
            {
                Close(connection);
            }
        }
    }

    /// <summary>The data source for the primary of a route. It does not connect.</summary>
    public NpgsqlDataSource PrimaryOf(ShardRoute route) => SourceOf(Get(route, time.GetTimestamp()), isReadOnly: false);

    /// <summary>Closes the idle connections of these routes now, and the others when their use ends.</summary>
    public void Clear(Func<ShardRoute, bool> isMatch) =>
        Select((route, _) => isMatch(route), isRemoved: false).ForEach(Reset);

    /// <summary>Disposes the data sources of these routes. Connections in use stay open.</summary>
    public void Remove(Func<ShardRoute, bool> isMatch) =>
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

    private static bool IsFull(NpgsqlException exception) =>
        HasCause(exception, cause => cause.SqlState is PostgresErrorCodes.TooManyConnections);

    // With several hosts, Npgsql wraps the exception of each.
    private static bool HasCause(NpgsqlException exception, Func<NpgsqlException, bool> isMatch) =>
        isMatch(exception) || (exception.InnerException is AggregateException hosts
            && hosts.InnerExceptions.OfType<NpgsqlException>().Any(isMatch));

    private static NpgsqlDataSource SourceOf(ShardPool pool, bool isReadOnly) =>
        (pool.Source as NpgsqlMultiHostDataSource)?.WithTargetSession(
            isReadOnly ? TargetSessionAttributes.PreferStandby : TargetSessionAttributes.Primary) ?? pool.Source;

    private static void Open(NpgsqlConnection connection) => connection.Open();

    private static void Close(NpgsqlConnection? connection) => connection?.Close();

    private static void ReloadTypes(NpgsqlConnection connection) => connection.ReloadTypes();

    private static void Reset(NpgsqlDataSource source)
    {
        source.Clear();

        // Npgsql avoids a host for some time after it has ended a session.
        (source as NpgsqlMultiHostDataSource)?.ClearDatabaseStates();
    }

    private ShardPool Get(ShardRoute route, bool isReadOnly)
    {
        var now = time.GetTimestamp();
        lock (_gate)
        {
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

            return Get(route, now);
        }
    }

    private ShardPool Get(ShardRoute route, long now)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(ShardedDataSource));
            if (!_pools.TryGetValue(route, out var pool))
            {
                _idle.TryAdd(route.Server, new IdlePools());
                _pools[route] = pool = new ShardPool(create(route), _idle[route.Server], now, Count);
            }

            pool.UsedAt = now;
            return pool;
        }
    }

    // Counts a connection that was opened. Returns the loaded types if this request must check them. A retry always
    // does, because the check of its previous attempt can have failed.
    private string? Take(ShardRoute route, ShardPool pool, NpgsqlConnection connection, bool isRetry)
    {
        var (now, host) = (time.GetTimestamp(), (connection.Host, connection.Port));
        string? loaded = null;
        bool isKept;
        lock (_gate)
        {
            isKept = route.IsPooled && !pool.IsRemoved;

            // The first connection of a pool is new, and so asks how full the server is.
            var isFirst = isKept && pool.Size == 0;
            if (isKept)
            {
                Count(pool, isOpen: true);
                connection.StateChange += pool.OnStateChange;
            }

            // A migration can follow Npgsql's first load at once, so the first check assumes that it found no types.
            var (types, checkedAt) = pool.Loaded.GetValueOrDefault(host, (string.Empty, pool.CreatedAt));
            var isDue = isRetry || time.GetElapsedTime(checkedAt, now) >= TypeCheckInterval;
            if (isDue || isFirst)
            {
                (pool.Loaded[host], loaded) = ((types, now), types);
            }
        }

        if (!isKept)
        {
            // It is then closed after its use. Without a pool, nothing would limit the number of connections.
            pool.Source.Clear();
        }

        return loaded;
    }

    // Npgsql loads the OIDs of types once. A migration adds types, and a restore or a move changes their OIDs.
    private async ValueTask CheckTypesAsync(
        ShardPool pool, NpgsqlConnection connection, string loaded, bool isAsync, CancellationToken cancellation)
    {
        var host = (connection.Host, connection.Port);
        var facts = await DatabaseFacts.ReadAsync(connection, isAsync, cancellation).ConfigureAwait(false);
        var hasChanged = !string.Equals(facts.Types, loaded, StringComparison.Ordinal);
        if (hasChanged && isAsync)
        {
            await connection.ReloadTypesAsync(cancellation).ConfigureAwait(false);
        }
        else if (hasChanged)
        {
            ReloadTypes(connection);
        }

        lock (_gate)
        {
            pool.Loaded[host] = (facts.Types, time.GetTimestamp());
            pool.Idle.Observe(facts);
        }
    }

    private void Count(ShardPool pool, bool isOpen)
    {
        List<ShardPool>? emptied = null;
        lock (_gate)
        {
            pool.Idle.Remove(pool);
            pool.InUse += isOpen ? 1 : -1;
            pool.Size = Math.Max(pool.Size, pool.InUse);
            if (pool.InUse == 0 && !pool.IsRemoved)
            {
                // The newest pool stays, or a single busy shard would connect again for each burst of requests.
                pool.Idle.Add(pool);
                emptied = pool.Idle.Trim(_idleConnectionsMax ?? pool.Idle.DefaultLimit, kept: pool);
            }
        }

        emptied?.ForEach(one => one.Source.Clear());
    }

    private void ReportFull(string server, IdlePools idle)
    {
        int[] busy;
        lock (_gate)
        {
            if (_reportedAt.TryGetValue(server, out var last) && time.GetElapsedTime(last).TotalMinutes < 1)
            {
                return;
            }

            _reportedAt[server] = time.GetTimestamp();
            busy = [.. _pools.Values.Where(pool => pool.Idle == idle && pool.InUse > 0).Select(pool => pool.InUse)];
        }

        var connections = busy.Sum();
        Log.ServerFull(logger, server, connections, busy.Length);
    }

    private bool MaybeCloseIdle(IdlePools idle)
    {
        List<ShardPool>? emptied;
        lock (_gate)
        {
            emptied = idle.Trim(connectionsMax: 0, kept: null);
        }

        emptied?.ForEach(one => one.Source.Clear());
        return emptied is not null;
    }

    private List<NpgsqlDataSource> Select(Func<ShardRoute, ShardPool, bool> isMatch, bool isRemoved)
    {
        lock (_gate)
        {
            var found = _pools.Where(pair => isMatch(pair.Key, pair.Value)).ToList();
            foreach (var (route, pool) in found)
            {
                pool.Idle.Remove(pool);
                (pool.Size, pool.IsRemoved) = (0, isRemoved);
                if (isRemoved)
                {
                    _pools.Remove(route);
                }
            }

            return [.. found.Select(pair => pair.Value.Source)];
        }
    }
}
