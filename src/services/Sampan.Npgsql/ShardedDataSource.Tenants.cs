using Microsoft.Extensions.Configuration;
using Npgsql;
using Sampan.Ambient;
using Sampan.Documents;
using Sampan.Sharding;
using Sampan.Sharding.Administration;

namespace Sampan;

/// <content>Adds, suspends and removes tenants.</content>
public sealed partial class ShardedDataSource
{
    private const int TenantLengthMax = 63;

    /// <summary>
    /// Creates a map of tenants without any tenant, as <c>sampan shards create</c> does. A test calls it before it
    /// starts the application. It does not connect to the servers, and does nothing if the map has these servers.
    /// </summary>
    /// <param name="cluster">The connection to the cluster.</param>
    /// <param name="name">The name of the map.</param>
    /// <param name="servers">The connection strings without passwords, by the names of their servers.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="ShardsException">A server is wrong, or a map with this name has other servers.</exception>
    public static Task CreateMapAsync(
        EtcdConnection cluster,
        string name,
        IReadOnlyDictionary<string, string> servers,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(servers);
        ShardMapReader.CheckName(name);
        var document = new MapDocument(new ClusterAccess(cluster, Environment.MachineName, cluster.Time), name);
        return document.ChangeAsync(Create, "create", cancellation);

        void Create(SortedDictionary<string, string?> values)
        {
            var isNew = values.Count == 0;
            foreach (var (server, connection) in servers)
            {
                var settings = ShardMapReader.Parse($"The server {server}", connection);
                if ((settings.Password ?? settings.SslPassword) is not null)
                {
                    throw new ShardsException(
                        $"The server {server} has a password, which every application could read in the map. Set it "
                        + $"in ConnectionStrings:{name} instead.");
                }

                var setting = document.Setting($"Servers:{server.ToLowerInvariant()}");
                var isKnown = string.Equals(values.GetValueOrDefault(setting), connection, StringComparison.Ordinal);
                values[setting] = isNew || isKnown
                    ? connection
                    : throw new ShardsException($"The shard map {name} exists, and does not have the server {server}.");
            }
        }
    }

    /// <summary>
    /// Creates a new database, migrates it, and then adds the tenant to the map. If the migration throws, the call
    /// deletes the database and throws the same exception.
    /// </summary>
    /// <remarks>Each change of a tenant waits up to 5 seconds for all running instances to use the new map.</remarks>
    /// <param name="tenant">The name of the tenant, which is not case-sensitive.</param>
    /// <param name="migrate">
    /// Creates the tables. If the server is drained in the meantime, it runs again in a database on another server.
    /// </param>
    /// <param name="options">The server and the time limit.</param>
    /// <param name="cancellation">Cancels the call. The tenant is then either complete or absent.</param>
    /// <exception cref="ArgumentException">The name or an option is invalid.</exception>
    /// <exception cref="TenantExistsException">The map already has a tenant with this name.</exception>
    /// <exception cref="ShardsException">The cluster or the server is unavailable, or refuses the change.</exception>
    /// <exception cref="TimeoutException">The time limit has passed.</exception>
    public Task AddTenantAsync(
        string tenant,
        Func<NpgsqlConnection, CancellationToken, Task> migrate,
        AddTenantOptions options,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(migrate);
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        tenant = TenantOf(tenant, TenantLengthMax);
        return ChangeAsync(
            "add", tenant, AddAsync, map => map.Places.ContainsKey(tenant), options.Timeout, cancellation);

        async Task<int> AddAsync(ShardsRun run)
        {
            await _creations.WaitAsync(run.Cancellation).ConfigureAwait(false);
            try
            {
                return await new TenantCreation(run, tenant, MigrateAsync).RunAsync(options.Server)
                    .ConfigureAwait(false);
            }
            finally
            {
                _creations.Release();
            }
        }

        async Task MigrateAsync(NpgsqlConnectionStringBuilder settings, CancellationToken stop)
        {
            var source = Build(new NpgsqlDataSourceBuilder(settings.ConnectionString));
            await using var ending = source.ConfigureAwait(false);
            var connection = await source.OpenConnectionAsync(stop).ConfigureAwait(false);
            await using var closing = connection.ConfigureAwait(false);
            var database = connection.Database;
            NewTenants[database] = tenant;
            try
            {
                await migrate(connection, stop).ConfigureAwait(false);
            }
            finally
            {
                NewTenants.TryRemove(database, out _);
            }
        }
    }

    /// <summary>Creates and migrates a database on the server with the fewest tenants, and adds the tenant.</summary>
    /// <exception cref="TenantExistsException">The map already has a tenant with this name.</exception>
    public Task AddTenantAsync(
        string tenant, Func<NpgsqlConnection, CancellationToken, Task> migrate, CancellationToken cancellation) =>
        AddTenantAsync(tenant, migrate, new AddTenantOptions(), cancellation);

    /// <summary>
    /// Makes all instances refuse new connections for a tenant's requests. Migrations and moves still reach the tenant.
    /// </summary>
    /// <exception cref="ShardNotFoundException">The map has no such tenant.</exception>
    /// <exception cref="ShardsException">The cluster or a server is unavailable, or refuses the change.</exception>
    public Task SuspendTenantAsync(string tenant, CancellationToken cancellation) =>
        SetSuspendedAsync(TenantOf(tenant), isSuspended: true, cancellation);

