using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// Tests that groups at rest need no messages, serve every request all the same, and get a new leader in time when a
/// store is lost.
/// </summary>
public sealed class HibernationTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(1);

    [Fact]
    public void Groups_at_rest_send_nothing()
    {
        var cluster = Resting(groups: 3);
        var (ofGroups, ofStores) = (0, 0);
        cluster.Network.Tap = (_, message) =>
        {
            ofGroups += message.Raft is null ? 0 : 1;
            ofStores += message.Heartbeat is null ? 0 : 1;
            return message;
        };
        cluster.Run(TimeSpan.FromSeconds(10));
        Assert.Equal(0, ofGroups);
        // Six directions, ten intervals a second.
        Assert.InRange(ofStores, 500, 600);
    }

    [Fact]
    public void Stores_with_different_numbers_of_workers_rest_and_notice_a_worker_that_hangs()
    {
        var cluster = new HostCluster(3);
        foreach (var store in (int[])[2, 3])
        {
            cluster.Threads = new StoreThreads { GroupWorkers = store };
            cluster[store].Stop();
            cluster[store].Start();
        }

        cluster.Create(1);
        if (LeaderOf(cluster) != cluster[3])
        {
            cluster.Transfer(LeaderOf(cluster), cluster[3]);
        }

        Await(cluster, IsResting);

        // The first worker, which sends the heartbeats, continues.
        cluster[3].Runner.Hold("group-1");
        cluster[3].Runner.Hold("group-2");
        cluster.Run(4 * _timeout);

        Assert.NotSame(cluster[3], LeaderOf(cluster));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Every_replica_serves_requests_of_a_group_at_rest(bool isLeader)
    {
        var cluster = Resting();
        var leader = LeaderOf(cluster);
        var store = isLeader ? leader : Other(cluster, leader);
        Assert.Equal(0, cluster.ReadCount(store, 1));
        Await(cluster, IsResting);
        cluster.Propose(store, 1, "x");
        Assert.Equal(1, cluster.ReadCount(store, 1));
        Await(cluster, IsResting);
        var term = leader.Group(1).Status.Term;
        cluster.Transfer(leader, Other(cluster, leader));
        Assert.Equal(term + 1, LeaderOf(cluster).Group(1).Status.Term);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_lost_leader_is_replaced_in_time(bool isNoticed)
    {
        var cluster = Resting(groups: 5);
        var lost = LeaderOf(cluster);
        if (isNoticed)
        {
            lost.Stop();
            cluster.Network.Cut(lost.Store);
        }
        else
        {
            // Without a message, as after a loss of power.
            cluster.Network.Mute((int)lost.Store.Value, (int)Other(cluster, lost).Store.Value);
            cluster.Network.Mute((int)lost.Store.Value, (int)Third(cluster, lost).Store.Value);
        }

        var begun = cluster.Time.GetTimestamp();
        cluster.RunUntil(() => Enumerable.Range(1, 5).All(group => new[] { Other(cluster, lost), Third(cluster, lost) }
            .All(store => store.Group((ulong)group).Status.Leader is var leader
                && leader != ReplicaId.None && leader.Value != lost.Store.Value)));
        Assert.InRange(cluster.Time.GetElapsedTime(begun), TimeSpan.Zero, _timeout * 1.5);
    }

    /// <summary>Otherwise a cluster with many groups would be busy with heartbeats while a store is down.</summary>
    [Fact]
    public void The_other_members_rest_while_one_is_down_and_greet_it_when_it_returns()
    {
        var cluster = Resting();
        var leader = LeaderOf(cluster);
        var away = Other(cluster, leader);
        away.Stop();
        cluster.Network.Cut(away.Store);
        cluster.Propose(leader, 1, "x");
        Await(cluster, IsResting);
        cluster.Network.Heal(away.Store);
        away.Start();
        cluster.RunUntil(() => away.Group(1).Status.Leader.Value == leader.Store.Value);
        Await(cluster, IsResting);
        Assert.Equal(["x"], away.Commands(1));
    }

    /// <summary>The heartbeats of its store continue, so the other members could wait for it forever.</summary>
    [Fact]
    public void A_leader_whose_state_machine_fails_is_replaced()
    {
        var cluster = Resting();
        var leader = LeaderOf(cluster);
        leader.Machines[new GroupId(1)].OnFreeze = static () => throw new InvalidOperationException("the test said so");
        _ = leader.Group(1).TakeSnapshotAsync(CancellationToken.None).AsTask();
        cluster.RunUntil(() => leader.Group(1).Status.Failure is not null);
        cluster.RunUntil(() => cluster.Leader(1) is { } next && next != leader);
        cluster.Propose(Other(cluster, leader), 1, "x");
    }

    /// <summary>A leader that no longer reaches a quorum must not appear to lead beside a new one.</summary>
    [Fact]
    public void A_leader_without_a_quorum_steps_down()
    {
        var cluster = Resting();
        var leader = LeaderOf(cluster);
        cluster.Network.Part((int)leader.Store.Value, (int)Other(cluster, leader).Store.Value);
        cluster.Network.Part((int)leader.Store.Value, (int)Third(cluster, leader).Store.Value);
        var begun = cluster.Time.GetTimestamp();
        cluster.RunUntil(() => !leader.Group(1).Status.IsLeader);
        Assert.InRange(cluster.Time.GetElapsedTime(begun), TimeSpan.Zero, _timeout * 1.1);
        Assert.DoesNotContain(
            [Other(cluster, leader), Third(cluster, leader)], store => store.Group(1).Status.IsLeader);
    }

    [Fact]
    public void A_member_at_rest_learns_of_its_removal_although_all_messages_about_it_were_lost()
    {
        var cluster = Resting();
        var leader = LeaderOf(cluster);
        var removed = Other(cluster, leader);
        cluster.Network.Tap = (to, message) => to == removed.Store && message.Raft is not null ? null : message;
        var change = leader.Group(1)
            .ChangeMembershipAsync(MembershipChange.Remove(removed.Store), CancellationToken.None).AsTask();
        cluster.RunUntil(() => change.IsCompleted);
        cluster.Network.Tap = null;
        cluster.RunUntil(() => !removed.Host.TryGet(new GroupId(1), out _));
    }

    /// <summary>Such a store does not read the messages that hibernation needs.</summary>
    [Fact]
    public void A_group_with_a_member_that_never_hibernates_does_not_either()
    {
        var cluster = new HostCluster(
            3,
            options => options.Store.Value == 2
                ? options with { HibernateAfter = Timeout.InfiniteTimeSpan }
                : options);
        cluster.Create(1);
        cluster.Run(TimeSpan.FromSeconds(10));
        Assert.DoesNotContain(Enumerable.Range(1, 3), store => IsRestingAt(cluster[store]));
    }

    private static HostCluster Resting(int groups = 1)
    {
        var cluster = new HostCluster(3);
        for (var group = 1; group <= groups; group++)
        {
            cluster.Create((ulong)group);
        }

        Await(cluster, store => Enumerable.Range(1, groups).All(group => IsRestingAt(store, (ulong)group)));
        return cluster;
    }

    private static void Await(HostCluster cluster, Func<HostUnderTest, bool> condition) => cluster.RunUntil(() =>
        Enumerable.Range(1, 3).Select(store => cluster[store]).Where(store => store.IsRunning).All(condition));

    private static bool IsResting(HostUnderTest store) => IsRestingAt(store);

    private static bool IsRestingAt(HostUnderTest store, ulong group = 1) =>
        store.Group(group) is RaftGroup { Core.Hibernation.IsActive: true };

    private static HostUnderTest LeaderOf(HostCluster cluster) =>
        cluster.Leader(1) ?? throw new InvalidOperationException("there is no leader");

    private static HostUnderTest Other(HostCluster cluster, HostUnderTest store) =>
        cluster[(int)(store.Store.Value % 3) + 1];

    private static HostUnderTest Third(HostCluster cluster, HostUnderTest store) =>
        Other(cluster, Other(cluster, store));
}
