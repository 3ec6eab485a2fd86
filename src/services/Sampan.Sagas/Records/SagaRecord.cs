using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Records;

/// <summary>An open saga: the value of its key in the cluster.</summary>
internal sealed record SagaRecord
{
    /// <summary>The format of this value. Instances leave records of a newer format to others.</summary>
    public int Format { get; init; } = 1;

    /// <summary>Distinguishes this saga from earlier ones with the same ID. Calls are identified by it.</summary>
    [JsonRequired]
    public string Uuid { get; init; } = string.Empty;

    /// <summary><see cref="SagaState.Running"/> or <see cref="SagaState.Undoing"/>.</summary>
    public SagaState State { get; init; }

    /// <summary>The steps in their order.</summary>
    [JsonRequired]
    public IReadOnlyList<SagaStepRecord> Steps { get; init; } = [];

    /// <summary>The step that may have been called last; while undoing, the one whose undo may have been.</summary>
    public int Position { get; init; }

    /// <summary>What the program gave the saga.</summary>
    public JsonElement Input { get; init; }

    /// <summary>The session of the instance that executes the saga.</summary>
    public string Owner { get; init => field = value ?? string.Empty; } = string.Empty;

    /// <summary>Why the steps are undone.</summary>
    public string? Reason { get; init; }

    /// <summary>What keeps the saga from continuing, if that has raised an alarm.</summary>
    public string? Error { get; init; }

    /// <summary>The trace context of the request that started the saga.</summary>
    public string? Trace { get; init; }

    /// <summary>The baggage of that request.</summary>
    public string? Baggage { get; init; }

    /// <summary>The text of the <see cref="Tenants.Tenant"/> of that request; null if it had none.</summary>
    public string? Tenant { get; init; }

    /// <summary>The caller's ID, if the key differs from it because another tenant had the ID.</summary>
    public string? Id { get; init; }

    /// <summary>Which restored backup the cluster had when the saga started; null if none.</summary>
    public string? Restored { get; init; }

    /// <summary>
    /// Whether the record is from a backup, and the services may have executed later steps. See
    /// <see cref="Plan.RestoredPlan"/>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Behind { get; init; }

    /// <summary>Whether the saga must first find out if its finished steps were undone after the backup.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Unverified { get; init; }

    /// <summary>The <see cref="Call"/> that waits for an operator, because its effect is disputed.</summary>
    public string? Disputed { get; init; }

    /// <summary>What an operator last requested.</summary>
    public SagaRequest? Operator { get; init; }

    /// <summary>When the saga started.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>The results of the steps, by their names.</summary>
    public Dictionary<string, JsonElement>? Results { get; init; }

    /// <summary>The signals that have ended a wait, by the names of their steps.</summary>
    public Dictionary<string, SagaSignal>? Signals { get; init; }

    /// <summary>The latest calls that are over.</summary>
    public IReadOnlyList<PastCall>? Calls { get; init; }

    /// <summary>How often the current call had failed when <see cref="Error"/> was written.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Failures { get; init; }

    /// <summary>When a wait last began or ended. Timeouts and the time limit count from then.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>
    /// Whether the steps were undone, so that only the step at the end is left. <see cref="State"/> is then
    /// <see cref="SagaState.Running"/>, because a record that undoes a step without an undo counts as damaged.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Undone { get; init; }

    /// <summary>The state that callers and operators see.</summary>
    [JsonIgnore]
    public SagaState ShownState => Undone && State == SagaState.Running ? SagaState.Undoing : State;

    /// <summary>The current step, if it waits for a signal.</summary>
    [JsonIgnore]
    public string? WaitingFor => State == SagaState.Running && Steps[Position].Wait is not null ? Call : null;

    /// <summary>The step or undo that may have been called last, such as <c>withdraw.undo</c>.</summary>
    [JsonIgnore]
    public string Call => $"{Steps[Position].Name}{(State == SagaState.Undoing ? ".undo" : string.Empty)}";

    /// <summary>Members of later versions, which this one keeps.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? More { get; set; }

    /// <summary>Returns this record with the result of the current step, if there is one.</summary>
    public SagaRecord With(JsonElement? result) => result is { } value
        ? this with
        {
            Results = new(Results ?? [with(StringComparer.Ordinal)], StringComparer.Ordinal) { [Call] = value },
        }
        : this;

    /// <summary>Returns this record with a further call that is over.</summary>
    public SagaRecord With(PastCall call) =>
        this with { Calls = [.. (Calls ?? []).TakeLast(PastCall.CountMax - 1), call], Failures = 0 };

    /// <summary>Returns this record with the signal of the current step.</summary>
    public SagaRecord With(SagaSignal signal) => this with
    {
        Signals = new(Signals ?? [with(StringComparer.Ordinal)], StringComparer.Ordinal) { [Call] = signal },
    };
}
