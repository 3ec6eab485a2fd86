using System.Globalization;

namespace Sampan.Sharding.Administration;

/// <summary>A line in the comment of a database that repeats a change of the map, and so outlasts a restore.</summary>
/// <param name="Map">The root of the cluster's keys and the name of the map, such as <c>/sampan/crm</c>.</param>
/// <param name="Database">The database for which it was written. In a copy with another name, it means nothing.</param>
/// <param name="Name">The tenant or the server.</param>
/// <param name="State">The state after the change.</param>
/// <param name="Stamp">The stamp that the change also wrote to the map; 0 for a new tenant.</param>
internal sealed record MapNote(string Map, string Database, string Name, NoteState State, long Stamp)
{
    private const string Format = "sampan-shards/1";

    /// <summary>Returns null if the line is not a note.</summary>
    public static MapNote? Parse(string line) =>
        line.Split(' ') is [Format, var map, var database, var name, var word, var number]
        && ShardMapReader.IsTenant(name) && Enum.TryParse<NoteState>(word, out var state) && Enum.IsDefined(state)
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var stamp)
            ? new(Uri.UnescapeDataString(map), Uri.UnescapeDataString(database), name.ToLowerInvariant(), state, stamp)
            : null;

    /// <inheritdoc/>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"{Format} {Escape(Map)} {Escape(Database)} {Name} {State} {Stamp}");

    private static string Escape(string text) => string.Join('/', text.Split('/').Select(Uri.EscapeDataString));
}
