using System.Text;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>Tests that a run is appended whole or not at all, and that its outcome is true.</summary>
public sealed class RunTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_run_is_one_request_and_each_command_is_an_entry(bool isOnLeader)
    {
        var (cluster, leader, follower) = Start(options => options with { AppendBytesMax = 1024 });
        var proposer = isOnLeader ? leader : follower;
        var (before, forwards, placed) = (leader.Group(1).Status.LastIndex, 0, 0UL);
        cluster.Network.Tap = (_, message) =>
        {
            forwards += message.Forward is null ? 0 : 1;
            return message;
        };
        string[] texts = [.. Enumerable.Range(0, 300).Select(number => $"command {number}")];
        var run = new CommandRun(Encode(texts), term: null) { OnPlaced = (_, term) => placed = term };

        Assert.Null(Propose(cluster, proposer, run));

        Assert.Equal(texts, proposer.Commands(1));
        Assert.Equal(before + 300, leader.Group(1).Status.LastIndex);
        Assert.Equal((leader.Group(1).Status.Term, isOnLeader ? 0 : 2), (placed, forwards));
    }

    [Fact]
    public void The_leader_names_the_command_that_prevents_a_run()
    {
        var (cluster, leader, follower) = Start(
            options => options with { CommandBytesMax = options.Store.Value == 3 ? 4096 : 2048 });
        if (leader == cluster[3])
        {
            cluster.Transfer(leader, follower);
            cluster.Run(TimeSpan.FromSeconds(1));
        }

        var run = new CommandRun(Encode("a", new string('x', 3000), "b"), term: null);

        Assert.Equal((RaftErrorCode.TooLarge, RequestOutcome.NotApplied), Propose(cluster, cluster[3], run));

        Assert.Equal([false, true, false], run.Refusals!.Select(refusal => refusal is not null));
        Assert.Empty(cluster[3].Commands(1));
    }

    [Fact]
    public void A_run_for_another_term_is_refused()
    {
        var (cluster, leader, follower) = Start(options => options);
        var run = new CommandRun(Encode("a", "b"), leader.Group(1).Status.Term + 1);

        Assert.Equal((RaftErrorCode.LeaderChanged, RequestOutcome.NotApplied), Propose(cluster, follower, run));
    }

    [Fact]
    public void The_outcome_is_unknown_if_a_new_leader_keeps_only_the_first_commands()
    {
        var (cluster, leader, follower) = Start(options => options with { AppendBytesMax = 1024 });
        var last = leader.Group(1).Status.LastIndex + 50;
        cluster.Network.Tap = (_, message) =>
            message.Raft?.Entries is [.., var end] && end.Index > last ? null : message;
        var run = new CommandRun(Encode([.. Enumerable.Repeat("command", 300)]), term: null);
        var proposal = ((IRunProposer)follower.Group(1)).ProposeAsync(run).AsTask();
        cluster.Settle();

        cluster.Network.Cut(leader.Store);
        cluster.Network.Tap = null;
        cluster.RunUntil(() => proposal.IsCompleted);

        Assert.Equal((RaftErrorCode.LeaderChanged, RequestOutcome.Unknown), FailureOf(proposal));
        Assert.InRange(follower.Commands(1).Count, 1, 50);
    }

    private static (HostCluster Cluster, HostUnderTest Leader, HostUnderTest Follower) Start(
        Func<StoreOptions, StoreOptions> configure)
    {
        var cluster = new HostCluster(3, configure);
        cluster.Create(1);
        cluster.Run(TimeSpan.FromSeconds(1));
        var leader = cluster.Leader(1)!; // Create waits for it.
        return (cluster, leader, cluster[leader.Store == new StoreId(1) ? 2 : 1]);
    }

    private static ReadOnlyMemory<byte>[] Encode(params string[] texts) =>
        [.. texts.Select(text => new ReadOnlyMemory<byte>(Encoding.UTF8.GetBytes(text)))];

    private static (RaftErrorCode, RequestOutcome)? Propose(HostCluster cluster, HostUnderTest at, CommandRun run)
    {
        var proposal = ((IRunProposer)at.Group(1)).ProposeAsync(run).AsTask();
        cluster.RunUntil(() => proposal.IsCompleted);
        return FailureOf(proposal);
    }

    private static (RaftErrorCode, RequestOutcome)? FailureOf(Task proposal) =>
        proposal.Exception?.InnerException is RaftException failure ? (failure.Code, failure.Outcome) : null;
}
