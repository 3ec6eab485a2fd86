using Sampan.Sharding;
using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>Decides which changes a map has lost, and makes them in its values. It does no I/O.</summary>
internal sealed class MapRepair(ShardsRun run, ServerContents found, SortedDictionary<string, string?> values)
{
    private readonly MapNotes _notes = new(run);

    /// <summary>The map before the changes.</summary>
    public ShardMap Map { get; } = run.Document.Parse(values);

    /// <summary>A line for each change.</summary>
    public List<string> Changes { get; } = [];

    /// <summary>What an administrator must decide.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>The shards of the map, and the tenants of all databases.</summary>
    public IEnumerable<string> Shards => Map.Shards.Union(
        Map.Count is null ? found.ByTenant.Select(tenant => tenant.Key).OfType<string>() : [], StringComparer.Ordinal);

    /// <summary>The changes of servers that the map lacks.</summary>
    public IEnumerable<MapNote> LostServerNotes =>
        found.Servers.Where(note => note.Stamp > _notes.StampOf(values, MapNotes.Servers, note.Name));

    /// <summary>Repairs one shard. Returns whether it has a change or a problem.</summary>
    public bool MaybeRepair(string shard)
    {
        var before = Changes.Count + Problems.Count;
        var database = Map.Places.ContainsKey(shard) ? Map.DatabaseOf(shard) : null;
        if (database is not null && Map.Count is null && found.IsRemoved(database)
            && found.StateOf(database).Current is null && found.StateOf(database).Open is [])
        {
            TenantChanges.Forget(run, values, Map, shard);
            Say("remove", $"tenant {shard} with the database {database}");
            database = null;
        }

        if (database is not null)
        {
            Place(shard, database);
        }

        if (Map.Count is null && Adopt(shard, database) is { } used && found.NoteOf(used) is { } note)
        {
            Mark(note, MapNotes.Tenants, shard, wasSet: database is not null && Map.Marks.Suspended.Contains(shard));
        }

        return Changes.Count + Problems.Count > before;
    }

    /// <summary>Repairs drains and retirements. The shards must already be at their places.</summary>
    public void RepairServers()
    {
        foreach (var note in LostServerNotes.Where(note => Map.Servers.ContainsKey(note.Name)))
        {
            if (note.State != NoteState.Retired)
            {
                Mark(note, MapNotes.Servers, note.Name, Map.Marks.Drained.Contains(note.Name));
            }
            else if (run.Document.Parse(values).Places.Values.Any(places => places.Contains(note.Name)))
            {
                Problems.Add($"Server {note.Name} was retired, but the map still places shards there.");
            }
            else
            {
                ServerDrain.Forget(run, values, note.Name);
                _notes.Stamp(values, MapNotes.Servers, note.Name, note.Stamp);
                Say("retire", $"server {note.Name}");
            }
        }
    }

    private void Place(string shard, string database)
    {
        var (state, places) = (found.StateOf(database), Map.Places[shard]);
        if (state.Current is not { } current)
        {
            Problems.Add(Explain(shard, database));
        }
        else if (state.Copies is [] ? !current.IsAt(places) : !current.IsOn(places[0]))
        {
            values[run.Document.Setting($"Places:{shard}")] = current.Server;
            Say("place", $"shard {shard} on {current.Server} instead of {string.Join(',', places)}");
        }
    }

    // Returns the database that the tenant has afterward, or null.
    private string? Adopt(string tenant, string? used)
    {
        var others = found.ByTenant[tenant]
            .Where(name => Map.FindByDatabase(name) is null && !Map.Marks.Removed.Contains(name))
            .ToLookup(found.IsRemoved);
        foreach (var name in others[true].Where(name => !TenantCreation.IsUniqueName(Map.Name, name)))
        {
            TenantChanges.MarkRemoved(run, values, tenant, name);
            Say("remove", $"tenant {tenant} with the database {name}");
        }

        // A sign-up that crashed and was retried leaves a database without a note. So does each of an earlier version.
        var hasNote = others[false].Where(name => found.StateOf(name).Databases.Any(IsComplete))
            .ToLookup(name => found.NoteOf(name) is not null);
        List<string> candidates = [.. hasNote[used is not null || hasNote.Contains(true)]];
        if (candidates is [])
        {
            return used;
        }

        if (used is not null || candidates is not [var database])
        {
            var names = string.Join(" and ", candidates.Prepend(used).OfType<string>());
            Problems.Add(
                $"Tenant {tenant} has the databases {names}. Give one to another tenant with `sampan shards add "
                + $"{Map.Name} --names TENANT={candidates[0]}`, or rename the one that is not needed.");
            return used;
        }

        if (found.StateOf(database).Current is not { } current)
        {
            Problems.Add(Explain(tenant, database));
            return null;
        }

        values[run.Document.Setting($"Places:{tenant}")] = current.Server;
        values[run.Document.Setting($"Databases:{tenant}")] = database;
        MapMarks.Set(values, Map.Name, nameof(MapMarks.Suspended), tenant, value: null);
        Say("add", $"tenant {tenant} with the database {database} on {current.Server}");
        return database;

        static bool IsComplete(ShardDatabase one) => one.State is DatabaseState.Open or DatabaseState.Out;
    }

    private void Mark(MapNote note, string kind, string name, bool wasSet)
    {
        if (note.Stamp <= _notes.StampOf(values, kind, name))
        {
            return;
        }

        var (mark, subject, set, unset) = kind is MapNotes.Tenants
            ? (nameof(MapMarks.Suspended), $"tenant {name}", "suspend", "resume")
            : (nameof(MapMarks.Drained), $"server {name}", "drain", "undrain");
        var isSet = note.State != NoteState.Active;
        MapMarks.Set(values, Map.Name, mark, name, isSet ? "true" : null);
        _notes.Stamp(values, kind, name, note.Stamp);
        Say(isSet ? set : unset, isSet == wasSet ? $"{subject} again" : subject);
    }

    private string Explain(string shard, string database) => found.StateOf(database).Open is [_, ..] open
        ? $"Shard {shard} is open as {string.Join(" and ", open.AsEnumerable())}. Rename the outdated database."
        : $"No server of the map has the open database {database} of shard {shard}. Add its server with `sampan "
            + $"shards add {Map.Name} --server`, or restore the database."
            + (Map.Count is null ? $" If it was removed, run `sampan shards remove {Map.Name} {shard}`." : null);

    private void Say(string verb, string text) => Changes.Add($"{verb,-9} {text}");
}
