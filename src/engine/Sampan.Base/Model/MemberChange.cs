namespace Sampan.Model;

/// <summary>
/// One step of a <see cref="MembershipChange"/>. Without a replica ID it concerns the replica on the member's store; if
/// there is none, an added member gets a new ID.
/// </summary>
public readonly record struct MemberChange(MemberChangeKind Kind, Member Member);
