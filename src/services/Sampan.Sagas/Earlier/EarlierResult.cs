using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Records;

namespace Sampan.Earlier;

/// <summary>A finished saga in the etcd keys, in the formats 1 to 3.</summary>
internal sealed record EarlierResult
{
    /// <summary>The saga.</summary>
    [JsonRequired]
    public string Uuid { get; init; } = string.Empty;

    /// <summary><see cref="SagaState.Succeeded"/> or <see cref="SagaState.Undone"/>.</summary>
    public SagaState State { get; init; }

    /// <inheritdoc cref="SagaRecord.Reason"/>
    public string? Reason { get; init; }

    /// <inheritdoc cref="SagaRecord.Operator"/>
    public SagaRequest? Operator { get; init; }

    /// <summary>The hash of <see cref="EarlierInputs"/>. It counts only without <see cref="Values"/>.</summary>
    [JsonRequired]
    public string Input { get; init; } = string.Empty;

    /// <summary>The hash of <see cref="InputValues"/>.</summary>
    public string? Values { get; init; }

    /// <inheritdoc cref="SagaRecord.Tenant"/>
    public string? Tenant { get; init; }

    /// <inheritdoc cref="SagaRecord.Id"/>
    public string? Id { get; init; }

    /// <summary>When the saga finished.</summary>
    public DateTimeOffset At { get; init; }

    /// <inheritdoc cref="SagaRecord.Results"/>
    public Dictionary<string, JsonElement>? Results { get; init; }

    /// <inheritdoc cref="SagaRecord.Signals"/>
    public Dictionary<string, SagaSignal>? Signals { get; init; }

    /// <inheritdoc cref="SagaRecord.Calls"/>
    public IReadOnlyList<PastCall>? Calls { get; init; }

    /// <summary>Returns it as a record, which has neither steps nor an input.</summary>
    public SagaRecord ToRecord() => new()
    {
        Format = SagaJson.Format,
        Uuid = Uuid,
        State = State,
        Input = JsonElement.Parse("null"),
        InputHash = Values,
        InputTextHash = Values is null ? Input : null,
        Reason = Reason,
        Operator = Operator,
        Tenant = Tenant,
        Id = Id,
        At = At,
        EndedAt = At,
        Results = Results,
        Signals = Signals,
        Calls = Calls,
    };
}
