using Sampan.Sharding;
using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>The databases on the servers of a map, and the notes in their comments.</summary>
internal sealed class ServerContents
{
    private readonly ILookup<string, ShardDatabase> _databases;
    private readonly ILookup<string, MapNote> _notes;

    private ServerContents(ShardsRun run, List<(ShardDatabase Database, string[] Lines)> all)
    {
        var notes = all.SelectMany(one => one.Lines.Select(MapNote.Parse).OfType<MapNote>()
                .Where(note => string.Equals(note.Database, one.Database.OpenName, StringComparison.Ordinal)))
            .OrderByDescending(note => note.Stamp)
            .ToLookup(note => string.Equals(note.Map, run.Document.Path, StringComparison.Ordinal));
        _databases = all.Select(one => one.Database).ToLookup(one => one.OpenName, StringComparer.Ordinal);
        _notes = notes[true].ToLookup(note => note.Database, StringComparer.Ordinal);
        var (map, forServers) = (run.Document.Name, new MapNotes(run).ServersDatabase);
        Servers = [.. _notes[forServers].DistinctBy(note => note.Name, StringComparer.Ordinal)];

        // Another environment can have a map with the same name on these servers.
        var foreign = notes[false].Select(note => note.Database).Where(name => !_notes.Contains(name));
        var names = _databases.Select(same => same.Key).Except(foreign.Append(forServers), StringComparer.Ordinal)
            .Where(name => _notes.Contains(name) || name.StartsWith($"{map}_", StringComparison.Ordinal));
        ByTenant = names.ToLookup(
            name => NoteOf(name)?.Name ?? TenantCreation.FindTenant(map, name), StringComparer.Ordinal);
    }

    /// <summary>The newest note about each server.</summary>
    public IReadOnlyList<MapNote> Servers { get; }

    /// <summary>The open names of each tenant's databases. The key is null if the tenant is unknown.</summary>
    public ILookup<string?, string> ByTenant { get; }

    /// <summary>Asks the servers that answer.</summary>
    public static async Task<ServerContents> ReadAsync(ShardsRun run, MapServers servers)
    {
        var all = await Task.WhenAll(servers.Answering.Select(server => server.ReadCommentsAsync(openName: null)))
            .ConfigureAwait(false);
        return new ServerContents(run, [.. all.SelectMany(databases => databases)]);
    }

    /// <summary>The databases with this open name.</summary>
    public ShardState StateOf(string database) => new([.. _databases[database]]);

    /// <summary>Whether a removal has renamed a database with this open name.</summary>
    public bool IsRemoved(string database) => _databases[database].Any(one => one.State == DatabaseState.Removed);

    /// <summary>The newest note of the databases with this open name, or null.</summary>
    public MapNote? NoteOf(string database) => _notes[database].FirstOrDefault();

    /// <summary>The open names of all databases that a shard has or had.</summary>
    public IEnumerable<string> DatabasesOf(ShardMap map, string shard) =>
        ByTenant[shard].Union(map.Places.ContainsKey(shard) ? [map.DatabaseOf(shard)] : [], StringComparer.Ordinal);
}
