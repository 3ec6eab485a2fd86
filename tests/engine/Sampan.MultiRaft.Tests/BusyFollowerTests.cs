using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// Tests that the followers of a busy <see cref="IDurableStateMachine"/> learn of commits and apply them late, and that
/// no request waits because of this.
/// </summary>
public sealed class BusyFollowerTests
{
    [Fact]
    public void A_follower_applies_commands_together_within_100_ms()
    {
        var (cluster, leader, follower) = Start();
        cluster.Propose(leader, 1, "first");
        Assert.Single(follower.Commands(1));

        var machine = follower.Machines[new GroupId(1)];
        var (calls, begin) = (machine.Calls, cluster.Time.GetTimestamp());
        cluster.Fill(leader, 3);
        cluster.RunUntil(() => follower.Commands(1).Count > 1);
        Assert.Equal(TimeSpan.FromMilliseconds(100), cluster.Time.GetElapsedTime(begin));
        Assert.Equal((4, calls + 1), (follower.Commands(1).Count, machine.Calls));
    }

    [Fact]
    public void Requests_of_another_group_on_the_same_worker_do_not_end_the_wait()
    {
        var (cluster, leader, follower) = Start();
        cluster.Create(17);
        cluster.Run(TimeSpan.FromSeconds(1));
        cluster.Fill(leader, 3);
        cluster.Propose(follower, 17, "other");
        Assert.Single(follower.Commands(1));
        cluster.Run(TimeSpan.FromMilliseconds(100));
        Assert.Equal(3, follower.Commands(1).Count);
    }

    [Fact]
    public void A_follower_that_is_behind_does_not_wait_for_more_commands()
    {
        var (cluster, leader, follower) = Start(options => options with { ApplyEntriesMax = 1 });
        cluster.Fill(leader, 30);
        cluster.Run(TimeSpan.FromMilliseconds(200));
        Assert.Equal(30, follower.Commands(1).Count);
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 20)]
    public void A_busy_leader_sends_its_commit_index_with_appends_only_if_the_state_is_on_disk(
        bool isDurable, int expected)
    {
        var (cluster, leader, _) = Start(isDurable: isDurable);
        var notices = 0;
        cluster.Network.Tap = (_, message) =>
        {
            notices += message.Raft?.Kind == MessageKind.Commit ? 1 : 0;
            return message;
        };
        cluster.Fill(leader, 10);
        Assert.Equal(expected, notices);
    }

    [Fact]
    public void Followers_learn_of_the_last_commit_after_50_ms_without_a_heartbeat()
    {
        var (cluster, leader, follower) = Start();
        cluster.Network.Tap = (_, message) => message.Raft?.Kind == MessageKind.Heartbeat ? null : message;
        var begin = cluster.Time.GetTimestamp();
        cluster.Fill(leader, 3);
        cluster.RunUntil(() => follower.Group(1).Status.CommitIndex == leader.Group(1).Status.CommitIndex);
        Assert.Equal(TimeSpan.FromMilliseconds(50), cluster.Time.GetElapsedTime(begin));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Requests_to_a_follower_do_not_wait(bool isRead)
    {
        var (cluster, leader, follower) = Start();
        var begin = cluster.Time.GetTimestamp();
        cluster.Fill(leader, 3);
        if (isRead)
        {
            Assert.Equal(3, cluster.ReadCount(follower, 1));
        }
        else
        {
            cluster.Propose(follower, 1, "forwarded");
            Assert.Equal(4, leader.Commands(1).Count);
        }

        Assert.Equal(TimeSpan.Zero, cluster.Time.GetElapsedTime(begin));
    }

    [Fact]
    public void A_read_does_not_wait_for_the_delay_of_a_command_that_arrives_after_its_index()
    {
        var (cluster, leader, follower) = Start();
        cluster.Propose(leader, 1, "first");
        var held = new List<StoreMessage>();
        cluster.Network.Tap = (to, message) =>
        {
            if (to != follower.Store || message.Raft is not { Entries.Count: > 0 })
            {
                return message;
            }

            held.Add(message);
            return null;
        };
        cluster.Propose(leader, 1, "second");
        var read = follower.Group(1)
            .ReadAsync(ReadOnlyMemory<byte>.Empty, ReadConsistency.Linearizable, CancellationToken.None).AsTask();
        cluster.Settle();
        Assert.False(read.IsCompleted);

        cluster.Network.Tap = null;
        held.ForEach(message => cluster.Network.Arrive(leader.Store, follower.Store, message));
        cluster.Settle();
        Assert.True(read.IsCompletedSuccessfully);
    }

    private static (HostCluster Cluster, HostUnderTest Leader, HostUnderTest Follower) Start(
        Func<StoreOptions, StoreOptions>? configure = null, bool isDurable = true)
    {
        var cluster = new HostCluster(3, configure);
        for (var i = 1; i <= 3; i++)
        {
            cluster[i].SaveEvery = isDurable ? 1000UL : 0;
        }

        cluster.Create(1);
        cluster.Run(TimeSpan.FromSeconds(1));
        var leader = cluster.Leader(1)!; // Create waits for it.
        return (cluster, leader, cluster[leader.Store.Value == 3 ? 2 : 3]);
    }
}
