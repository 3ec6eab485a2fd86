using System.Text.Json.Serialization;

namespace Sampan.Placement.State;

/// <summary>One entry of the history of decisions, in plain English.</summary>
internal sealed record Decision
{
    /// <summary>Its number, which rises by one.</summary>
    public required ulong Number { get; init; }

    /// <summary>When it was made.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>The region.</summary>
    public required ulong Region { get; init; }

    /// <summary>What shall happen, such as <c>split at order/5 into region 23</c>.</summary>
    public required string Text { get; init; }

    /// <summary>Why, such as <c>it has 131 MiB, more than 128 MiB</c>.</summary>
    public required string Reason { get; init; }

    /// <summary>When its goal was reached, or failed; null until then.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? EndTime { get; set; }

    /// <summary>Why its goal was not reached; null if it was, or is still open.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Failure { get; set; }
}
