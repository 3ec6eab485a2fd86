using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Events;
using Sampan.Raft.Tests.Fixture;
using Sampan.Raft.Tests.Paper;

namespace Sampan.Raft.Tests.Scenarios;

/// <summary>Tests that known membership bugs of other systems do not exist here (tests/scenarios.md).</summary>
public sealed class MemberScenarioTests
{
    /// <summary>Only replica 2 has the change when its leader is lost permanently.</summary>
    [Fact]
    public void A_change_that_reached_one_follower_is_finished_by_the_next_leader_C3()
    {
        var cluster = WithLearner();
        cluster.Cut(1, 3);
        cluster.Cut(1, 4);
        cluster.ProposeChange(1, MembershipChange.AddVoter(Cluster.MemberOf(4)));
        cluster.DeliverOnce();
        Assert.True(cluster[2].Status.Configuration.Configuration.IsJoint);
        Assert.False(cluster[3].Status.Configuration.Configuration.IsJoint);
        cluster.Crash(1);
        cluster.DropAll();
        cluster.Run(TimeSpan.FromSeconds(10));
        Assert.Equal(2UL, cluster.Leader()?.Id.Value);
        foreach (var replica in cluster.Replicas.Where(replica => replica.IsUp))
        {
            Assert.Equal("voters=(1 2 3 4)", replica.Status.Configuration.Configuration.ToString());
        }
    }

    [Fact]
    public void A_truncated_change_is_not_there_after_a_restart_either_R09()
    {
        var lone = new Lone();
        var joint = Joint([new(1), new(4), new(5)]);
        lone.Follow(2, 3, 1, Mail.Command(3, 1), Mail.Command(3, 2), Mail.Change(3, 3, joint));
        Assert.True(lone.Status.Configuration.Configuration.IsJoint);
        lone.Deliver(Mail.Append(3, 4, new LogId(3, 1), 1, Mail.Command(4, 2)));
        lone.Restart();
        Assert.Equal((0UL, 2UL), (lone.Status.Configuration.Index, lone.Status.LastIndex));
        Assert.Equal("voters=(1 2 3)", lone.Status.Configuration.Configuration.ToString());
        lone.Pass(lone.T * 2);
        lone.BecomePreCandidate();
        Assert.Equal([2UL, 3UL], lone.All(MessageKind.PreVote).Select(message => message.To.Value));
    }

    /// <summary>Replica 1 is the only voter of the new half. The old half still votes.</summary>
    [Fact]
    public void The_only_voter_of_a_new_half_decides_nothing_alone_O4_O20()
    {
        var lone = new Lone();
        lone.Follow(2, 3, 0, Mail.Command(3, 1), Mail.Change(3, 2, Joint([new(1)])));
        lone.Restart();
        Assert.Equal(0UL, lone.Core.CommitIndex);
        for (var round = 0; round < 20; round++)
        {
            lone.TickAtDeadline();
            lone.Settle();
            Assert.True(lone.Core.Role is Role.Follower or Role.PreCandidate);
        }

        Assert.All(lone.Applies, apply => Assert.True(apply.Committed.IsEmpty));
        lone.Deliver(Mail.Heartbeat(2, 3));
        lone.Pass(lone.T * 2);
        lone.BecomeLeader();
        Assert.Equal(0UL, lone.Core.CommitIndex);
        lone.Deliver(Mail.Accepted(2, 4, index: 3, lone.Now));
        Assert.Equal(3UL, lone.Core.CommitIndex);
        lone.Core.ReadIndex(lone.Now, out _);
        lone.Settle();
        Assert.Empty(lone.Reads);
        lone.Deliver(Mail.Heard(2, 4, round: 1, lone.Now));
        Assert.Single(lone.Reads);
    }

    [Fact]
    public void A_change_of_voters_leaves_learners_what_they_are_O6()
    {
        var cluster = WithLearner();
        cluster.AddBlank(5);
        cluster.ProposeChange(1, MembershipChange.AddVoter(Cluster.MemberOf(5)));
        cluster.Stabilize();
        cluster.ProposeChange(1, MembershipChange.Remove(new ReplicaId(3)));
        cluster.Stabilize();
        Assert.Equal("voters=(1 2 5) learners=(4)", cluster[1].Status.Configuration.Configuration.ToString());
        cluster.Propose(1, "a");
        cluster.Stabilize();
        Assert.Contains("a", cluster[4].AppliedCommands);
    }

