using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Operations.Sagas;

/// <summary>
/// A saga as the cluster has it. Without a record and a result, another version or client has written it.
/// </summary>
internal sealed record StoredSaga
{
    /// <summary>The name that all sagas with the same steps share.</summary>
    public required string Name { get; init; }

    /// <summary>The ID, which is unique for this name.</summary>
    public required string Id { get; init; }

    /// <summary>The record of an open saga.</summary>
    public SagaRecord? Open { get; init; }

    /// <summary>The revision of the record's last change.</summary>
    public long Revision { get; init; }

    /// <summary>The result of a saga that has ended.</summary>
    public EndedSaga? Ended { get; init; }

    /// <summary>The name of the instance that executes the saga; null if it does not run.</summary>
    public string? Owner { get; init; }

    /// <summary>What an operator requests, until the owner has done it.</summary>
    public SagaRequest? Request { get; init; }

    /// <summary>The revision of the request's key, even if its value is wrong; 0 if there is none.</summary>
    public long RequestRevision { get; init; }

    /// <summary>The name and the ID, as commands take them.</summary>
    public string Path => $"{Name} {PlainText.Name(Id)}";

    /// <summary><c>ID@TENANT</c>, which commands need if several tenants use the ID.</summary>
    public string FullId => (Open?.Id ?? Ended?.Id) is null
        ? TenantIds.FullIdOf(Id, Tenants.Tenant.Parse(Open?.Tenant ?? Ended?.Tenant))
        : Id;

    /// <summary><c>ID@UUID</c>, for the cases in which the name of the tenant does not do.</summary>
    public string UniqueId => $"{Id}@{Open?.Uuid ?? Ended?.Uuid}";

    /// <summary>The name of the saga's tenant; null if it has none.</summary>
    public string? Tenant => Tenants.Tenant.Parse(Open?.Tenant ?? Ended?.Tenant)?.Name;

    /// <summary>The state as a word.</summary>
    public string State => Open?.WaitingFor is not null
        ? "waiting"
        : (Open?.ShownState ?? Ended?.State)?.ToString().ToLowerInvariant() ?? "unreadable";

    /// <summary>What keeps the saga from continuing, or why its steps were undone.</summary>
    public string? Problem => Open?.Error ?? Open?.Reason ?? Ended?.Reason;

    /// <summary>When it started, or when it ended.</summary>
    public DateTimeOffset? At => Open?.At ?? Ended?.At;

    /// <summary>The place in lists: 0 for sagas that need a person, 1 for other open ones, 2 for ended ones.</summary>
    public int Rank => Ended is not null ? 2 : Open is { Error: null } ? 1 : 0;

    /// <summary>What an operator last requested, and the owner has done.</summary>
    public SagaRequest? Operator => Open?.Operator ?? Ended?.Operator;

    /// <summary>Whether all steps that may have run can be undone.</summary>
    public bool CanUndo => Open is { } open
        && SagaPlan.Undo(open.Steps, new SagaPosition(open.State, open.Position)) is not null;

    /// <summary>Whether all steps before the current one can be undone.</summary>
    public bool CanRefuse => Open is { } open
        && SagaPlan.Refuse(open.Steps, new SagaPosition(open.State, open.Position)) is not null;

    /// <summary>Whether the current step returns a result, which an operator who resolves it must give.</summary>
    public bool NeedsResult => Open is { State: SagaState.Running } open && open.Steps[open.Position].Result;

    /// <summary>Reads the key of an open saga, without its owner and its request.</summary>
    public static StoredSaga OfOpen(SagaKeys keys, EtcdKeyValue key) => new()
    {
        Name = keys.Name,
        Id = key.Key[keys.Open.Length..],
        Open = SagaJson.ParseOpen(key),
        Revision = key.ModRevision,
    };

    /// <summary>Reads the key of a result.</summary>
    public static StoredSaga OfEnded(SagaKeys keys, EtcdKeyValue key) => new()
    {
        Name = keys.Name,
        Id = key.Key[keys.Ended.Length..],
        Ended = SagaJson.ParseEnded(key),
        Revision = key.ModRevision,
    };

    /// <summary>Returns whether it has a <see cref="State"/>, or is <c>open</c> or <c>failing</c>.</summary>
    public bool IsIn(string state) => state switch
    {
        "open" => Open is not null,
        "failing" => Open?.Error is not null,
        _ => string.Equals(State, state, StringComparison.Ordinal),
    };

    /// <summary>Describes what is known about a step of an open saga.</summary>
    public static string StateOf(SagaRecord record, int step) => (record.State, step.CompareTo(record.Position)) switch
    {
        (SagaState.Running, < 0) => record.Undone ? "no effect" : "done",
        (SagaState.Running, 0) => record.WaitingFor is null ? "may have run" : "waits for its signal",
        (SagaState.Running, _) => "not called",
        (_, < 0) => "done, to be undone",
        (_, 0) => "undo may have run",
        _ => "no effect",
    };
}
