using System.Security.Cryptography;
using Npgsql;

namespace Sampan.Sharding.Administration;

/// <summary>Adds a tenant for an application.</summary>
/// <remarks>
/// 1. The database has a unique name, so it never contains the data of an earlier tenant, and no other server needs to
///    be searched.
/// 2. During the migration, its name marks it as new. After a crash, <c>sampan shards clean</c> deletes it.
/// 3. One release adds the tenant, if the name is still free and the server is still not drained.
/// 4. If the outcome of that release is unknown, the database stays, because instances can already be using it.
/// </remarks>
internal sealed class TenantCreation(
    ShardsRun run, string tenant, Func<NpgsqlConnectionStringBuilder, CancellationToken, Task> migrate)
{
    // With another length than that of a move's ID, no tenant's name can make its database look like a copy.
    private const int SuffixLength = 10;

    private static readonly TimeSpan _dropTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns a unique name for the database of a tenant.</summary>
    public static string UniqueName(string map, string tenant) =>
        PrefixOf(map, tenant) + RandomNumberGenerator.GetHexString(SuffixLength, lowercase: true);

    /// <summary>Whether a name has the form of a result of <see cref="UniqueName"/>.</summary>
    public static bool IsUniqueName(string map, string database) =>
        database.Split('_') is [var first, _, .., { Length: SuffixLength } suffix]
        && string.Equals(first, map, StringComparison.Ordinal) && suffix.All(char.IsAsciiHexDigitLower);

    /// <summary>Returns the tenant in a unique name; null for other names, and if it can have been cut off.</summary>
    public static string? FindTenant(string map, string database) =>
        IsUniqueName(map, database) && database.Length < ShardMapReader.DatabaseBytesMax
        && database[(map.Length + 1)..^(SuffixLength + 1)] is var name && ShardMapReader.IsTenant(name)
            ? name.ToLowerInvariant()
            : null;

    /// <summary>Adds the tenant on this server, or on any server. Returns the release that has the tenant.</summary>
    public async Task<int> RunAsync(string? wanted)
    {
        var map = await run.Document.ReadAsync(run.Cancellation).ConfigureAwait(false);
        TenantChanges.CheckHasTenants(map);
        if (map.Places.ContainsKey(tenant))
        {
            throw new TenantExistsException(map.Name, tenant);
        }

        var failures = new List<string>();
        foreach (var name in wanted is null ? map.ServersByLoad() : [ServerOf(map, wanted)])
        {
            var (server, failure) = await MapServers.TryConnectAsync(run, map, name).ConfigureAwait(false);
            if (server is not null && await TryAddAsync(map, server).ConfigureAwait(false) is { } release)
            {
                return release;
            }

            failures.Add(server is null ? failure : $"Server {name} was drained during the migration.");
        }

        throw wanted is null ? ShardsRun.NoServer(map, failures) : new ShardsException(failures[0]);
    }

    private static string PrefixOf(string map, string tenant) =>
        $"{string.Concat($"{map}_{tenant}".Take(ShardMapReader.DatabaseBytesMax - SuffixLength - 1))}_";

    private static string ServerOf(ShardMap map, string wanted)
    {
        var server = wanted.ToLowerInvariant();
        ShardsRun.CheckNotDrained(map, server);
        return map.Servers.ContainsKey(server) ? server : throw ShardOperations.Wrong(
            nameof(AddTenantOptions.Server), wanted, $"one of {string.Join(", ", map.Servers.Keys)}");
    }

    // Returns null if the server was drained in the meantime.
    private async Task<int?> TryAddAsync(ShardMap map, DatabaseServer server)
    {
        await using var closing = server.Session.ConfigureAwait(false);
        var database = new ShardDatabase(
            server.Name, UniqueName(map.Name, tenant), DatabaseState.New, MoveId.Create(run.Time.GetUtcNow()));
        var (mayBeInMap, isTaken) = (false, false);
        try
        {
            // The lock keeps `clean` away. No other session knows the name yet.
            await server.TryLockAsync(database.OpenName, TimeSpan.Zero).ConfigureAwait(false);
            await server.Session.RunAsync($"CREATE DATABASE {DbSession.Name(database.Name)}").ConfigureAwait(false);
            await MigrateAsync(server.SettingsOf(database.Name)).WaitAsync(run.Cancellation).ConfigureAwait(false);
            database = await server.RenameAsync(database, database.Opened()).ConfigureAwait(false);
            var release = await run.Document.ChangeAsync(Add, $"add tenant {tenant}", run.Cancellation)
                .ConfigureAwait(false);
            if (!mayBeInMap)
            {
                return isTaken ? throw new TenantExistsException(map.Name, tenant) : null;
            }

            await new MapNotes(run).WriteTenantAsync(server, tenant, database.Name).ConfigureAwait(false);
            return release;
        }
        catch (ShardsException exception) when (
            exception.InnerException is EtcdException { Code: Grpc.Core.StatusCode.PermissionDenied }
                or Documents.PublishException { IsTooLarge: true })
        {
            mayBeInMap = false;
            throw;
        }
        finally
        {
            if (!mayBeInMap)
            {
                // The caller needs the original error. `clean` reports or deletes a database that stays.
                await DropAsync(map, database).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        void Add(SortedDictionary<string, string?> values)
        {
            var now = run.Document.Parse(values);
            isTaken = now.Places.ContainsKey(tenant);
            mayBeInMap = string.Equals(now.DatabaseOf(tenant), database.Name, StringComparison.Ordinal);
            if (!isTaken && !now.Marks.Drained.Contains(server.Name))
            {
                values[run.Document.Setting($"Places:{tenant}")] = server.Name;
                values[run.Document.Setting($"Databases:{tenant}")] = database.Name;
                MapMarks.Set(values, map.Name, nameof(MapMarks.Suspended), tenant, value: null);

                // If the map is full, this throws while the database can still be deleted.
                run.Document.Parse(values);
                mayBeInMap = true;
            }
        }
    }

    // A migration that blocks its thread must not prevent the cleanup at the time limit.
    private async Task MigrateAsync(NpgsqlConnectionStringBuilder settings)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        // The tables must not wait for an ambient transaction of the caller, which commits after the release.
        settings.Enlist = false;
        await migrate(settings, run.Cancellation).ConfigureAwait(false);
    }

    // It needs a new session, because the first one can be canceled or broken.
    private async Task DropAsync(ShardMap map, ShardDatabase database)
    {
        using var limit = new CancellationTokenSource(_dropTimeout, run.Time);
        var (server, _) = await MapServers
            .TryConnectAsync(run with { Cancellation = limit.Token }, map, database.Server).ConfigureAwait(false);
        if (server is not null)
        {
            await using var closing = server.Session.ConfigureAwait(false);
            await server.DropAsync(database).ConfigureAwait(false);
        }
    }
}
