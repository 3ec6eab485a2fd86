using System.Text.Json.Serialization;
using Sampan.Regions.Protocol;

namespace Sampan;

/// <summary>A key with its value.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Revision">
/// The revision of the last write to the key. It rises with each write, so a later write can use it as a condition.
/// </param>
public sealed record KeyValue(Bytes Key, Bytes Value, ulong Revision)
{
    /// <summary>When the key expires, by the clock of the cluster; null if it has no time to live.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>Converts what a region has found.</summary>
    internal static KeyValue Of(Bytes key, in FoundKey found) => new(key, found.Value, found.Revision)
    {
        ExpiresAt = found.ExpiresTicks == 0 ? null : new DateTimeOffset(found.ExpiresTicks, TimeSpan.Zero),
    };
}
