using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Primitives;
using Npgsql;
using Sampan.Io;
using Sampan.Sharding;

namespace Sampan;

/// <summary>
/// Opens the PostgreSQL database of a user or tenant. It follows the shard map in the section <c>Shards:NAME</c> of the
/// configuration. <c>ConnectionStrings:NAME</c> adds settings for all servers, such as the password.
/// </summary>
/// <remarks>
/// All methods are thread-safe. While a shard is closed for a move, opening it waits for at most <c>MoveTimeout</c>
/// (10 seconds). A move ends connections that stay open, so open one for each unit of work.
/// </remarks>
public sealed partial class ShardedDataSource : IDisposable
{
    private readonly IConfiguration _configuration;
    private readonly Action<NpgsqlDataSourceBuilder>? _configure;
    private readonly ILoggerFactory _logs;
    private readonly ILogger _logger;
    private readonly ShardPools _pools;
    private readonly ShardRouter _router;
    private readonly IDisposable _changes;
    private readonly ITimer _timer;
    private readonly TimeProvider _time;
    private readonly Documents.ReleaseCache _releases = new();

    // Each new tenant needs up to three connections, so a burst of sign-ups could use all those of a server.
    private readonly SemaphoreSlim _creations = new(4);

    // Orders reloads. The fields are replaced as a whole, so that other code can read them without the lock.
    private readonly Lock _gate = new();
    private Dictionary<string, string> _servers;
    private TaskCompletionSource _reloaded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Reads the map, and follows its changes. It connects to no server yet.</summary>
    /// <param name="name">The name of the map, such as <c>shop</c>.</param>
    /// <param name="configuration">The configuration of the program.</param>
    /// <param name="configure">Changes the data source of each database, for example to map enums.</param>
    /// <param name="loggerFactory">Receives the log messages, also those of Npgsql.</param>
    /// <exception cref="FormatException">The map is missing or wrong.</exception>
    public ShardedDataSource(
        string name,
        IConfiguration configuration,
        Action<NpgsqlDataSourceBuilder>? configure = null,
        ILoggerFactory? loggerFactory = null)
        : this(name, configuration, configure, loggerFactory ?? NullLoggerFactory.Instance, new BootTimeProvider())
    {
    }

    internal ShardedDataSource(
        string name,
        IConfiguration configuration,
        Action<NpgsqlDataSourceBuilder>? configure,
        ILoggerFactory logs,
        TimeProvider time)
    {
        ShardMapReader.CheckName(name);
        (Name, _configuration, _configure, _logs) = (name, configuration, configure, logs);
        _logger = logs.CreateLogger("Sampan.Npgsql");
        var map = ShardMapReader.Read(name, configuration);
        _servers = ReadServers(map);
        (_time, Operations) = (time, new ShardOperations(name, time, _logger));
        _pools = new ShardPools(Create, time, _logger);
        _router = new ShardRouter(map, _pools, time, _logger);
        _timer = time.CreateTimer(_ => _pools.RemoveIdle(), null, ShardPools.IdleTime, ShardPools.IdleTime / 10);
        _changes = ChangeToken.OnChange(configuration.GetReloadToken, Reload);

        // The map can have changed before the line above.
        Reload();
    }

    /// <summary>The name of the map.</summary>
    public string Name { get; }

    /// <summary>All shards, for work on each of them: the numbers from 0, or the names of the tenants.</summary>
    public IReadOnlyList<string> Shards => _router.Map.Shards;

    /// <summary>The tenant of the calling code; null without dependency injection.</summary>
    internal CurrentTenant? Current { get; init; }

    /// <summary>The tenants that this instance is adding, by the names of their databases in the migration.</summary>
    internal ConcurrentDictionary<string, string> NewTenants { get; } = new(StringComparer.Ordinal);

    /// <summary>Opens shards.</summary>
    internal ShardRouter Router => _router;

    /// <summary>Runs work with a time limit.</summary>
    internal ShardOperations Operations { get; }

