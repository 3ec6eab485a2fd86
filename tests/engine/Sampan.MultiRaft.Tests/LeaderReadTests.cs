using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>Purpose: the state machine of the current leader answers, at whatever store a client asks.</summary>
public sealed class LeaderReadTests
{
    private readonly HostCluster _cluster = new(3);
    private readonly HostUnderTest _leader;
    private readonly HostUnderTest _follower;

    public LeaderReadTests()
    {
        _cluster.Create(1);
        _leader = _cluster.Leader(1)!; // Create waits for it.
        _follower = _cluster[_leader.Store.Value == 1 ? 2 : 1];
        _cluster.RunUntil(() => _follower.Group(1).Status.Leader != ReplicaId.None);
    }

    [Fact]
    public async Task The_leader_answers_at_every_store()
    {
        var asked = new List<int>();
        for (var store = 1; store <= 3; store++)
        {
            var number = store;
            _cluster[store].Machines[new GroupId(1)].OnRead = _ => asked.Add(number);
        }

        var written = _cluster.Propose(_follower, 1, "x");
        for (var store = 1; store <= 3; store++)
        {
            var read = Read(_cluster[store]);
            _cluster.RunUntil(() => read.IsCompleted);
            var result = await read;
            Assert.Equal(1, BitConverter.ToInt32(result.Answer.Span));
            Assert.InRange(result.Applied.Index, written.Position.Index, ulong.MaxValue);
        }

        Assert.Equal(Enumerable.Repeat((int)_leader.Store.Value, 3), asked);
    }

    [Fact]
    public void A_query_does_not_wait_for_a_silent_leader_that_was_replaced()
    {
        // The connections stay open, as after a power loss.
        var silent = _leader.Group(1).Status.Replica;
        _cluster.Network.Tap = (_, message) =>
            message.Raft is { } raft && raft.From != silent && raft.To != silent ? message : null;
        var read = Read(_follower);

        _cluster.RunUntil(() => read.IsCompleted);

        Assert.Equal(RaftErrorCode.LeaderChanged, CodeOf(read));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_without_a_quorum_answers_nothing(bool isForwarded)
    {
        var isAsked = false;
        _leader.Machines[new GroupId(1)].OnRead = _ => isAsked = true;
        var third = 6 - (int)_leader.Store.Value - (int)_follower.Store.Value;
        _cluster.Network.Part((int)_leader.Store.Value, third);
        _cluster.Network.Tap = (_, message) => message.Raft is null ? message : null;
        var read = Read(isForwarded ? _follower : _leader);
        _cluster.RunUntil(() => read.IsCompleted);
        Assert.Equal(RaftErrorCode.LeaderChanged, CodeOf(read));
        Assert.False(isAsked);
    }

    [Fact]
    public void A_lost_connection_ends_the_wait()
    {
        _leader.Runner.Hold("group-0");
        var read = Read(_follower);
        _cluster.Settle();
        _cluster.Network.Cut(_leader.Store);
        _cluster.RunUntil(() => read.IsCompleted);
        Assert.Equal(RaftErrorCode.ConnectionLost, CodeOf(read));
    }

    [Fact]
    public void A_query_that_fails_reaches_the_caller_with_its_reason()
    {
        _leader.Machines[new GroupId(1)].OnRead = _ => throw new InvalidOperationException("the test said so");
        var read = Read(_follower);
        _cluster.RunUntil(() => read.IsCompleted);
        Assert.Equal(RaftErrorCode.ReadFailed, CodeOf(read));
        Assert.Contains("the test said so", read.Exception?.InnerException?.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_answer_that_is_a_view_is_refused_and_disposed(bool isForwarded)
    {
        var view = new MemoryStream();
        _leader.Machines[new GroupId(1)].View = view;
        var read = Read(isForwarded ? _follower : _leader);
        _cluster.RunUntil(() => read.IsCompleted);
        Assert.Equal(RaftErrorCode.ReadFailed, CodeOf(read));
        Assert.False(view.CanRead);
    }

    private static Task<ReadResult> Read(HostUnderTest at) =>
        at.Group(1).ReadFromLeaderAsync("count"u8.ToArray(), CancellationToken.None).AsTask();

    private static RaftErrorCode CodeOf(Task read) =>
        Assert.IsType<RaftException>(read.Exception?.InnerException).Code;
}
