using System.Text.Json.Serialization;

namespace Sampan.Placement.State;

/// <summary>A region in the state of the placement group.</summary>
internal sealed class KnownRegion
{
    /// <summary>The number of the region (<see cref="RegionNumber"/>).</summary>
    public required ulong Region { get; init; }

    /// <summary>The latest report; null until the region was created.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReportedRegion? Report { get; set; }

    /// <summary>What it shall become; null if it shall stay as it is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Goal? Goal { get; set; }

    /// <summary>The store that creates the region; 0 if it has been reported.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong Creator { get; set; }

    /// <summary>
    /// The incarnation of <see cref="Creator"/>. No other may create the region: otherwise two groups could have one
    /// ID, if the store lost its data.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CreatorIncarnation { get; set; }

    /// <summary>The store that continues this queue region after a lost majority, until it leads; else 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong Rescuer { get; set; }

    /// <summary>
    /// The <see cref="PlacementState.RoutingVersion"/> when its range, leader or members changed last.
    /// </summary>
    public ulong RoutingVersion { get; set; }

    /// <summary>When it was split last, or created by a split. It is not merged soon after this.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? SplitTime { get; set; }

    /// <summary>When its latest goal failed; null if that was reached.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? FailureTime { get; set; }

    /// <summary>
    /// How many goals failed one after the other. Each time, the next decision waits for twice as long.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Failures { get; set; }

    /// <summary>Returns a copy. It shares the report and the goal, which never change.</summary>
    internal KnownRegion Copy() => (KnownRegion)MemberwiseClone();

    /// <summary>Whether nothing has changed since a <see cref="Copy"/>.</summary>
    internal bool IsUnchangedSince(KnownRegion copy) =>
        (Region, Report, Goal, Creator, RoutingVersion, SplitTime, FailureTime, Failures, Rescuer)
        == (copy.Region, copy.Report, copy.Goal, copy.Creator, copy.RoutingVersion, copy.SplitTime, copy.FailureTime,
            copy.Failures, copy.Rescuer)
        && string.Equals(CreatorIncarnation, copy.CreatorIncarnation, StringComparison.Ordinal);
}
