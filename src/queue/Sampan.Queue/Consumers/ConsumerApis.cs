using Sampan.Queue.Kafka;

namespace Sampan.Queue.Consumers;

/// <summary>The requests of consumer groups.</summary>
internal static class ConsumerApis
{
    /// <summary>Returns their versions and handlers.</summary>
    public static KafkaApi[] Create(CoordinatorHost host, TimeSpan initialDelay)
    {
        var members = new MemberHandlers(host, initialDelay);
        var offsets = new OffsetHandlers(host);
        var groups = new GroupHandlers(host);
        return
        [
            new(8, 2, 9, 8, offsets.OffsetCommitAsync),
            new(9, 1, 9, 6, offsets.OffsetFetchAsync),
            new(10, 0, 4, 3, groups.FindCoordinatorAsync),
            new(11, 0, 9, 6, members.JoinGroupAsync),
            new(12, 0, 4, 4, members.HeartbeatAsync),
            new(13, 0, 4, 4, members.LeaveGroupAsync),
            new(14, 0, 5, 4, members.SyncGroupAsync),
            new(15, 0, 5, 5, groups.DescribeGroupsAsync),
            new(16, 0, 5, 3, groups.ListGroupsAsync),
            new(42, 0, 2, 2, groups.DeleteGroupsAsync),
            new(47, 0, 0, short.MaxValue, offsets.OffsetDeleteAsync),
        ];
    }
}
