using System.Text.Json.Serialization;

namespace Sampan;

/// <summary>How far a saga was when it was read.</summary>
/// <param name="Id">Its ID.</param>
/// <param name="State">Its state. With an alarm, it can be one that is not the last.</param>
/// <param name="Reason">Why the steps are undone, or what keeps the saga from continuing; null if all went
/// well.</param>
public sealed record SagaResult(
    string Id,
    SagaState State,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Reason = null)
{
    /// <summary>Whether the saga has ended.</summary>
    [JsonIgnore]
    public bool HasEnded => State is SagaState.Succeeded or SagaState.Undone;

    /// <summary>The name of the tenant that has started the saga; null if there is none. JSON omits it.</summary>
    [JsonIgnore]
    public string? Tenant { get; internal init; }

    /// <summary>The wait or the delay at which the saga is; null if it does not wait.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? WaitingFor { get; init; }

    /// <summary>The results of its steps. JSON omits them, because endpoints often return this record.</summary>
    [JsonIgnore]
    public SagaResults Results { get; internal init; } = SagaResults.None;
}
