namespace Sampan.Queue.Catalog;

/// <summary>A further address of a member, for the clients of another network.</summary>
/// <param name="Name">The name, which is the same on all members.</param>
/// <param name="Host">The host that clients connect to, without brackets.</param>
/// <param name="Port">The port that clients connect to.</param>
internal sealed record KafkaListener(string Name, string Host, int Port);
