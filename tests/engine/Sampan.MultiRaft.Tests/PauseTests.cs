using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// Tests that a store does not blame other stores for the time in which it did not run itself. Members apply the same
/// writes, so their garbage collections often pause them at the same moment.
/// </summary>
public sealed class PauseTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(true, 1.1)]
    [InlineData(true, 3.5)]
    [InlineData(false, 1.1)]
    [InlineData(false, 3.5)]
    public void Pauses_of_all_stores_cause_no_election(bool isAtRest, double timeouts)
    {
        var (cluster, leader) = Start();
        var term = leader.Group(1).Status.Term;
        for (var pause = 0; pause < 5; pause++)
        {
            cluster.Propose(leader, 1, "x");
            cluster.Run(isAtRest ? _timeout * 2 : TimeSpan.Zero);
            cluster.Time.Advance(_timeout * timeouts);
            cluster.Run(_timeout / 4);
            Assert.Same(leader, cluster.Leader(1));
        }

        cluster.Run(_timeout * 3);
        Assert.Equal(term, leader.Group(1).Status.Term);
    }

    [Fact]
    public void A_leader_that_is_lost_during_a_pause_is_replaced_one_timeout_after_it()
    {
        var (cluster, leader) = Start();
        Isolate(cluster, leader);
        cluster.Time.Advance(_timeout * 3);
        cluster.Run(_timeout * 1.5);
        Assert.False(leader.Group(1).Status.IsLeader);
        Assert.NotNull(cluster.Leader(1));
    }

    [Fact]
    public void Stores_that_are_paused_most_of_the_time_still_replace_a_lost_leader()
    {
        var (cluster, leader) = Start();
        Isolate(cluster, leader);
        for (var pause = 0; pause < 8; pause++)
        {
            cluster.Time.Advance(_timeout);
            cluster.Settle();
        }

        Assert.False(leader.Group(1).Status.IsLeader);
        cluster.Run(_timeout * 3);
        Assert.NotNull(cluster.Leader(1));
    }

    private static (HostCluster Cluster, HostUnderTest Leader) Start()
    {
        var cluster = new HostCluster(3);
        cluster.Create(1);
        cluster.Run(_timeout * 2);
        return (cluster, cluster.Leader(1) ?? throw new InvalidOperationException("there is no leader"));
    }

    private static void Isolate(HostCluster cluster, HostUnderTest store)
    {
        var number = (int)store.Store.Value;
        foreach (var other in Enumerable.Range(1, 3).Where(other => other != number))
        {
            cluster.Network.Mute(number, other);
            cluster.Network.Mute(other, number);
        }
    }
}
