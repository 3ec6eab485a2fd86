using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Elections;
using Sampan.Raft.Tests.Fixture;

namespace Sampan.Raft.Tests.Elections;

/// <summary>
/// Tests when a replica without a leader campaigns: the limits and distribution of the delays, and which replica is
/// first.
/// </summary>
public sealed class ElectionTimerTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromMilliseconds(1000);
    private static readonly Instant _now = new(5_000_000);

    [Fact]
    public void After_contact_the_wait_is_uniform_between_T_and_five_quarters_of_T()
    {
        var timer = new ElectionTimer(_timeout, new Prng(1));
        RequireUniform(_timeout, _timeout / 4, () =>
        {
            timer.Restart(_now);
            return timer.Deadline;
        });
    }

    [Fact]
    public void Without_a_former_leader_only_the_spread_is_waited_for()
    {
        var timer = new ElectionTimer(_timeout, new Prng(2));
        RequireUniform(TimeSpan.Zero, _timeout / 4, () =>
        {
            timer.StartSoon(_now);
            return timer.Deadline;
        });
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 4)]
    [InlineData(3, 4)]
    [InlineData(9, 4)]
    public void After_failed_rounds_the_spread_doubles_up_to_T_and_T_is_not_waited_for_again(int failed, int quarters)
    {
        var prng = new Prng(3);
        RequireUniform(TimeSpan.Zero, _timeout / 4 * quarters, () =>
        {
            var timer = new ElectionTimer(_timeout, prng.Fork());
            for (var round = 0; round < failed; round++)
            {
                timer.RoundFailed(_now);
            }

            return timer.Deadline;
        });
    }

    [Fact]
    public void A_round_lasts_as_long_as_the_present_spread()
    {
        var timer = new ElectionTimer(_timeout, new Prng(4));
        timer.RoundStarted(_now);
        Assert.Equal(_now.After(_timeout / 4), timer.Deadline);
        timer.RoundFailed(_now);
        timer.RoundStarted(_now);
        Assert.Equal(_now.After(_timeout / 2), timer.Deadline);
    }

    [Fact]
    public void Contact_narrows_the_spread_again()
    {
        var timer = new ElectionTimer(_timeout, new Prng(5));
        timer.RoundFailed(_now);
        timer.RoundFailed(_now);
        timer.Restart(_now);
        timer.RoundStarted(_now);
        Assert.Equal(_now.After(_timeout / 4), timer.Deadline);
    }

    [Theory]
    [InlineData(100, 0, 0)]
    [InlineData(60, 0, 1)]
    [InlineData(1, 0, 2)]
    [InlineData(0, 0, 10.5)]
    [InlineData(60, 1, 0)]
    [InlineData(1, 1, 1)]
    public void A_voter_waits_for_each_higher_priority_except_the_leaders(int priority, ulong leader, double thirds)
    {
        var timer = new ElectionTimer(_timeout, new Prng(6));
        var now = _now;

        // Each new leader makes the voter wait again.
        for (var election = 0; election < 2; election++)
        {
            var start = now;
            timer.Rank(priority, new ReplicaId(leader), ConfigurationOf(100, 60, 60, 1, 0));
            while (timer.MaybeWaitForTurn(now))
            {
                now = timer.Deadline;
            }

            Assert.Equal(thirds / 3.0, now.Since(start) / _timeout, precision: 3);
            Assert.False(timer.MaybeWaitForTurn(now));
        }
    }

    [Fact]
    public void A_candidate_that_has_lost_still_waits_for_the_slow_votes_of_the_winner()
    {
        var timer = new ElectionTimer(_timeout, new Prng(7));
        var synced = _now.After(_timeout);
        timer.Votes.Voted(_now);
        timer.VoteDurable(synced, isCandidate: true);
        timer.RoundFailed(synced);
        Assert.InRange(timer.Deadline.Since(synced) / _timeout, 2, 2.5);
    }

    [Fact]
    public void Slow_syncs_extend_each_failed_round_more_and_a_fast_sync_ends_that()
    {
        var votes = new VoteLatency(_timeout);
        double[] syncs = [10, 10, 10, 10, 10, 0.01, 10];
        Assert.Equal([4, 8, 16, 20, 20, 0.02, 4], syncs.Select(sync =>
        {
            votes.Voted(_now);
            return votes.Synced(_now.After(_timeout * sync)) / _timeout;
        }));
    }

    private static Configuration ConfigurationOf(params int[] priorities) =>
        Configuration.Of(priorities.Select((priority, i) => Cluster.MemberOf((ulong)i + 1, priority)), []);

    /// <summary>
    /// Requires that ten thousand delays are within the limits and evenly distributed over ten equal parts.
    /// </summary>
    private static void RequireUniform(TimeSpan least, TimeSpan spread, Func<Instant> draw)
    {
        var tenths = new int[10];
        for (var i = 0; i < 10_000; i++)
        {
            var extra = draw().Since(_now) - least;
            Assert.True(extra >= TimeSpan.Zero && extra < spread, $"{extra} of {spread}");
            tenths[(int)(extra.Ticks * 10 / spread.Ticks)]++;
        }

        // Six standard deviations of a binomial with n = 10,000 and p = 0.1.
        Assert.All(tenths, count => Assert.InRange(count, 820, 1180));
    }
}
