using System.Text.Json.Serialization;
using Sampan.Records;

namespace Sampan.Orders;

/// <summary>The start or a signal of a saga. The outbox stores it as JSON, so the names never change.</summary>
internal sealed record SagaOrder
{
    /// <summary>The name of the saga.</summary>
    public required string Name { get; init; }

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

    /// <summary>The text of the <see cref="Tenants.Tenant"/> that has sent the signal.</summary>
    public string? Tenant { get; init; }

    /// <summary>When the signal was sent.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>The ID under which the caller finds the saga.</summary>
    [JsonIgnore]
    public string ShownId => Id ?? Start?.Uuid ?? string.Empty;
}
