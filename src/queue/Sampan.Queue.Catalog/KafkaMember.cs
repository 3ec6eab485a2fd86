using System.Text.Json.Serialization;

namespace Sampan.Queue.Catalog;

/// <summary>A member as Kafka's clients know it.</summary>
/// <param name="Store">The ID of its store.</param>
/// <param name="KafkaId">Its ID in Kafka's protocol, from 0. No other member gets the same ID.</param>
/// <param name="Host">The host that clients connect to, without brackets.</param>
/// <param name="Port">The port that clients connect to.</param>
internal sealed record KafkaMember(ulong Store, int KafkaId, string Host, int Port)
{
    /// <summary>Its named listeners, or null. They need format 2.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KafkaListener[]? Listeners { get; init; }

    /// <summary>Returns the member as the clients of a listener know it; null if it lacks that listener.</summary>
    public KafkaMember? Through(string listener) => listener.Length == 0 ? this
        : Array.Find(Listeners ?? [], one => string.Equals(one.Name, listener, StringComparison.Ordinal)) is { } found
            ? this with { Host = found.Host, Port = found.Port }
            : null;
}