    /// <summary>Ends the suspension of a tenant.</summary>
    /// <inheritdoc cref="SuspendTenantAsync" path="/exception"/>
    public Task ResumeTenantAsync(string tenant, CancellationToken cancellation) =>
        SetSuspendedAsync(TenantOf(tenant), isSuspended: false, cancellation);

    /// <summary>
    /// Ends a tenant's connections, renames its database, and removes the tenant from the map.
    /// <c>sampan shards clean</c> deletes the database later. If the call fails, call it again.
    /// </summary>
    /// <remarks>
    /// It waits up to 15 seconds for the tenant's outbox. If messages remain, it throws, and the tenant stays
    /// suspended.
    /// </remarks>
    /// <inheritdoc cref="SuspendTenantAsync" path="/exception"/>
    public Task RemoveTenantAsync(string tenant, CancellationToken cancellation)
    {
        tenant = TenantOf(tenant);
        return ChangeAsync(
            "remove",
            tenant,
            run => TenantChanges.RemoveAsync(run, tenant),
            map => !map.Places.ContainsKey(tenant),
            ShardOperations.DefaultTimeout,
            cancellation);
    }

    /// <summary>Whether a tenant is suspended.</summary>
    /// <inheritdoc cref="ShardOf" path="/exception"/>
    public bool IsSuspended(string tenant) => _router.Map.Marks.Suspended.Contains(ShardOf(tenant));

    /// <summary>The shard of a request. Throws if the tenant is unknown, suspended or replaced.</summary>
    internal string ActiveShardOf(string key)
    {
        var shard = ShardOf(key);
        if (Current?.Entered is { IsUser: false } stored && string.Equals(stored.Name, shard, StringComparison.Ordinal)
            && !new TenantMap(this).Describe(shard).Is(stored))
        {
            throw new ShardNotFoundException(
                $"This work belongs to a removed tenant. Another tenant of {Name} now has the name {shard}.",
                shard,
                isRetryable: false);
        }

        return !_router.Map.Marks.Suspended.Contains(shard)
            ? shard
            : throw new ShardNotFoundException($"Tenant {shard} of {Name} is suspended.", shard, isRetryable: false)
            {
                IsSuspended = true,
            };
    }

    private static string TenantOf(string tenant, int lengthMax = int.MaxValue) =>
        tenant?.Length <= lengthMax && ShardMapReader.IsTenant(tenant)
            ? tenant.ToLowerInvariant()
            : throw ShardOperations.Wrong(
                nameof(tenant),
                tenant,
                $"1 to {TenantLengthMax} ASCII letters, digits, dots, hyphens or underscores");

    private Task<bool> SetSuspendedAsync(string tenant, bool isSuspended, CancellationToken cancellation) =>
        ChangeAsync(
            isSuspended ? "suspend" : "resume",
            tenant,
            run => TenantChanges.SetSuspendedAsync(run, tenant, isSuspended),
            map => map.Marks.Suspended.Contains(tenant) == isSuspended,
            ShardOperations.DefaultTimeout,
            cancellation);

    private async Task<bool> ChangeAsync(
        string operation,
        string tenant,
        Func<ShardsRun, Task<int>> change,
        Func<ShardMap, bool> isApplied,
        TimeSpan timeout,
        CancellationToken cancellation)
    {
        await CurrentTransaction.RequireNoneAsync($"The change of a tenant {RunningTransaction.CannotJoin}")
            .ConfigureAwait(false);
        var cluster = MapSource.FindCluster(_configuration, Name) ?? throw new InvalidOperationException(
            $"The tenants of {Name} cannot be changed, because the map is not in a cluster. Call AddSampanServices "
            + "before AddShardedNpgsql or AddShardedDbContext.");
        return await Operations.RunAsync(
            operation, tenant, timeout, stop => ShardOperations.WithResultAsync(RunAsync(stop)), cancellation)
            .ConfigureAwait(false);

        async Task RunAsync(CancellationToken stop)
        {
            using var connection = new EtcdConnection(cluster, _time, _logger);
            var document = new MapDocument(
                new ClusterAccess(connection, Environment.MachineName, _time), Name, _releases);
            var run = new ShardsRun(document, _time, TextWriter.Null, stop)
            {
                Connection = _configuration.GetConnectionString(Name),
                Servers = _router.Map.Servers,
                CreateSource = settings => Build(new NpgsqlDataSourceBuilder(settings)),
                Warn = problem => Sharding.Log.ChangeNotConfirmed(_logger, tenant, Name, PlainText.Line(problem)),
            };
            try
            {
                var release = await change(run).ConfigureAwait(false);
                var others = TenantChanges.ConfirmAsync(run, release);
                await WaitForMapAsync(isApplied, run.AnnounceTimeout).ConfigureAwait(false);
                if (await others.ConfigureAwait(false) is { } problem)
                {
                    await run.WarnAsync(problem).ConfigureAwait(false);
                }
            }
            catch (EtcdException exception)
            {
                throw new ShardsException($"The shard map {Name} cannot be read: {exception.Message}", exception);
            }
            catch (PublishException exception)
            {
                throw new ShardsException(exception.Message, exception);
            }
        }
    }

    // Right after its start, this instance has no record in the cluster that ConfirmAsync could wait for.
    private async Task WaitForMapAsync(Func<ShardMap, bool> isApplied, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout, _time);
        while (_reloaded.Task is var next && !isApplied(_router.Map) && !limit.IsCancellationRequested)
        {
            await next.WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
