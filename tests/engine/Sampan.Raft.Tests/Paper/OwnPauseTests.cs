using Sampan.Model;
using Sampan.Raft.Tests.Fixture;

namespace Sampan.Raft.Tests.Paper;

/// <summary>A replica's own pause delays elections, but never extends a lease.</summary>
public sealed class OwnPauseTests
{
    [Fact]
    public void A_follower_that_was_paused_campaigns_later_but_votes_after_T()
    {
        var lone = new Lone();
        Pause(lone, lone.T * 2);
        lone.Follow(2, 3);
        lone.Tick(lone.T);
        Assert.False(Assert.Single(lone.Deliver(Mail.PreVote(3, term: 4, LogId.Zero))).Reject);
        lone.Tick(lone.T * 1.75);
        Assert.Equal(Role.Follower, lone.Core.Role);
        lone.Tick(lone.T / 2);
        Assert.Equal(Role.PreCandidate, lone.Core.Role);
    }

    [Fact]
    public void Even_a_long_pause_is_forgotten()
    {
        var lone = new Lone();
        Pause(lone, TimeSpan.FromHours(1));
        lone.Pass(lone.T * 96);
        lone.Follow(2, 3);
        lone.Tick(lone.T * 1.25);
        Assert.Equal(Role.PreCandidate, lone.Core.Role);
    }

    [Fact]
    public void A_pause_does_not_delay_the_failover_after_a_crash()
    {
        var lone = new Lone();
        lone.Follow(2, 3);
        Pause(lone, lone.T * 2);
        lone.Core.LeaderStopped(new ReplicaId(2), lone.Now);
        lone.Tick(lone.T / 4);
        Assert.Equal(Role.PreCandidate, lone.Core.Role);
    }

    [Theory]
    [InlineData(2, Role.Leader)]
    [InlineData(5, Role.Follower)]
    public void A_paused_leader_has_no_lease_and_steps_down_after_a_long_pause_D5(int timeouts, Role role)
    {
        var lone = new Lone(configure: options => options with { LeaseReads = true });
        lone.BecomeReadyLeader();
        lone.Step(Mail.Heard(2, 1, 0, lone.Now));
        Pause(lone, lone.T * timeouts);
        lone.Core.ReadIndex(lone.Now, out _);
        lone.Take();
        Assert.Empty(lone.Reads);
        lone.Tick(TimeSpan.Zero);
        Assert.Equal(role, lone.Core.Role);
        lone.Tick(lone.T);
        Assert.NotEqual(Role.Leader, lone.Core.Role);
    }

    private static void Pause(Lone lone, TimeSpan length)
    {
        lone.Pass(length);
        lone.Core.Paused(length, lone.Now);
    }
}
