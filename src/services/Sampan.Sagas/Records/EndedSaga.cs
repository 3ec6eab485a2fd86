using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Earlier;

namespace Sampan.Records;

/// <summary>The result of a saga: the value of its key in the cluster.</summary>
internal sealed record EndedSaga
{
    /// <summary>The format of this value.</summary>
    public int Format { get; init; } = 1;

    /// <summary>The saga.</summary>
    [JsonRequired]
    public string Uuid { get; init; } = string.Empty;

    /// <summary><see cref="SagaState.Succeeded"/> or <see cref="SagaState.Undone"/>.</summary>
    public SagaState State { get; init; }

    /// <summary>Why the steps were undone.</summary>
    public string? Reason { get; init; }

    /// <summary>What an operator last requested.</summary>
    public SagaRequest? Operator { get; init; }

    /// <summary>The hash of <see cref="EarlierInputs"/>. It counts only without <see cref="Values"/>.</summary>
    [JsonRequired]
    public string Input { get; init; } = string.Empty;

    /// <summary>The hash of <see cref="InputValues"/>, so that an ID is not used for another request.</summary>
    public string? Values { get; init; }

    /// <inheritdoc cref="SagaRecord.Tenant"/>
    public string? Tenant { get; init; }

    /// <inheritdoc cref="SagaRecord.Id"/>
    public string? Id { get; init; }

    /// <summary>When the saga ended.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>The results of the steps, by their names.</summary>
    public Dictionary<string, JsonElement>? Results { get; init; }

    /// <summary>The signals that have ended a wait, by the names of their steps.</summary>
    public Dictionary<string, SagaSignal>? Signals { get; init; }

    /// <inheritdoc cref="SagaRecord.Calls"/>
    public IReadOnlyList<PastCall>? Calls { get; init; }

    /// <summary>The result of a record whose state is the last one.</summary>
    public static EndedSaga Of(SagaRecord record, JsonElement identity, DateTimeOffset now) => new()
    {
        Format = record.Format,
        Uuid = record.Uuid,
        State = record.State,
        Reason = record.Reason,
        Operator = record.Operator,
        Input = EarlierInputs.HashOf(record.Input),
        Values = InputValues.HashOf(identity),
        Tenant = record.Tenant,
        Id = record.Id,
        At = now,
        Results = record.Results,
        Signals = record.Signals,
        Calls = record.Calls,
    };
}
