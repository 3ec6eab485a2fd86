using System.Globalization;
using System.IO.Hashing;
using System.Text;

namespace Sampan.Sharding;

/// <summary>The shards, the servers, and where each shard is. <see cref="ShardMapReader"/> creates it.</summary>
internal sealed class ShardMap
{
    // Threads that create it at the same time create equal ones.
    private ILookup<string, string>? _byDatabase;

    /// <summary>The name, such as <c>shop</c>.</summary>
    public required string Name { get; init; }

    /// <summary>The number of shards; null if each tenant has one.</summary>
    public required int? Count { get; init; }

    /// <summary>The connection strings, by the name of the server.</summary>
    public required SortedDictionary<string, string> Servers { get; init; }

    /// <summary>The shards in order: numbers, or the names of tenants.</summary>
    public required IReadOnlyList<string> Shards { get; init; }

    /// <summary>The server of each shard, followed by the target while a move is announced.</summary>
    public required IReadOnlyDictionary<string, string[]> Places { get; init; }

    /// <summary>The databases of tenants that do not have the usual name.</summary>
    public required IReadOnlyDictionary<string, string> Databases { get; init; }

    /// <summary>How long a request waits for a closed shard.</summary>
    public required TimeSpan MoveTimeout { get; init; }

    /// <summary>How many connections to a server the unused pools of an instance keep; null for the default.</summary>
    public int? IdleConnectionsMax { get; init; }

    /// <summary>The suspended tenants, drained servers and removed databases.</summary>
    public required MapMarks Marks { get; init; }

    /// <summary>The configuration document of a map.</summary>
    public static string DocumentOf(string name) => $"shards-{name}";

    /// <summary>The configuration section of a map.</summary>
    public static string SectionOf(string name) => $"Shards:{name}";

    /// <summary>The shard of a key; null for an unknown tenant.</summary>
    public string? ShardOf(string key) => Count is { } count
        ? Shards[(int)(Crc32.HashToUInt32(Encoding.UTF8.GetBytes(key)) % (uint)count)]
        : Find(key);

    /// <summary>The shard with this number or name, as people write it; null if there is none.</summary>
    public string? Find(string shard)
    {
        if (Count is not null)
        {
            return int.TryParse(shard, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                && number < Count ? Shards[number] : null;
        }

        // Outside ASCII, other letters become those of a tenant in lower case.
        return Ascii.IsValid(shard) && shard.ToLowerInvariant() is var name && Places.ContainsKey(name) ? name : null;
    }

    /// <summary>The shard whose database has this name; null if there is none.</summary>
    public string? FindByDatabase(string database) =>
        (_byDatabase ??= Shards.ToLookup(DatabaseOf, StringComparer.Ordinal))[database].FirstOrDefault();

    /// <summary>The servers that are not drained, beginning with the one that has the fewest shards.</summary>
    public IEnumerable<string> ServersByLoad() => Servers.Keys.Where(server => !Marks.Drained.Contains(server))
        .OrderBy(server => Places.Values.Count(places => string.Equals(places[^1], server, StringComparison.Ordinal)));

    /// <summary>The database of a shard, such as <c>shop_003</c>.</summary>
    public string DatabaseOf(string shard) =>
        Databases.GetValueOrDefault(shard) ?? $"{Name}_{(Count is null ? shard : shard.PadLeft(3, '0'))}";
}
