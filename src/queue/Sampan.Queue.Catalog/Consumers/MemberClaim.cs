namespace Sampan.Queue.Catalog.Consumers;

/// <summary>Who a consumer claims to be in a request.</summary>
/// <param name="Group">The name of the consumer group.</param>
/// <param name="Generation">The generation; -1 for a caller that is not a member.</param>
/// <param name="MemberId">The member ID; empty for a caller that is not a member.</param>
/// <param name="InstanceId">The instance ID of a static member, otherwise null.</param>
internal sealed record MemberClaim(string Group, int Generation, string MemberId, string? InstanceId = null);
