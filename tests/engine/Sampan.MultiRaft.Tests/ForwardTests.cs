using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// Tests that a forwarded proposal is always answered, whatever happens on the leader, unless its stream is lost
/// (I-53).
/// </summary>
public sealed class ForwardTests
{
    [Fact]
    public void What_a_leader_took_and_had_not_proposed_when_it_stopped_is_refused()
    {
        var cluster = new HostCluster(3);
        cluster.Create(1);
        var leader = cluster.Leader(1)!; // Create waits for it.
        var door = cluster[leader.Store.Value == 1 ? 2 : 1];
        leader.Machines[new GroupId(1)].OnCommand = () => throw new InvalidOperationException("it is broken");
        leader.Runner.Hold("apply-worker");
        var fatal = leader.Group(1).ProposeAsync("x"u8.ToArray(), CancellationToken.None).AsTask();
        cluster.Settle();

        // The worker finds both in the same round: the proposal, and the failure of the state machine.
        leader.Runner.Hold("group-0");
        leader.Runner.LetGo("apply-worker");
        var late = door.Group(1).ProposeAsync("late"u8.ToArray(), CancellationToken.None).AsTask();
        cluster.Settle();
        leader.Runner.LetGo("group-0");
        cluster.Settle();
        Assert.True(fatal.IsFaulted);
        var failure = Assert.IsType<RaftException>(late.Exception?.InnerException);
        Assert.Equal((RaftErrorCode.LeaderChanged, RequestOutcome.NotApplied), (failure.Code, failure.Outcome));
    }

    /// <summary>A leader whose replica is gone does not know that it has accepted the first copy.</summary>
    [Fact]
    public void The_refusal_of_a_second_copy_does_not_end_an_accepted_proposal()
    {
        var cluster = new HostCluster(3);
        cluster.Create(1);
        var leader = cluster.Leader(1)!; // Create waits for it.
        var follower = cluster[leader.Store.Value == 1 ? 2 : 1];
        ForwardedProposal? accepted = null;
        cluster.Network.Tap = (_, message) =>
        {
            accepted ??= message.Forward is { IsAnswer: true } answer ? answer : null;
            return message.Raft?.Kind == MessageKind.AppendResponse ? null : message;
        };
        var proposal = follower.Group(1).ProposeAsync("x"u8.ToArray(), CancellationToken.None).AsTask();
        cluster.RunUntil(() => accepted is not null);
        var refusal = accepted!.Refuse(RaftErrorCode.Unavailable); // The line above waits for it.
        cluster.Network.Inject(leader.Store, follower.Store, StoreMessage.Of(refusal));
        cluster.Settle();
        cluster.Network.Tap = null;
        cluster.RunUntil(() => proposal.IsCompleted);
        Assert.True(proposal.IsCompletedSuccessfully, proposal.Exception?.Message);
    }

    /// <summary>
    /// A learner may be removed before it has the entry that adds it. Then no member tells it the result of its
    /// forwarded proposals.
    /// </summary>
    [Fact]
    public void Who_never_became_a_member_answers_what_it_had_passed_on()
    {
        var cluster = new HostCluster(2);
        cluster.CreateOn(1, 1);
        cluster.Fill(cluster[1], count: 5);
        cluster.Run(TimeSpan.FromSeconds(1));
        cluster.Network.Tap = (_, message) => message.Raft?.Entries.Count > 0 ? null : message;
        var learner = new Member(new ReplicaId(2), new StoreId(2));
        cluster.Change(cluster[1], MembershipChange.AddLearner(learner));
        cluster.RunUntil(() => cluster[2].Host.TryGet(new GroupId(1), out var there)
            && there.Status.Leader == new ReplicaId(1));
        var call = cluster[2].Group(1).ProposeAsync("y"u8.ToArray(), CancellationToken.None).AsTask();
        cluster.RunUntil(() => cluster[1].Commands(1).Count == 6);
        Assert.False(call.IsCompleted);
        cluster.Network.Cut(new StoreId(2));
        cluster.Change(cluster[1], MembershipChange.Remove(learner.Replica));
        cluster.RunUntil(() => call.IsCompleted);
        var failure = Assert.IsType<RaftException>(call.Exception?.InnerException);
        Assert.Equal((RaftErrorCode.LeaderChanged, RequestOutcome.Unknown), (failure.Code, failure.Outcome));
    }

    /// <summary>
    /// Otherwise, the other store would receive an answer without a proposal, and disconnect a correct member.
    /// </summary>
    [Fact]
    public void An_answer_that_comes_too_late_is_not_answered()
    {
        var cluster = new HostCluster(2);
        cluster.CreateOn(1, 1, 2);
        var handler = cluster[2].Transport.Handler!; // It runs.
        cluster[2].Stop();
        var boot = cluster[1].Transport.Boot;
        handler.Received(
            new StoreConnection(new StoreId(1), boot, boot.Value),
            StoreMessage.Of(new ForwardedProposal
            {
                Group = new GroupId(1),
                Replica = new ReplicaId(1),
                Origin = new Origin(new StoreId(2), cluster[2].Transport.Boot, 1),
                IsAnswer = true,
                Accepted = new LogId(1, 5),
            }));
        cluster.Settle();
        Assert.Empty(cluster[1].Transport.Expelled);
    }
}
