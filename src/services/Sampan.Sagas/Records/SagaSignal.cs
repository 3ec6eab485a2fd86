using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Records;

/// <summary>The signal for a step.</summary>
internal sealed record SagaSignal
{
    /// <summary>The saga that the sender means; empty if it does not know that.</summary>
    [JsonRequired]
    public string Uuid { get; init; } = string.Empty;

    /// <summary>Why the step is refused; null if the saga continues.</summary>
    public string? Refusal { get; init; }

    /// <summary>The operator who sent it; null if an application did.</summary>
    public string? By { get; init; }

    /// <summary>When it was sent.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>Its value, until that becomes the result of the step.</summary>
    public JsonElement? Value { get; init; }

    /// <summary>Whether another signal decides the same.</summary>
    public bool AgreesWith(SagaSignal other) => (Refusal is null) == (other.Refusal is null)
        && string.Equals(HashOf(Value), HashOf(other.Value), StringComparison.Ordinal);

    private static string? HashOf(JsonElement? value) => value is { } known ? InputValues.HashOf(known) : null;
}
