using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Queries;

/// <summary>A member of a consumer group with its partitions, for administrators.</summary>
/// <param name="Name">Its instance ID or member ID, and its address. The client has chosen a part of this text.</param>
/// <param name="Topics">The partitions that it may be reading.</param>
internal sealed record PartitionOwner(string Name, TopicPartitions[] Topics)
{
    /// <summary>Describes a member of either protocol. The ID of a classic one begins with its client ID.</summary>
    public static PartitionOwner Of(Consumer member) => new(
        $"{member.InstanceId ?? (member.IsClassic() ? member.Id : $"{member.ClientId}-{member.Id}")} at "
            + member.ClientHost,
        member.Share is { } share
            ? [.. share.Assigned.Concat(share.Revoking).Select(one => new TopicPartitions(one.Topic, one.Partitions))]
            : ClassicFormat.ReadAssignment(member.Assignment) ?? []);
}
