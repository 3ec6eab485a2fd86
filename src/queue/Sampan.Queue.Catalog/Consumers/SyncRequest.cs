namespace Sampan.Queue.Catalog.Consumers;

/// <summary>A member asks for its assignment. The first member also brings those of all members.</summary>
/// <param name="Member">The member.</param>
/// <param name="ProtocolType">The protocol type that it expects, or null.</param>
/// <param name="Protocol">The protocol that it expects, or null.</param>
/// <param name="Assignments">The assignments, by member ID.</param>
internal sealed record SyncRequest(
    MemberClaim Member, string? ProtocolType, string? Protocol, IReadOnlyDictionary<string, byte[]> Assignments);
