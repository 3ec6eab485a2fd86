using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Kafka;

namespace Sampan.Queue.Consumers;

/// <summary>Fields that several requests of consumer groups have.</summary>
internal static class ConsumerFields
{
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
