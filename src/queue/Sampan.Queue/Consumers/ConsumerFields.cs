using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Kafka;

namespace Sampan.Queue.Consumers;

/// <summary>Fields that several requests of consumer groups have.</summary>
internal static class ConsumerFields
{
    // Bits of Kafka's operations.
    private const int ReadAndDelete = (1 << 3) | (1 << 6);
    private const int Describe = 1 << 8;

    /// <summary>Reads the group, the generation, the member ID and, in later versions, the instance ID.</summary>
    public static MemberClaim ReadMember(this KafkaCall call, int instanceFrom) => new(
        call.Request.ReadString(),
        call.Request.ReadInt32(),
        call.Request.ReadString(),
        call.ReadInstanceId(instanceFrom));

    /// <summary>Reads the instance ID, if the version has it. Some clients send an empty one instead of null.</summary>
    public static string? ReadInstanceId(this KafkaCall call, int from) =>
        call.Version >= from && call.Request.ReadNullableString() is { Length: > 0 } instance ? instance : null;

    /// <summary>Writes the field <c>ThrottleTimeMs</c>, if the version has it.</summary>
    public static void WriteThrottleTime(this KafkaCall call, int from)
    {
        if (call.Version >= from)
        {
            call.Response.WriteThrottleTime();
        }
    }

    /// <summary>Writes a string or null, if the version has the field.</summary>
    public static void WriteString(this KafkaCall call, string? value, int from)
    {
        if (call.Version >= from)
        {
            call.Response.WriteString(value);
        }
    }

    /// <summary>Writes what the caller may do with a group that it may see, or that this is not computed.</summary>
    public static void WriteOperations(this KafkaCall call, string group, bool isWanted) => call.Response.WriteInt32(
        isWanted ? Describe | (call.Rights.MayUseGroup(group) ? ReadAndDelete : 0) : int.MinValue);

    /// <summary>Whether the caller may see all topics that the coordinator assigns in a group.</summary>
    public static bool MaySeeShares(this KafkaCall call, Membership group) => group.Members.All(member =>
        member.Share is not { } share
        || share.ListTopics().Concat(share.Assigned.Select(topic => topic.Topic)).All(call.Rights.MaySee));

    /// <summary>Writes an error code.</summary>
    public static void WriteError(this KafkaWriter response, ConsumerError error) =>
        response.WriteError((KafkaError)error);

    /// <summary>Returns why the caller may not change a consumer group on this member, or no error.</summary>
    public static ConsumerError CheckUse(this KafkaCall call, string group, CoordinatorTerm? coordinator) =>
        !ConsumerLimits.IsValidName(group) ? ConsumerError.InvalidGroupId
        : !call.Rights.MayUseGroup(group) ? ConsumerError.GroupAuthorizationFailed
        : coordinator is null ? ConsumerError.NotCoordinator
        : ConsumerError.None;
}
