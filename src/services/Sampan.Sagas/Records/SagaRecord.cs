using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Records;

/// <summary>
/// A saga: the value of its key. Its parts are the definition, the progress, and what others have sent.
/// </summary>
internal sealed record SagaRecord
{
    /// <summary>The format of this value. Instances leave records of a newer format to others.</summary>
    public int Format { get; init; } = 1;

    /// <summary>Distinguishes this saga from earlier ones with the same ID. Calls are identified by it.</summary>
    [JsonRequired]
    public string Uuid { get; init; } = string.Empty;

    /// <summary>The state.</summary>
    public SagaState State { get; init; }

    /// <summary>The steps in their order. A result of version 0.4 has none.</summary>
    [JsonRequired]
    public IReadOnlyList<SagaStepRecord> Steps { get; init; } = [];

    /// <summary>The step that may have been called last; while undoing, the one whose undo may have been.</summary>
    public int Position { get; init; }

    /// <summary>What the application gave the saga.</summary>
    public JsonElement Input { get; init; }

    /// <summary>The claim, as <c>MACHINE/TOKEN</c>; empty if there is none. It ends at <see cref="Due"/>.</summary>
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

    /// <summary>The last restore of the cluster that the saga knows; null if none.</summary>
    public string? Restored { get; init; }

    /// <summary>Whether the record is from a backup, and waits for an operator.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Paused { get; init; }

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

    /// <summary>The last request of an operator that was carried out or refused.</summary>
    public SagaRequest? Operator { get; init; }

    /// <summary>When the saga started.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>The results of the steps, by their names.</summary>
    public Dictionary<string, JsonElement>? Results { get; init; }

    /// <summary>The first signal for each step, also for those that the saga has not reached.</summary>
    public Dictionary<string, SagaSignal>? Signals { get; init; }

    /// <summary>The latest calls that are over.</summary>
    public IReadOnlyList<PastCall>? Calls { get; init; }

    /// <summary>How often the current call has failed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Failures { get; init; }

    /// <summary>When a wait last began or ended. Timeouts and the time limit count from then.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The position at that time. No step from there on was called earlier.</summary>
    public int? SinceStep { get; init; }

    /// <summary>
    /// Whether the steps were undone, so that only the step at the end is left. <see cref="State"/> is then
    /// <see cref="SagaState.Running"/>, because a record that undoes a step without an undo counts as damaged.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Undone { get; init; }

    /// <summary>When an instance must look at an unfinished saga; null if it waits for a person or a signal.</summary>
    public DateTimeOffset? Due { get; init; }

    /// <summary>Counts the writes of owners, so that an owner recognizes its write after a lost answer.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Serial { get; init; }

    /// <summary>Whether an earlier attempt of the current call may have taken effect.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayHaveRun { get; init; }

    /// <summary>Why the last attempt of the current call has failed.</summary>
    public string? LastError { get; init; }

    /// <summary>Since when the service answers that an earlier call still runs.</summary>
    public DateTimeOffset? BusySince { get; init; }

    /// <summary>The waits that have ended without a signal, and after which the saga has continued.</summary>
    public IReadOnlyList<string>? TimedOut { get; init; }

    /// <summary>Why the instances have not claimed the saga, if that has raised an alarm.</summary>
    public string? Obstacle { get; init; }

    /// <summary>What an operator requests, until an owner has carried it out.</summary>
    public SagaRequest? Request { get; init; }

    /// <summary>Why the application cancels the saga, until an owner has begun to undo it.</summary>
    public string? Cancel { get; init; }

    /// <summary>When the application canceled it, by the clock that also dates its starts.</summary>
    public DateTimeOffset? CanceledAt { get; init; }

    /// <summary>The UUIDs of the latest starts from an outbox that found this saga running.</summary>
    public IReadOnlyList<string>? Joined { get; init; }

    /// <summary>The UUIDs of the latest starts of the undone sagas that this one has replaced.</summary>
    public IReadOnlyList<string>? Replaced { get; init; }

    /// <summary>When the saga finished.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>In a result of version 0.4, which has no input: the hash of <see cref="InputValues"/>.</summary>
    public string? InputHash { get; init; }

    /// <summary>In an even earlier result: the hash of <see cref="Earlier.EarlierInputs"/>.</summary>
    public string? InputTextHash { get; init; }

    /// <summary>Whether nothing is left to do.</summary>
    [JsonIgnore]
    public bool HasEnded => State is SagaState.Succeeded or SagaState.Undone;

    /// <summary>The state that callers and operators see.</summary>
    [JsonIgnore]
    public SagaState ShownState => Undone && State == SagaState.Running ? SagaState.Undoing : State;

    /// <summary>The current step of an unfinished saga.</summary>
    [JsonIgnore]
    public SagaStepRecord Step => Steps[Position];

    /// <summary>The current step, if it is a wait or a delay.</summary>
    [JsonIgnore]
    public string? WaitingFor => State == SagaState.Running && Step.Wait is not null ? Call : null;

    /// <summary>The signal for the step at which the saga waits.</summary>
    [JsonIgnore]
    public SagaSignal? Signal => WaitingFor is { } step ? Signals?.GetValueOrDefault(step) : null;

    /// <summary>The step or undo that may have been called last, such as <c>withdraw.undo</c>.</summary>
    [JsonIgnore]
    public string Call => State == SagaState.Undoing ? $"{Step.Name}.undo" : Step.Name;

    /// <summary>Members of later versions, which this one keeps.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? More { get; set; }

    /// <summary>Whether a start with this UUID is this saga, or has joined it.</summary>
    public bool HasStart(string uuid) =>
        string.Equals(Uuid, uuid, StringComparison.Ordinal) || Joined?.Contains(uuid, StringComparer.Ordinal) == true;

    /// <summary>Whether a start with this UUID belongs to a saga that this one has replaced.</summary>
    public bool HasReplaced(string uuid) => Replaced?.Contains(uuid, StringComparer.Ordinal) == true;

    /// <summary>Returns this record with the result of the current step, if there is one.</summary>
    public SagaRecord With(JsonElement? result) => result is { } value
        ? this with
        {
            Results = new(Results ?? [with(StringComparer.Ordinal)], StringComparer.Ordinal) { [Call] = value },
        }
        : this;

    /// <summary>Returns this record with a further call that is over.</summary>
    public SagaRecord With(PastCall call) =>
        this with { Calls = [.. (Calls ?? []).TakeLast(PastCall.CountMax - 1), call] };

    /// <summary>Returns this record with the signal for a step.</summary>
    public SagaRecord With(string step, SagaSignal signal) => this with
    {
        Signals = new(Signals ?? [with(StringComparer.Ordinal)], StringComparer.Ordinal) { [step] = signal },
    };

    /// <summary>Returns this record without a claim. It is due at a time, or never.</summary>
    public SagaRecord Release(DateTimeOffset? due) => this with { Owner = string.Empty, Due = due };
}
