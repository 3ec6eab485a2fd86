using Sampan.Persistence;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Operations.Sagas;

/// <summary>A saga as operators see it. Without a record, another version or client has written its key.</summary>
/// <param name="Records">The sagas with its name.</param>
/// <param name="Found">What was read.</param>
internal sealed record StoredSaga(ISagaRecords Records, FoundSaga Found)
{
    /// <summary>The name of the machine that runs the saga at the moment; null if none does.</summary>
    public string? Owner { get; init; }

    /// <summary>The name that all sagas with the same steps share.</summary>
    public string Name => Records.Keys.Name;

    /// <summary>The ID, which is unique for this name.</summary>
    public string Id => Found.Id;

    /// <summary>The record.</summary>
    public SagaRecord? Record => Found.Record;

    /// <summary>The record, unless the saga has ended.</summary>
    public SagaRecord? Open => Record is { HasEnded: false } ? Record : null;

    /// <summary>The record, if the saga has ended.</summary>
    public SagaRecord? Ended => Record is { HasEnded: true } ? Record : null;

    /// <summary>The name and the ID, as commands take them.</summary>
    public string Path => $"{Name} {PlainText.Name(Id)}";

    /// <summary><c>ID@TENANT</c>, which commands need if several tenants use the ID.</summary>
    public string FullId => Record?.Id is null ? TenantIds.FullIdOf(Id, Tenants.Tenant.Parse(Record?.Tenant)) : Id;

    /// <summary><c>ID@UUID</c>, for the cases in which the name of the tenant does not do.</summary>
    public string UniqueId => $"{Id}@{Record?.Uuid}";

    /// <summary>The name of the saga's tenant; null if it has none.</summary>
    public string? Tenant => Tenants.Tenant.Parse(Record?.Tenant)?.Name;

    /// <summary>The state as a word.</summary>
    public string State => Open?.WaitingFor is not null
        ? "waiting"
        : Record?.ShownState.ToString().ToLowerInvariant() ?? "unreadable";

    /// <summary>The cause of its alarm; null if it has none.</summary>
    public string? Alarm => Open?.Obstacle ?? Open?.Error;

    /// <summary>The same, or else why the last attempt of the current call has failed.</summary>
    public string? Error => Alarm ?? Open?.LastError;

    /// <summary>What keeps the saga from continuing, or why its steps were undone.</summary>
    public string? Problem => Error ?? Record?.Reason;

    /// <summary>When it ended, or else when it started.</summary>
    public DateTimeOffset? At => Record?.EndedAt ?? Record?.At;

    /// <summary>The record with its start and its input. A result of version 0.4 has neither.</summary>
    public SagaRecord? Whole => Record is { Steps.Count: > 0 } ? Record : null;

    /// <summary>The place in lists: 0 for sagas that need a person, 1 for other open ones, 2 for ended ones.</summary>
    public int Rank => this switch
    {
        { Ended: not null } => 2,
        { Open: not null, Alarm: null } => 1,
        _ => 0,
    };

    /// <summary>
    /// Changes with everything that an operator's decision depends on, but not with a further attempt of a call.
    /// </summary>
    public string Revision => string.Join(
        '/',
        Record?.Uuid,
        Open?.Call,
        Record?.Request?.At.UtcTicks,
        Record?.Operator?.At.UtcTicks,
        Record?.Signals?.Count);

    /// <summary>Whether all steps that may have run can be undone.</summary>
    public bool CanUndo => Open is { } open && SagaPlan.Undo(open.Steps, SagaPosition.Of(open)) is not null;

    /// <summary>Whether all steps before the current one can be undone.</summary>
    public bool CanRefuse => Open is { } open && SagaPlan.Refuse(open.Steps, SagaPosition.Of(open)) is not null;

    /// <summary>Whether the current step returns a result, which an operator who resolves it must give.</summary>
    public bool NeedsResult => Open is { State: SagaState.Running, Step.Result: true };

    /// <summary>Sorts open sagas: those that need a person first, and then the oldest.</summary>
    public static IEnumerable<StoredSaga> Sort(IEnumerable<StoredSaga> sagas) =>
        sagas.OrderBy(saga => saga.Rank).ThenBy(saga => saga.At).ThenBy(saga => saga.Id, StringComparer.Ordinal);

    /// <summary>Returns whether it has a <see cref="State"/>, or is <c>open</c> or <c>failing</c>.</summary>
    public bool IsIn(string state) => state switch
    {
        "open" => Open is not null,
        "failing" => Alarm is not null,
        _ => string.Equals(State, state, StringComparison.Ordinal),
    };

    /// <summary>Describes what is known about a step of an open saga.</summary>
    public static string StateOf(SagaRecord record, int step) => (record.State, step.CompareTo(record.Position)) switch
    {
        (SagaState.Running, < 0) => record.Undone ? "no effect" : "done",
        (SagaState.Running, 0) when record.Step.Delay => "waits for its time",
        (SagaState.Running, 0) => record.WaitingFor is null ? "may have run" : "waits for its signal",
        (SagaState.Running, _) => "not called",
        (_, < 0) => "done, to be undone",
        (_, 0) => "undo may have run",
        _ => "no effect",
    };
}
