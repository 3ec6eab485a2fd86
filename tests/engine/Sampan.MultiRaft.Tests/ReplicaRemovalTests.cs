using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// Purpose: a caller deletes the replica of a removed store with one result, whether or not the store has heard of its
/// removal or has deleted the replica already.
/// </summary>
public sealed class ReplicaRemovalTests
{
    private readonly HostCluster _cluster = new(3);
    private readonly HostUnderTest _leader;
    private readonly HostUnderTest _other;

    public ReplicaRemovalTests()
    {
        _cluster.Create(1);
        _leader = _cluster.Leader(1)!; // Create waits for it.
        _other = _cluster[_leader.Store.Value == 3 ? 2 : 3];
        _cluster.Fill(_leader, 3);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(20, true)]
    [InlineData(700, true)]
    [InlineData(5000, true)]
    public void A_replica_of_a_removed_store_is_deleted_at_any_time(int milliseconds, bool missedIt)
    {
        // Without the last message, the store still counts itself as a member.
        _cluster.Network.Tap = (to, message) => missedIt && to == _other.Store
            && message.Raft is { Kind: MessageKind.Append or MessageKind.Heartbeat or MessageKind.Commit }
                ? null
                : message;
        _cluster.Change(_leader, MembershipChange.Remove(_other.Store));
        _cluster.Run(TimeSpan.FromMilliseconds(milliseconds));
        for (var i = 0; i < 3; i++)
        {
            Assert.Null(Remove(_other, 1));
            Assert.Empty(_other.Host.List());
        }

        _other.Stop();
        _other.Start();
        Assert.Null(Remove(_other, 1));
    }

    [Fact]
    public void The_replica_of_a_member_stays()
    {
        foreach (var store in new[] { _leader, _other })
        {
            Assert.Contains(
                $"replica {store.Store} is still a member of group 1",
                Remove(store, 1)?.Message,
                StringComparison.Ordinal);
            Assert.Single(store.Host.List());
        }

        _cluster.Propose(_other, 1, "x");
    }

    [Fact]
    public void A_group_that_never_had_a_replica_here_is_unknown() =>
        Assert.Equal(RaftErrorCode.UnknownGroup, Remove(_other, 2)?.Code);

    private RaftException? Remove(HostUnderTest store, ulong group)
    {
        var task = store.Host.RemoveAsync(new GroupId(group), CancellationToken.None).AsTask();
        _cluster.RunUntil(() => task.IsCompleted);
        return (RaftException?)task.Exception?.InnerException;
    }
}
