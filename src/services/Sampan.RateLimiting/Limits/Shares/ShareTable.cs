using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Limits.Shares;

/// <summary>The shares of all instances. It is one key, so each change is complete.</summary>
internal sealed record ShareTable
{
    /// <summary>Rises with each change, also if the key was deleted in between.</summary>
    public long Version { get; init; }

    /// <summary>The quota that was divided.</summary>
    public int PerSecond { get; init; }

    /// <summary>The entries by the names of the instances.</summary>
    [JsonRequired]
    public SortedDictionary<string, ShareEntry> Shares { get; init; } = new(StringComparer.Ordinal);

    /// <summary>Reads the value of the key. Returns null if there is no table, or if it cannot be read.</summary>
    public static ShareTable? Read(EtcdKeyValue? key) => RecordReader.Read(
        key,
        ShareJson.Default.ShareTable,
        table => table.Shares.Values.All(entry => entry is { Share: >= 0, Reserved: >= 0 })
            ? null
            : "a number is out of range");

    /// <summary>The value of the key.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, ShareJson.Default.ShareTable);
}