    [Fact]
    public void Every_configuration_is_told_a_joint_one_a_plain_one_and_one_of_learners_O8()
    {
        var lone = new Lone();
        lone.BecomeReadyLeader();
        lone.Events.Clear();
        lone.Core.ProposeChange(MembershipChange.AddLearner(Cluster.MemberOf(9)));
        lone.AcknowledgeAll();
        lone.Core.ProposeChange(MembershipChange.AddVoter(Cluster.MemberOf(4)));
        lone.AcknowledgeAll();
        lone.AcknowledgeAll();
        Assert.False(lone.Status.Configuration.Configuration.IsJoint);
        var told = lone.Events.FindAll(happened => happened.Kind == RaftEventKind.ConfigurationChanged);
        Assert.Equal([2UL, 3UL, 4UL], told.ConvertAll(happened => happened.Index));
    }

    [Fact]
    public void A_learner_that_was_down_when_its_leader_began_catches_up_R36()
    {
        var cluster = WithLearner();
        cluster.Crash(4);
        cluster.Transfer(1, 2);
        cluster.Stabilize();
        Assert.Equal(2UL, cluster.Leader()?.Id.Value);
        cluster.Propose(2, "while it was away");
        cluster.Run(TimeSpan.FromSeconds(30));
        cluster.Restart(4);
        cluster.Run(TimeSpan.FromSeconds(1));
        Assert.Contains("while it was away", cluster[4].AppliedCommands);
    }

    /// <summary>
    /// Only replica 1 has the promotion of the learner, so it needs the learner's vote, and replica 2 needs that of 1.
    /// Replica 3 is elected, commits nothing, and is lost. In a second term, its first entry is an inherited one.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_learner_does_not_block_the_election_after_an_interrupted_promotion(int terms)
    {
        var cluster = WithLearner();
        cluster.Isolate(1);
        cluster.ProposeChange(1, MembershipChange.AddVoter(Cluster.MemberOf(4)));
        for (var term = 0; term < terms; term++)
        {
            cluster.Cut(2, 3);
            cluster.Run(TimeSpan.FromSeconds(10));
            cluster.Mend(2, 3);
            cluster.Campaign(3);
            for (var round = 0; round < 4 && cluster.Leader()?.Id.Value != 3; round++)
            {
                cluster.Deliver(3, 2);
                cluster.Deliver(2, 3);
            }

            Assert.Equal(3UL, cluster.Leader()?.Id.Value);
            cluster.DropAll(3, 2);
            cluster.Cut(2, 3);
            cluster.Stabilize();
        }

        cluster.Crash(3);
        cluster.Heal();
        cluster.Run(TimeSpan.FromSeconds(20));
        Assert.Equal(1UL, cluster.Leader()?.Id.Value);
        cluster.Propose(1, "a");
        cluster.Stabilize();
        Assert.Contains("a", cluster[4].AppliedCommands);
    }

    [Fact]
    public void A_learner_gets_the_entries_of_a_new_leader_without_waiting_for_a_heartbeat()
    {
        var cluster = WithLearner();
        cluster.Transfer(1, 2);
        cluster.Stabilize();
        Assert.Equal(2UL, cluster.Leader()?.Id.Value);
        Assert.Equal(cluster[2].Status.LastIndex, cluster[4].Status.AppliedIndex);
    }

    /// <summary>Creates a cluster with the voters 1, 2 and 3, of which 1 is the leader, and the learner 4.</summary>
    private static Cluster WithLearner()
    {
        var cluster = new Cluster(3);
        cluster.Elect(1);
        cluster.AddBlank(4);
        cluster.ProposeChange(1, MembershipChange.AddLearner(Cluster.MemberOf(4)));
        cluster.Stabilize();
        return cluster;
    }

    /// <summary>Creates a joint configuration from (1 2 3) to these voters. Only an explicit change ends it.</summary>
    private static Configuration Joint(ReplicaId[] incoming) => new(
        [.. incoming],
        [new(1), new(2), new(3)],
        [],
        [],
        autoLeave: false,
        [.. incoming.Select(id => id.Value).Union([1UL, 2UL, 3UL]).Order().Select(id => Cluster.MemberOf(id))],
        recoveryGeneration: 0);
}
