using System.Text.Json.Serialization;

namespace Sampan.Placement.State;

/// <summary>How a store describes itself.</summary>
internal sealed record ReportedStore
{
    /// <summary>The ID of the store.</summary>
    public required ulong Store { get; init; }

    /// <summary>
    /// The text of its <see cref="Model.Incarnation"/>. A store that lost its data returns with another one.
    /// </summary>
    public required string Incarnation { get; init; }

    /// <summary>The name that administrators use; empty if it has none.</summary>
    public string Name { get; init; } = string.Empty;

    /// <summary>
    /// What fails together with the store: a data center, a rack. Empty if unknown; then it is a zone of its own.
    /// </summary>
    public string Zone { get; init; } = string.Empty;

    /// <summary>The size of the disk with its regions.</summary>
    public required long TotalBytes { get; init; }

    /// <summary>The free space of this disk.</summary>
    public required long FreeBytes { get; init; }

    /// <summary>The release of its program, such as <c>0.1.0</c>.</summary>
    public string Release { get; init; } = string.Empty;

    /// <summary>Why it cannot have regions of keys, and what to do; null if it can.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Problem { get; init; }

    /// <summary>
    /// Whether Kafka's clients can connect to it; otherwise it leads no queue region. Null until the store has seen
    /// <see cref="PlacementState.HasQueue"/>, so a state of format 1 never has this property.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? HasKafkaAddress { get; init; }

    /// <summary>
    /// Whether the placement group should know this: something changed, or the free space by a tenth. So an idle store
    /// does not write.
    /// </summary>
    public bool IsWorthReporting(ReportedStore? known) =>
        known is null || this with { FreeBytes = known.FreeBytes } != known
        || Change.IsLarge(known.FreeBytes, FreeBytes);
}
