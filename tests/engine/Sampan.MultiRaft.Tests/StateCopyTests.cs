using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// A snapshot of an <see cref="IDurableStateMachine"/> is a second copy of its data. It does not stay on disk, also if
/// the group gets no more writes.
/// </summary>
public sealed class StateCopyTests
{
    private static readonly GroupId _group = new(1);
    private static readonly TimeSpan _long = TimeSpan.FromSeconds(25);

    private readonly HostCluster _cluster = new(
        3, options => options with { SnapshotEntries = 5, SnapshotGrowthPercent = 0, CompactionMarginEntries = 0 });

    private readonly HostUnderTest _leader;
    private readonly HostUnderTest _follower;

    /// <summary>A follower has just got a snapshot.</summary>
    public StateCopyTests()
    {
        for (var i = 1; i <= 3; i++)
        {
            _cluster[i].SaveEvery = 1;
        }

        _cluster.Create(1);
        _leader = _cluster.Leader(1)!; // Create waits for it.
        _follower = _cluster[_leader.Store.Value == 3 ? 2 : 3];
        _follower.Stop();
        _cluster.Fill(_leader, 30);
        _cluster.RunUntil(() => _leader.Group(1).Status.FirstIndex > 20);
        _follower.Start();
        _cluster.RunUntil(() => _follower.Commands(1).Count == 30);
    }

    [Fact]
    public void Sender_and_receiver_keep_only_the_position()
    {
        Assert.True(HasCopy(_leader) && HasCopy(_follower));
        _cluster.RunUntil(() => !HasCopy(_leader) && !HasCopy(_follower));

        _follower.Stop();
        _follower.Start();
        _cluster.Fill(_leader, 1);
        _cluster.RunUntil(() => _follower.Commands(1).Count == 31);
        Assert.Equal(0, _follower.Machines[_group].Installs);
    }

    [Fact]
    public void The_copy_stays_until_the_state_machine_has_made_it_durable()
    {
        var saved = _follower.Durable;
        _follower.Durable = null;
        _cluster.Run(_long);
        Assert.True(HasCopy(_follower));

        _follower.Durable = saved;
        _cluster.Run(_long * 2);
        Assert.False(HasCopy(_follower));
    }

    [Fact]
    public void The_next_member_gets_a_new_snapshot_at_the_same_position()
    {
        for (var round = 0; round < 2; round++)
        {
            _cluster.RunUntil(() => !HasCopy(_leader) && !HasCopy(_follower));
            _follower.Stop();
            _follower.Durable = null;
            _follower.Start();
            _cluster.RunUntil(() => _follower.Commands(1).Count == 30);
            Assert.True(HasCopy(_leader));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_requested_snapshot_stays(int commands)
    {
        _cluster.Fill(_leader, commands);
        _cluster.TakeSnapshot(_leader);
        _cluster.Run(_long);
        Assert.True(_leader.Snapshots.HasState(_group, MarkedBy(_leader)[^1]));
    }

    [Fact]
    public void On_a_full_disk_the_copy_is_replaced_later()
    {
        _follower.Snapshots.Fault = new StorageFullException("no space left");
        _cluster.Run(_long);
        Assert.True(HasCopy(_follower));

        _follower.Snapshots.Fault = null;
        _cluster.Run(_long * 2);
        Assert.False(HasCopy(_follower));
    }

    private static LogId[] MarkedBy(HostUnderTest store) =>
        [.. store.Log.Recover().Groups.Single().Snapshots.Select(snapshot => snapshot.Last)];

    private static bool HasCopy(HostUnderTest store) =>
        MarkedBy(store).Any(last => store.Snapshots.HasState(_group, last));
}
