using System.Globalization;

namespace Sampan.Sharding.Administration;

/// <summary>Records in PostgreSQL what database names do not show, for <c>sampan shards reconcile</c>.</summary>
/// <remarks>
/// 1. A change writes a higher stamp to the map, and only then a note with that stamp.
/// 2. So a note has a higher stamp than the map only if the map has lost the change.
/// 3. An outdated note therefore never undoes a change that has no note, such as an edit of the map.
/// 4. Stamps follow the clock, so that a change after a restore also wins over the lost ones.
/// </remarks>
internal sealed class MapNotes(ShardsRun run)
{
    /// <summary>The kinds of stamps.</summary>
    public const string Tenants = nameof(Tenants), Servers = nameof(Servers);

    // A move can rename the database between the read and the write of its comment.
    private const int AttemptsMax = 3;

    /// <summary>The empty database for the notes about servers. A drained server has no other one.</summary>
    public string ServersDatabase => $"sampan_shards_{run.Document.Name}";

    /// <summary>The setting with a stamp. It is outside the sections that refuse unknown settings.</summary>
    public string SettingOf(string kind, string name) => $"ShardStamps:{run.Document.Name}:{kind}:{name}";

    /// <summary>The stamp of the last change of a tenant or server; 0 if it has none.</summary>
    public long StampOf(SortedDictionary<string, string?> values, string kind, string name) =>
        long.TryParse(values.GetValueOrDefault(SettingOf(kind, name)), CultureInfo.InvariantCulture, out var stamp)
            ? stamp
            : 0;

    /// <summary>Sets a stamp, by default a new one, and returns it.</summary>
    public long Stamp(SortedDictionary<string, string?> values, string kind, string name, long? stamp = null)
    {
        stamp ??= Math.Max(run.Time.GetUtcNow().ToUnixTimeMilliseconds(), StampOf(values, kind, name) + 1);
        values[SettingOf(kind, name)] = stamp.Value.ToString(CultureInfo.InvariantCulture);
        return stamp.Value;
    }

    /// <summary>Stamps the change of a server, and returns its note.</summary>
    public MapNote StampServer(SortedDictionary<string, string?> values, string server, NoteState state) =>
        new(run.Document.Path, ServersDatabase, server, state, Stamp(values, Servers, server));

    /// <summary>Records that a database belongs to a new tenant.</summary>
    public async Task WriteTenantAsync(DatabaseServer server, string tenant, string database)
    {
        var note = new MapNote(run.Document.Path, database, tenant, NoteState.Active, Stamp: 0);
        await WarnAsync(note, await TryWriteAsync(server, note).ConfigureAwait(false)).ConfigureAwait(false);
    }

    /// <summary>
    /// Writes a note to these servers, and warns if none takes it. It does not fail, because the map has the change,
    /// and a tenant must be suspendable while its server is down.
    /// </summary>
    public async Task WriteAsync(ShardMap map, IEnumerable<string> servers, MapNote note)
    {
        using var limit = new CancellationTokenSource(run.LockTimeout, run.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, run.Cancellation);
        var failures = await Task.WhenAll(servers.Select(ConnectAndWriteAsync)).ConfigureAwait(false);
        await WarnAsync(note, failures.Contains(null) ? null : string.Join(' ', failures)).ConfigureAwait(false);

        async Task<string?> ConnectAndWriteAsync(string name)
        {
            try
            {
                var (server, failure) = await MapServers
                    .TryConnectAsync(run with { Cancellation = either.Token }, map, name).ConfigureAwait(false);
                if (server is null)
                {
                    return failure;
                }

                await using var closing = server.Session.ConfigureAwait(false);
                return await TryWriteAsync(server, note).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!run.Cancellation.IsCancellationRequested)
            {
                return $"Server {name} did not answer in time.";
            }
        }
    }

    private Task WarnAsync(MapNote note, string? failure) => failure is null ? Task.CompletedTask : run.WarnAsync(
        $"The change of {note.Name} is not recorded in PostgreSQL, so a restore of an earlier backup of the cluster "
        + $"can lose it. {failure}");

    // Returns why it has failed, or null.
    private async Task<string?> TryWriteAsync(DatabaseServer server, MapNote note)
    {
        string? failure = null;
        for (var attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            try
            {
                await WriteAsync(server, note).ConfigureAwait(false);
                return null;
            }
            catch (ShardsException exception)
            {
                failure ??= exception.Message;
            }
        }

        return failure;
    }

    private async Task WriteAsync(DatabaseServer server, MapNote note)
    {
        var name = $"comment {note.Database}";
        if (!await server.TryLockAsync(name, run.LockTimeout).ConfigureAwait(false))
        {
            throw new ShardsException($"Server {server.Name}: another command is changing {note.Database}.");
        }

        var isServer = string.Equals(note.Database, ServersDatabase, StringComparison.Ordinal);
        var found = await server.ReadCommentsAsync(note.Database).ConfigureAwait(false);
        if (found is [])
        {
            await server.Session.RunAsync(isServer
                ? $"CREATE DATABASE {DbSession.Name(note.Database)} TEMPLATE template0 ALLOW_CONNECTIONS false"
                : throw new ShardsException($"Server {server.Name} has no database {note.Database}."))
                .ConfigureAwait(false);
            found = [(ShardDatabase.Parse(server.Name, note.Database), [])];
        }

        bool IsSameName(MapNote other) => string.Equals(other.Name, note.Name, StringComparison.Ordinal);
        foreach (var (database, lines) in found)
        {
            var isReplaced = lines.ToLookup(line => MapNote.Parse(line) is { } other
                && string.Equals(other.Map, note.Map, StringComparison.Ordinal) && (!isServer || IsSameName(other)));
            var newest = isReplaced[true].Select(MapNote.Parse).OfType<MapNote>()
                .Where(other => other with { State = note.State, Stamp = note.Stamp } == note)
                .Prepend(note).MaxBy(one => one.Stamp);
            var comment = DbSession.Text(string.Join('\n', isReplaced[false].Append($"{newest}")));
            await server.Session.RunAsync($"COMMENT ON DATABASE {DbSession.Name(database.Name)} IS {comment}")
                .ConfigureAwait(false);
        }

        await server.UnlockAsync(name).ConfigureAwait(false);
    }
}
