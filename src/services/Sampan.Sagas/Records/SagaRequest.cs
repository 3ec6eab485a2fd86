using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Records;

/// <summary>What an operator requests for a saga. The owner executes it, and the record keeps it.</summary>
internal sealed record SagaRequest
{
    /// <summary>What to do.</summary>
    public SagaAction Action { get; init; }

    /// <summary>
    /// With <see cref="SagaAction.Undo"/>: the current step has no effect, so only the earlier ones are undone.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NoEffect { get; init; }

    /// <summary>The command of <c>sampan sagas</c> that makes this request.</summary>
    [JsonIgnore]
    public string Command => Action switch
    {
        SagaAction.Retry => "retry",
        SagaAction.Undo => NoEffect ? "refuse" : "undo",
        _ => "resolve",
    };

    /// <summary>Who requested it.</summary>
    [JsonRequired]
    public string By { get; init; } = string.Empty;

    /// <summary>Why.</summary>
    public string? Reason { get; init; }

    /// <summary>When.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>
    /// The current call when the operator decided, such as <c>withdraw.undo</c>. No other is resolved or refused.
    /// </summary>
    public string? Call { get; init; }

    /// <summary>With <see cref="SagaAction.Resolve"/>: the result of the step that was done by hand.</summary>
    public JsonElement? Result { get; init; }

    /// <summary>Whether the request was not possible any more, so that it changed nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Refused { get; init; }

    /// <summary>Identifies the operator's action, so that its retry happens once.</summary>
    public string? Id { get; init; }
}
