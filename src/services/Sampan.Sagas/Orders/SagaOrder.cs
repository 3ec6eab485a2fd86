using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Earlier;
using Sampan.Records;

namespace Sampan.Orders;

/// <summary>The start or a signal of a saga. The outbox stores it as JSON, so the names never change.</summary>
internal sealed record SagaOrder
{
    /// <summary>The name of the saga.</summary>
    [JsonIgnore]
    public string Name { get; init; } = string.Empty;

    /// <summary>
    /// The name, followed by <c>/4</c> if version 0.4 would lose a part of the order. That version has no saga with
    /// such a name, so it leaves the order to others.
    /// </summary>
    [JsonPropertyName("name")]
    [JsonRequired]
    public string StoredName
    {
        get => Value is not null || Start?.Format > EarlierRecords.Format ? $"{Name}/{SagaJson.Format}" : Name;
        init => Name = value?.Replace($"/{SagaJson.Format}", string.Empty, StringComparison.Ordinal) ?? string.Empty;
    }

    /// <summary>The caller's ID; null for a start whose UUID is its ID.</summary>
    public string? Id { get; init; }

    /// <summary>
    /// The new saga; null for a signal. It has its UUID already, so the inboxes recognize its calls even if the order
    /// is executed again after the cluster has forgotten the saga.
    /// </summary>
    public SagaRecord? Start { get; init; }

    /// <summary>The step that waits for the signal.</summary>
    public string? Step { get; init; }

    /// <summary>Why the signal refuses the step; null if the saga continues.</summary>
    public string? Refusal { get; init; }

    /// <summary>The value of the signal.</summary>
    public JsonElement? Value { get; init; }

    /// <summary>The last start with this ID that the signal's database has committed; null if it has none.</summary>
    public string? Uuid { get; init; }

    /// <summary>The text of the <see cref="Tenants.Tenant"/> that has sent the signal.</summary>
    public string? Tenant { get; init; }

    /// <summary>When the signal was sent.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>The ID under which the caller finds the saga.</summary>
    [JsonIgnore]
    public string ShownId => Id ?? Start?.Uuid ?? string.Empty;

    /// <summary>The signal.</summary>
    [JsonIgnore]
    public SagaSignal Signal => new()
    {
        Uuid = Uuid ?? string.Empty,
        Refusal = Refusal,
        Value = Value,
        At = At.GetValueOrDefault(),
    };
}