    /// <summary>The shard of a key: its CRC-32 modulo the number of shards, or the tenant with this name.</summary>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    /// <exception cref="ShardNotFoundException">The map has no such tenant.</exception>
    public string ShardOf(string key)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(key);
        var map = _router.Map;
        return map.ShardOf(key) ?? throw ShardRouter.Unknown(map, key);
    }

    /// <summary>The name of the server that has the shard of a key, as far as this program knows.</summary>
    /// <inheritdoc cref="ShardOf" path="/exception"/>
    public string ServerOf(string key) => _router.RouteOf(ShardOf(key)).Server;

    /// <summary>Opens the database of a user or tenant, on the primary of its server.</summary>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    /// <exception cref="ShardNotFoundException">The tenant is unknown or suspended, or has no database.</exception>
    /// <exception cref="NpgsqlException">The server cannot be reached, or refuses the connection.</exception>
    public ValueTask<NpgsqlConnection> OpenConnectionAsync(string key, CancellationToken cancellation) =>
        _router.OpenAsync(ActiveShardOf(key), isReadOnly: false, isAsync: true, cancellation);

    /// <summary>The same for synchronous code. During a move, it blocks the thread.</summary>
    /// <inheritdoc cref="OpenConnectionAsync" path="/exception"/>
    public NpgsqlConnection OpenConnection(string key) =>
        _router.OpenAsync(ActiveShardOf(key), isReadOnly: false, isAsync: false, CancellationToken.None)
            .AsTask().GetAwaiter().GetResult();

    /// <summary>Opens the database on a standby if the server has one. Its data can be older.</summary>
    /// <inheritdoc cref="OpenConnectionAsync" path="/exception"/>
    public ValueTask<NpgsqlConnection> OpenReadOnlyConnectionAsync(string key, CancellationToken cancellation) =>
        _router.OpenAsync(ActiveShardOf(key), isReadOnly: true, isAsync: true, cancellation);

    /// <summary>Opens one of <see cref="Shards"/>, even a suspended tenant.</summary>
    /// <exception cref="ShardNotFoundException">The shard is unknown, or no server has its database.</exception>
    public ValueTask<NpgsqlConnection> OpenShardAsync(string shard, CancellationToken cancellation)
    {
        var map = _router.Map;
        return _router.OpenAsync(
            map.Find(shard) ?? throw ShardRouter.Unknown(map, shard), isReadOnly: false, isAsync: true, cancellation);
    }

    /// <summary>Opens the shard with this number. In a map of tenants, use the name instead.</summary>
    /// <exception cref="ShardNotFoundException">The shard is unknown, or no server has its database.</exception>
    public ValueTask<NpgsqlConnection> OpenShardAsync(int shard, CancellationToken cancellation) =>
        OpenShardAsync(shard.ToString(CultureInfo.InvariantCulture), cancellation);

    /// <summary>
    /// Runs work on each of <see cref="Shards"/>, including suspended tenants. A failure affects only its own shard.
    /// </summary>
    /// <param name="work">Receives the shard and an open connection. It is not retried.</param>
    /// <param name="options">The parallelism and the time limit.</param>
    /// <param name="cancellation">Cancels the whole call.</param>
    /// <returns>A result for each shard, in the order of <see cref="Shards"/>.</returns>
    public Task<IReadOnlyList<ShardResult<T>>> ForEachAsync<T>(
        Func<string, NpgsqlConnection, CancellationToken, Task<T>> work,
        ForEachShardOptions options,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(work);
        return Operations.ForEachAsync(Shards, VisitAsync, options, cancellation);

        // Work that outlasts its time limit keeps its connection, so that no request gets a connection in use.
        async Task<T> VisitAsync(string shard, CancellationToken stop)
        {
            using var entered = Visit(shard);
            var connection = await OpenShardAsync(shard, stop).ConfigureAwait(false);
            await using var closing = connection.ConfigureAwait(false);
            return await work(shard, connection, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Runs work on each shard, four at a time. Returns the value or the error of each shard.</summary>
    public Task<IReadOnlyList<ShardResult<T>>> ForEachAsync<T>(
        Func<string, NpgsqlConnection, CancellationToken, Task<T>> work, CancellationToken cancellation) =>
        ForEachAsync(work, new ForEachShardOptions(), cancellation);

    /// <summary>Runs work that returns no value on each shard. Returns whether it succeeded on each shard.</summary>
    public async Task<IReadOnlyList<ShardOutcome>> ForEachAsync(
        Func<string, NpgsqlConnection, CancellationToken, Task> work,
        ForEachShardOptions options,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(work);
        return await ForEachAsync<bool>(
            (shard, database, stop) => ShardOperations.WithResultAsync(work(shard, database, stop)),
            options,
            cancellation).ConfigureAwait(false);
    }

    /// <summary>Runs work on each shard, four at a time. Returns whether it succeeded on each shard.</summary>
    public Task<IReadOnlyList<ShardOutcome>> ForEachAsync(
        Func<string, NpgsqlConnection, CancellationToken, Task> work, CancellationToken cancellation) =>
        ForEachAsync(work, new ForEachShardOptions(), cancellation);

    /// <summary>Closes all pools. Connections in use stay open until they are disposed.</summary>
    public void Dispose()
    {
        _changes.Dispose();
        _timer.Dispose();
        _pools.Dispose();
        _creations.Dispose();
        Operations.Dispose();
    }

    /// <summary>Gives the sagas and messages of work on a tenant's shard that tenant.</summary>
    internal IDisposable? Visit(string shard) =>
        _router.Map.Count is null ? Current?.Visit(new TenantMap(this).Describe(shard)) : null;

    private Dictionary<string, string> ReadServers(ShardMap map)
    {
        var shared = ShardMapReader.ParseShared($"ConnectionStrings:{Name}", _configuration.GetConnectionString(Name));
        return map.Servers.ToDictionary(
            server => server.Key,
            server => $"{new NpgsqlConnectionStringBuilder(server.Value).ConnectionString};{shared.ConnectionString}",
            StringComparer.Ordinal);
    }

    private void Reload()
    {
        lock (_gate)
        {
            try
            {
                var (before, map) = (_router.Map, ShardMapReader.Read(Name, _configuration));
                ShardMapReader.CheckCount(before, map);
                var (servers, previous) = (ReadServers(map), _servers);

                // Requests that still use the previous map need its servers.
                _servers = servers.UnionBy(previous, server => server.Key, StringComparer.Ordinal)
                    .ToDictionary(StringComparer.Ordinal);
                _router.Use(map);
                _pools.LimitIdleConnections(map.IdleConnectionsMax);
                _pools.Remove(
                    route => !string.Equals(
                        previous.GetValueOrDefault(route.Server), _servers[route.Server], StringComparison.Ordinal)
                    || !string.Equals(route.Database, map.DatabaseOf(route.Shard), StringComparison.Ordinal));
                (var reloaded, _reloaded) = (_reloaded, new(TaskCreationOptions.RunContinuationsAsynchronously));
                reloaded.SetResult();
            }
            catch (FormatException exception)
            {
                Sharding.Log.MapRejected(_logger, Name, PlainText.Line(exception.Message));
            }
        }
    }

    private NpgsqlDataSource Create(ShardRoute route)
    {
        var builder = new NpgsqlDataSourceBuilder(_servers[route.Server]) { Name = $"{route.Database}@{route.Server}" };
        builder.ConnectionStringBuilder.Database = route.Database;
        return Build(builder);
    }

    private NpgsqlDataSource Build(NpgsqlDataSourceBuilder builder)
    {
        var settings = builder.ConnectionStringBuilder;
        builder.UseLoggerFactory(_logs);
        _configure?.Invoke(builder);
        settings.Remove("Target Session Attributes");

        // Npgsql refuses a lifetime below this interval, whose default is 10 seconds.
        if (settings.ConnectionIdleLifetime > 0 && settings.ConnectionIdleLifetime < settings.ConnectionPruningInterval)
        {
            settings.ConnectionPruningInterval = settings.ConnectionIdleLifetime;
        }

        return builder.Build();
    }
}
