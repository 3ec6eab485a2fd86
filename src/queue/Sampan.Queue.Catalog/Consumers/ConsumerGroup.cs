using System.Text.Json.Serialization;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>A consumer group in the state of the catalog.</summary>
internal sealed class ConsumerGroup
{
    /// <summary>The result of the last complete rebalance.</summary>
    public Membership Membership { get; set; } = Membership.None;

    /// <summary>The log's time of the last commit or change of members.</summary>
    public DateTimeOffset UsedAt { get; set; }

    /// <summary>The offsets, by topic and partition. Invariant: each topic exists and has an offset.</summary>
    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public SortedDictionary<string, SortedDictionary<int, CommittedOffset>> Offsets { get; } =
        new(StringComparer.Ordinal);

    /// <summary>Whether the group has neither members nor offsets, so that deleting it loses nothing.</summary>
    public bool IsUnused() => Membership.Members.Length == 0 && Offsets.Count == 0;

    /// <summary>Whether the group has had no member and no commit for so long that it is to be deleted.</summary>
    public bool HasExpired(DateTimeOffset now, TimeSpan? retention = null) =>
        Membership.Members.Length == 0 && now - UsedAt >= (retention ?? ConsumerLimits.IdleTimeMax);

    /// <summary>Returns the offset of a partition, or null if none is committed.</summary>
    public CommittedOffset? FindOffset(string topic, int partition) =>
        Offsets.GetValueOrDefault(topic)?.GetValueOrDefault(partition);

    /// <summary>Returns a copy of all offsets, ordered by topic and partition.</summary>
    public TopicOffsets[] CopyOffsets() =>
        [.. Offsets.Select(pair => new TopicOffsets(pair.Key, [.. pair.Value.Values]))];
}
