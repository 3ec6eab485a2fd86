using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Elections;
using Sampan.Raft.Tests.Fixture;
using Sampan.Raft.Tests.Paper;

namespace Sampan.Raft.Tests.Elections;

/// <summary>
/// Purpose: evidence that the leader's process ended replaces the wait for the election timeout, but breaks no lease
/// and elects no leader without a quorum that has the same evidence.
/// </summary>
public sealed class LeaderStoppedTests
{
    private static readonly ReplicaId _leader = new(2);
    private static readonly LogId _end = new(3, 1);

    [Fact]
    public void A_follower_votes_at_once_and_campaigns_soon()
    {
        var lone = Follower(leaseReads: false);
        Assert.True(Assert.Single(lone.Deliver(Mail.PreVote(3, term: 4, _end))).Reject);
        lone.Core.LeaderStopped(_leader, lone.Now);
        Assert.False(Assert.Single(lone.Deliver(Mail.PreVote(3, term: 4, _end))).Reject);
        Assert.InRange(lone.Core.NextDeadline.Since(lone.Now), TimeSpan.FromTicks(1), lone.T / 4);
        lone.TickAtDeadline();
        Assert.Equal(Role.PreCandidate, lone.Core.Role);
    }

    /// <summary>The others may learn a little later that the leader's process ended.</summary>
    [Fact]
    public void Refused_pre_votes_are_repeated_soon_but_a_split_vote_is_not()
    {
        var lone = Follower(leaseReads: false);
        lone.Core.LeaderStopped(_leader, lone.Now);
        var start = lone.Now;
        for (var round = 0; round < 2; round++)
        {
            lone.Sent.Clear();
            lone.TickAtDeadline();
            lone.TickAtDeadline();
            lone.Settle();
            Assert.NotEmpty(lone.All(MessageKind.PreVote));
            lone.Deliver(Mail.Plain(MessageKind.PreVoteResponse, 3, 3, reject: true));
        }

        Assert.InRange(lone.Now.Since(start), TimeSpan.Zero, lone.T / 4);
        lone.TickAtDeadline();
        lone.TickAtDeadline();
        lone.Deliver(Mail.Plain(MessageKind.PreVoteResponse, 3, lone.Core.Term + 1));
        Assert.Equal(Role.Candidate, lone.Core.Role);
        Assert.Equal(lone.T / 4, lone.Core.NextDeadline.Since(lone.Now));
    }

    [Fact]
    public void A_follower_that_grants_leases_ignores_the_evidence()
    {
        var lone = Follower(leaseReads: true);
        var due = lone.Core.NextDeadline;
        lone.Core.LeaderStopped(_leader, lone.Now);
        Assert.Equal(due, lone.Core.NextDeadline);
        Assert.True(Assert.Single(lone.Deliver(Mail.PreVote(3, term: 4, _end))).Reject);
    }

    /// <summary>Otherwise a leader with lease reads could rely on a follower without them.</summary>
    [Fact]
    public void A_follower_without_lease_reads_grants_no_lease_I65()
    {
        var answer = Assert.Single(Follower(leaseReads: false).Deliver(Mail.Heartbeat(2, 3)));
        Assert.Equal(TimeSpan.Zero, answer.ElectionTimeout);
    }

    [Fact]
    public void Only_the_current_leader_counts_and_its_next_message_ends_the_haste()
    {
        var lone = Follower(leaseReads: false);
        var due = lone.Core.NextDeadline;
        lone.Core.LeaderStopped(new ReplicaId(3), lone.Now);
        Assert.Equal(due, lone.Core.NextDeadline);
        lone.Core.LeaderStopped(_leader, lone.Now);
        lone.Deliver(Mail.Heartbeat(2, 3));
        Assert.True(lone.Core.NextDeadline >= lone.Now.After(lone.T));
        Assert.True(Assert.Single(lone.Deliver(Mail.PreVote(3, term: 4, _end))).Reject);
    }

    /// <summary>A restarted replica may have forgotten a lease, whatever its options are now.</summary>
    [Fact]
    public void The_period_after_a_start_still_counts()
    {
        var lone = Follower(leaseReads: false);
        lone.Restart();
        var start = lone.Now;
        lone.Deliver(Mail.Heartbeat(2, 3));
        lone.Core.LeaderStopped(_leader, lone.Now);
        Assert.True(Assert.Single(lone.Deliver(Mail.PreVote(3, term: 4, _end))).Reject);
        Assert.InRange(lone.Core.NextDeadline.Since(start), lone.T, lone.T * 5 / 4);
    }

    [Fact]
    public void Voters_campaign_one_after_the_other_and_each_is_first_in_some_groups()
    {
        var configuration = Cluster.ConfigurationOf([1, 2, 3, 4, 5]);
        var first = new HashSet<ulong>();
        for (var group = 1UL; group <= 5; group++)
        {
            var positions = new List<int>();
            foreach (var voter in new ulong[] { 1, 3, 4, 5 })
            {
                var order = OrderOf(voter, group, configuration);
                Assert.Equal(4, order.Voters);
                positions.Add(order.Position);
                _ = order.Position > 0 || first.Add(voter);
            }

            Assert.Equal([0, 1, 2, 3], positions.Order());
        }

        Assert.Equal([1UL, 3UL, 4UL, 5UL], first.Order());
    }

    [Fact]
    public void A_higher_priority_goes_first_and_that_of_the_former_leader_no_longer_counts()
    {
        var configuration = Configuration.Of(
            [Cluster.MemberOf(1, 10), Cluster.MemberOf(2, 100), Cluster.MemberOf(3, 50)], []);
        for (var group = 1UL; group <= 3; group++)
        {
            Assert.Equal(new CampaignOrder(1, 2), OrderOf(1, group, configuration));
            Assert.Equal(new CampaignOrder(0, 2), OrderOf(3, group, configuration));
        }
    }

    private static CampaignOrder OrderOf(ulong voter, ulong group, Configuration configuration) => CampaignOrder.Of(
        new ReplicaOptions { Group = new GroupId(group), Replica = new ReplicaId(voter), Boot = new BootId(1) },
        _leader,
        configuration);

    private static Lone Follower(bool leaseReads)
    {
        var lone = new Lone(configure: options => options with { LeaseReads = leaseReads });
        lone.Follow(2, 3, 0, Mail.Command(3, 1));
        return lone;
    }
}
