namespace Sampan.Queue.Catalog;

/// <summary>A member as Kafka's clients know it.</summary>
/// <param name="Store">The ID of its store.</param>
/// <param name="KafkaId">Its ID in Kafka's protocol, from 0. No other member gets the same ID.</param>
/// <param name="Host">The host that clients connect to, without brackets.</param>
/// <param name="Port">The port that clients connect to.</param>
internal sealed record KafkaMember(ulong Store, int KafkaId, string Host, int Port);
