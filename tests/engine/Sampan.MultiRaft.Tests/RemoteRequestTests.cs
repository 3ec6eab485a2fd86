using System.Text;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// Purpose: a store without a replica reaches a group, and always knows whether a command may have been applied.
/// </summary>
public sealed class RemoteRequestTests
{
    private static readonly StoreId[] _members = [new(1), new(2), new(3)];

    private readonly HostCluster _cluster = new(5);

    public RemoteRequestTests()
    {
        _cluster.Create(1);
        _cluster.CreateOn(7, 1, 2, 3);
    }

    [Fact]
    public async Task Any_member_executes_commands_and_reads()
    {
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(i + 1, await CountAsync(Propose([_members[i]])));
            Assert.Equal(i + 1, await CountAsync(Read([_members[i]])));
        }

        Assert.False(_cluster[5].Host.TryGet(new GroupId(7), out _));
    }

    [Fact]
    public async Task A_store_without_a_replica_or_connection_is_skipped()
    {
        _cluster.Network.Cut(new StoreId(3));
        _cluster.Settle();
        Assert.Equal(1, await CountAsync(Propose([new(4), new(3), new(9), new(1), new(2)])));
        var failure = await Assert.ThrowsAsync<RaftException>(() => FinishAsync(Propose([new(3), new(4)])));
        Assert.Equal((RaftErrorCode.UnknownGroup, RequestOutcome.NotApplied), (failure.Code, failure.Outcome));
        Assert.Equal("group 7 has no replica on store 4", failure.Message);
        failure = await Assert.ThrowsAsync<RaftException>(() => FinishAsync(Propose([])));
        Assert.Equal(RequestOutcome.NotApplied, failure.Outcome);
    }

    [Fact]
    public async Task After_a_lost_connection_a_command_may_be_applied_and_a_read_is_repeated()
    {
        _cluster.Network.Tap = (_, message) =>
            message is { Group.Value: 0, Forward.IsAnswer: true } && message.Forward.Origin.Sequence <= 2
                ? null
                : message;
        var follower = Array.Find(_members, store => store != _cluster.Leader(7)?.Store);
        StoreId[] through = [follower, .. _members];
        var command = Propose(through);
        var read = Read(through);
        _cluster.RunUntil(() => _cluster[(int)follower.Value].Commands(7).Count == 1);
        Assert.False(command.IsCompleted);
        _cluster.Network.Cut(follower);
        var failure = await Assert.ThrowsAsync<RaftException>(() => FinishAsync(command));
        Assert.Equal((RaftErrorCode.ConnectionLost, RequestOutcome.Unknown), (failure.Code, failure.Outcome));
        Assert.Equal(1, await CountAsync(read));
    }

    [Fact]
    public async Task A_view_is_read_before_it_is_sent()
    {
        var view = new Answering();
        _cluster[2].Machines[new GroupId(7)].View = view;
        Assert.Equal("answer", Encoding.UTF8.GetString((await FinishAsync(Read([new(2)]))).Answer.Span));
        Assert.True(view.IsDisposed);
        _cluster[2].Machines[new GroupId(7)].View = new MemoryStream();
        var failure = await Assert.ThrowsAsync<RaftException>(() => FinishAsync(Read([new(2)])));
        Assert.Equal(RaftErrorCode.ReadFailed, failure.Code);
    }

    [Fact]
    public async Task A_request_without_an_answer_fails_when_the_store_stops()
    {
        _cluster.Network.Tap = (_, message) => message.Group.Value == 0 && message.Forward is not null ? null : message;
        var command = Propose(_members);
        _cluster[5].Stop();
        var failure = await Assert.ThrowsAsync<RaftException>(() => FinishAsync(command));
        Assert.Equal((RaftErrorCode.Stopped, RequestOutcome.Unknown), (failure.Code, failure.Outcome));
    }

    [Fact]
    public void A_request_that_the_receiver_cannot_read_is_refused()
    {
        StoreMessage? answer = null;
        _cluster.Network.Tap = (_, message) =>
        {
            answer = message is { Group.Value: 0, Forward.IsAnswer: true } ? message : answer;
            return message;
        };
        _cluster.Network.Inject(new StoreId(5), new StoreId(1), StoreMessage.Of(new ForwardedProposal
        {
            Group = default,
            Replica = default,
            Origin = new Origin(new StoreId(5), new BootId((5UL << 32) | 1), 1),
            Control = new ControlRequest { Query = new byte[] { 2 } },
        }));
        _cluster.RunUntil(() => answer is not null);
        Assert.Equal(RaftErrorCode.InvalidRequest, answer?.Forward?.Result?.Code);
    }

    [Fact]
    public async Task A_replica_without_a_majority_is_read_and_deleted()
    {
        var group = new GroupId(7);
        await FinishAsync(Propose(_members));
        await FinishAsync(Read([new(1)]));
        _cluster.Network.Cut(new StoreId(2));
        _cluster.Network.Cut(new StoreId(3));
        _cluster.Settle();
        Assert.Equal(1, await CountAsync(ReadReplica(from: 5, 1)));
        Assert.Equal(1, await CountAsync(ReadReplica(from: 1, 1)));
        var failure = await Assert.ThrowsAsync<RaftException>(() => FinishAsync(ReadReplica(from: 5, 2)));
        Assert.Equal(RaftErrorCode.Unavailable, failure.Code);

        var abandoned = _cluster[1].Host.AbandonAsync(group, CancellationToken.None).AsTask();
        _cluster.RunUntil(() => abandoned.IsCompleted);
        await abandoned;
        failure = await Assert.ThrowsAsync<RaftException>(() => FinishAsync(ReadReplica(from: 5, 1)));
        Assert.Equal(RaftErrorCode.UnknownGroup, failure.Code);
    }

    [Theory]
    [InlineData(true, false, 3)]
    [InlineData(true, true, 2)]
    [InlineData(false, false, 2)]
    public async Task A_replica_continues_alone_and_keeps_entries_that_no_later_leader_can_have_replaced(
        bool wasLeader, bool hasMissedLeader, int commands)
    {
        var group = new GroupId(7);
        await FinishAsync(Propose(_members));
        var store = Enumerable.Range(1, 3).First(one => Find(one).Status.IsLeader == wasLeader);
        await FinishAsync(Read([new((ulong)store)]));
        var (lost, leftOver) = ((ulong)(store % 3) + 1, ((store + 1) % 3) + 1);
        _cluster.Network.Tap = (_, message) => message.Group == group ? null : message;
        _cluster.Network.Cut(new StoreId(lost));
        var uncommitted = Find(store).ProposeAsync("y"u8.ToArray(), CancellationToken.None).AsTask();
        _cluster.RunUntil(() => Find(store).Status is { IsLeader: false, Leader.Value: 0 });
        Assert.Equal(wasLeader, Find(store).Status.LastIndex > Find(store).Status.CommitIndex);

        var latestTerm = Find(store).Status.Term + (hasMissedLeader ? 1UL : 0);
        var continued = ContinueAsync();
        _cluster.RunUntil(() => Find(store).Status.IsLeader);
        await continued;
        Assert.Equal(commands, await CountAsync(Read([new((ulong)store)])));
        Assert.Equal(1, Find(store).Status.Configuration.Members.Length);
        var again = ContinueAsync();
        _cluster.RunUntil(() => again.IsCompleted && uncommitted.IsCompleted);
        Assert.True(commands == 3 || uncommitted.IsFaulted);
        Assert.Equal(RaftErrorCode.InvalidChange, (await Assert.ThrowsAsync<RaftException>(() => again)).Code);

        // A replica that is left over learns that it is no member anymore.
        _cluster.Network.Tap = (_, message) => message;
        _cluster.RunUntil(() => !_cluster[leftOver].Host.TryGet(group, out _));

        IRaftGroup Find(int one) => _cluster[one].Host.List().Single(found => found.Id == group);

        Task ContinueAsync() =>
            _cluster[store].Host.ContinueAloneAsync(group, latestTerm, "x"u8.ToArray(), default).AsTask();
    }

    private Task<ReadResult> Propose(StoreId[] through) => _cluster[5].Host
        .SendThroughAsync(through, new GroupId(7), "x"u8.ToArray(), isCommand: true, CancellationToken.None).AsTask();

    private Task<ReadResult> Read(StoreId[] through) => _cluster[5].Host
        .SendThroughAsync(through, new GroupId(7), default, isCommand: false, CancellationToken.None).AsTask();

    private async Task<ReadResult> ReadReplica(int from, ulong store)
    {
        var (members, read) = await _cluster[from].Host
            .ReadReplicaAsync(new StoreId(store), new GroupId(7), default, CancellationToken.None)
            .ConfigureAwait(false);
        Assert.Equal(3, members.Voters.Length);
        return read;
    }

    private async Task<ReadResult> FinishAsync(Task<ReadResult> task)
    {
        _cluster.RunUntil(() => task.IsCompleted);
        return await task;
    }

    private async Task<int> CountAsync(Task<ReadResult> task) =>
        BitConverter.ToInt32((await FinishAsync(task)).Answer.Span);

    private sealed class Answering : IAnswer
    {
        public bool IsDisposed { get; private set; }

        public ReadOnlyMemory<byte> ReadAnswer() => "answer"u8.ToArray();

        public void Dispose() => IsDisposed = true;
    }
}
