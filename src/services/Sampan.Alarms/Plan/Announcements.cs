using System.Text.Json.Serialization;

namespace Sampan.Plan;

/// <summary>What a receiver knows. The value of a key, so that the next leader does not send it again.</summary>
internal sealed record Announcements
{
    /// <summary>The format of this value.</summary>
    public int Format { get; init; } = 1;

    /// <summary>When the receiver got the last message; null if it has got none.</summary>
    public DateTimeOffset? SentAt { get; init; }

    /// <summary>The alarms by name, also those that ended within the last hour.</summary>
    [JsonRequired]
    public SortedDictionary<string, Announcement> Alarms { get; init; } = new(StringComparer.Ordinal);
}
