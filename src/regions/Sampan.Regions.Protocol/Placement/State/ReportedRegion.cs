using System.Text.Json.Serialization;

namespace Sampan.Placement.State;

/// <summary>How the leader of a region describes it.</summary>
internal sealed class ReportedRegion
{
    /// <summary>The number of the region (<see cref="RegionNumber"/>).</summary>
    public required ulong Region { get; init; }

    /// <summary>The term of the leader. A report of an earlier term is late, and ignored.</summary>
    public required ulong Term { get; init; }

    /// <summary>
    /// The version of the range; for a queue region, its recovery generation. A report with an earlier one is late too.
    /// </summary>
    public required ulong Version { get; init; }

    /// <summary>The range; null if the region is empty, or a queue region.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KeyBounds? Keys { get; init; }

    /// <summary>The store of the leader, which sends the report.</summary>
    public required ulong Leader { get; init; }

    /// <summary>The stores of the voters, by ascending ID. A joint configuration has those of its new half.</summary>
    public required ulong[] Voters { get; init; }

    /// <summary>The stores of the learners, by ascending ID.</summary>
    public required ulong[] Learners { get; init; }

    /// <summary>The estimated size of its keys and values, or of its messages.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Bytes { get; init; }

    /// <summary>Reads and writes of clients per second.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long RequestsPerSecond { get; init; }

    /// <summary>
    /// The median of some 64 keys of recent requests, in the order of keys; null if there are few requests.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? MedianKey { get; init; }

    /// <summary>Whether at least half of the sampled requests are for <see cref="MedianKey"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsMedianKeyHot { get; init; }

    /// <summary>
    /// Whether all sampled writes add keys at the end of the range, as with keys that contain the time. Then a split
    /// moves only one chunk.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool GrowsAtEnd { get; init; }

    /// <summary>The target region of the open move; 0 if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong MoveTarget { get; init; }

    /// <summary>Whether it stores partitions of the message queue instead of keys.</summary>
    [JsonIgnore]
    public bool IsQueue => RegionNumber.IsQueue(Region);

    /// <summary>
    /// Whether rules and balance apply to its members and its leader. A queue region always counts, because it can get
    /// messages at any time without a decision.
    /// </summary>
    [JsonIgnore]
    public bool HasContents => Keys is not null || IsQueue;

    /// <summary>
    /// Whether the placement group must know this at once: clients find the region by it, or decisions depend on it.
    /// </summary>
    public bool HasOtherPlace(ReportedRegion? known) =>
        known is null || Version != known.Version || Leader != known.Leader || !HasMembers(known.Voters, known.Learners)
        || !KeyBounds.Equal(Keys, known.Keys);

    /// <summary>
    /// Whether the next regular report should contain the region: a measurement changed by a tenth. So an idle region
    /// is not reported.
    /// </summary>
    public bool IsWorthReporting(ReportedRegion? known) =>
        known is null || HasOtherPlace(known) || MoveTarget != known.MoveTarget
        || GrowsAtEnd != known.GrowsAtEnd || IsMedianKeyHot != known.IsMedianKeyHot
        || Change.IsLarge(known.Bytes, Bytes) || Change.IsLarge(known.RequestsPerSecond, RequestsPerSecond);

    /// <summary>Whether the region has exactly these members.</summary>
    public bool HasMembers(ReadOnlySpan<ulong> voters, ReadOnlySpan<ulong> learners) =>
        voters.SequenceEqual(Voters) && learners.SequenceEqual(Learners);
}
