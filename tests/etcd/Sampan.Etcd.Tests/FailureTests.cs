using Sampan.Etcd.Tests.Fixture;
using Sampan.Etcd.Users;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using static Sampan.Etcd.Tests.Fixture.Requests;

namespace Sampan.Etcd.Tests;

/// <summary>
/// Purpose: errors of the group have etcd's codes and texts, and none makes a client repeat a write that may still be
/// applied.
/// </summary>
public sealed class FailureTests
{
    private const string TimedOut = "etcdserver: request timed out";
    private const string LeaderFailed = TimedOut + ", possibly due to previous leader failure";
    private const string ConnectionLost = TimedOut + ", possibly due to connection lost";
    private const string Stopped = "etcdserver: server stopped";
    private const string NoLeader = "etcdserver: no leader";

    private readonly ServicesUnderTest _services = new();

    [Theory]
    [InlineData(RaftErrorCode.NoLeader, GrpcStatusCode.Unavailable, TimedOut)]
    [InlineData(RaftErrorCode.Transferring, GrpcStatusCode.Unavailable, TimedOut)]
    [InlineData(RaftErrorCode.UnknownGroup, GrpcStatusCode.Unavailable, TimedOut)]
    [InlineData(RaftErrorCode.Unavailable, GrpcStatusCode.Unavailable, TimedOut)]
    [InlineData(RaftErrorCode.LeaderChanged, GrpcStatusCode.Unavailable, TimedOut)]
    [InlineData(RaftErrorCode.TimedOut, GrpcStatusCode.Unavailable, TimedOut)]
    [InlineData(RaftErrorCode.ConnectionLost, GrpcStatusCode.Unavailable, TimedOut)]
    [InlineData(RaftErrorCode.Stopped, GrpcStatusCode.Unavailable, Stopped)]
    [InlineData(RaftErrorCode.Poisoned, GrpcStatusCode.Unavailable, Stopped)]
    [InlineData(RaftErrorCode.Busy, GrpcStatusCode.ResourceExhausted, "etcdserver: too many requests")]
    [InlineData(
        RaftErrorCode.NoSpace, GrpcStatusCode.ResourceExhausted, "etcdserver: mvcc: database space exceeded")]
    [InlineData(RaftErrorCode.TooLarge, GrpcStatusCode.InvalidArgument, "etcdserver: request is too large")]
    [InlineData(RaftErrorCode.ReadFailed, GrpcStatusCode.Unknown, "etcdserver: the read failed")]
    [InlineData(RaftErrorCode.NotLeader, GrpcStatusCode.FailedPrecondition, "etcdserver: not leader")]
    internal async Task What_was_not_applied_is_told_so(RaftErrorCode raft, GrpcStatusCode code, string text)
    {
        _services.Group.Failure = () => new RaftException(raft, RequestOutcome.NotApplied, "as ordered");
        (await _services.EndAsync(_services.CallAsync("KV/Put", Put("k", "v")))).IsRefused(code, text);
        (await _services.EndAsync(_services.CallAsync("KV/Range", Range("k")))).IsRefused(code, text);
    }

    [Theory]
    [InlineData(RaftErrorCode.LeaderChanged, LeaderFailed)]
    [InlineData(RaftErrorCode.ConnectionLost, ConnectionLost)]
    [InlineData(RaftErrorCode.CoveredBySnapshot, TimedOut)]
    [InlineData(RaftErrorCode.TimedOut, TimedOut)]
    [InlineData(RaftErrorCode.Stopped, Stopped)]
    [InlineData(RaftErrorCode.Poisoned, Stopped)]
    public async Task What_may_be_applied_has_a_text_of_its_own(RaftErrorCode raft, string text)
    {
        _services.Group.Failure = () => new RaftException(raft, RequestOutcome.Unknown, "as ordered");
        (await _services.CallAsync("KV/Put", Put("k", "v"))).IsRefused(GrpcStatusCode.Unavailable, text);
    }

    [Fact]
    public async Task What_may_be_applied_is_neither_tried_again_nor_told_as_if_it_were_not()
    {
        var safeToRepeat = new[] { NoLeader, "etcdserver: leader changed", "etcdserver: too many requests" };
        foreach (var raft in Enum.GetValues<RaftErrorCode>())
        {
            var services = new ServicesUnderTest();
            services.Group.Failure = () => new RaftException(raft, RequestOutcome.Unknown, "as ordered");
            var answer = await services.CallAsync("KV/Put", Put("k", "v"));
            Assert.Equal(GrpcStatusCode.Unavailable, answer.Code);
            Assert.DoesNotContain(answer.Message, safeToRepeat);
            Assert.Equal(1, services.Group.Proposals);
        }
    }

    [Fact]
    public async Task A_request_waits_while_nobody_leads()
    {
        var left = 5;
        _services.Group.Failure = () => left-- > 0
            ? new RaftException(RaftErrorCode.NoLeader, RequestOutcome.NotApplied, "as ordered")
            : null;
        (await _services.EndAsync(_services.CallAsync("KV/Put", Put("k", "v")))).As<PutResponse>();
        Assert.Equal(6, _services.Group.Proposals);
        Assert.Equal(100 * TimeSpan.TicksPerMillisecond, _services.Time.GetTimestamp());
    }

    /// <summary>
    /// Retries cost a store time that it needs for its election. So a few requests retry often, and thousands retry
    /// rarely.
    /// </summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Many_who_wait_for_a_leader_ask_no_more_often_than_some()
    {
        const int Callers = 5_000;
        _services.Group.Failure = () =>
            new RaftException(RaftErrorCode.NoLeader, RequestOutcome.NotApplied, "as ordered");

        // Unlike puts, these requests pass no gate.
        var calls = Enumerable.Range(1, Callers)
            .Select(id => _services.CallAsync("Lease/LeaseGrant", new LeaseGrantRequest { ID = id, TTL = 60 }))
            .ToArray();
        Assert.Equal(Callers, _services.Group.Proposals);
        for (var i = 0; i < 100; i++)
        {
            _services.Advance(TimeSpan.FromMilliseconds(10));
        }

        Assert.InRange(_services.Group.Proposals, Callers + 1_000, Callers + 20_000);
        _services.Group.Failure = null;
        foreach (var call in calls)
        {
            (await _services.EndAsync(call)).As<LeaseGrantResponse>();
        }

        Assert.InRange(_services.Time.GetTimestamp(), 0, 2 * TimeSpan.TicksPerSecond);
    }

    [Fact]
    public async Task A_request_waits_for_a_group_that_is_not_there_yet()
    {
        var group = _services.Group;
        _services.Groups.Group = null;
        var call = _services.CallAsync("KV/Put", Put("k", "v"));
        _services.Advance(TimeSpan.FromSeconds(1));
        Assert.False(call.IsCompleted);
        _services.Groups.Group = group;
        (await _services.EndAsync(call)).As<PutResponse>();
        _services.Groups.Group = null;
        (await _services.EndAsync(_services.CallAsync("KV/Put", Put("k", "v"))))
            .IsRefused(GrpcStatusCode.Unavailable, TimedOut);
    }

    /// <summary>The error is immediate, because another member may have the data that this one lacks (I-70).</summary>
    [Fact]
    public async Task A_store_without_data_says_so_at_once_to_whoever_asks_it_alone()
    {
        const string Reason = "sampan: it waits for a snapshot";
        _services.Group.Lack = new RaftException(
            RaftErrorCode.Unavailable, RequestOutcome.NotApplied, "it waits for a snapshot");
        var alone = new RangeRequest(Range("k")) { Serializable = true };
        (await _services.CallAsync("KV/Range", alone)).IsRefused(GrpcStatusCode.Unavailable, Reason);

        var status = (await _services.CallAsync("Maintenance/Status", new StatusRequest())).As<StatusResponse>();
        Assert.Equal([Reason], status.Errors);
        Assert.Equal(
            (ServicesUnderTest.ClusterId, ServicesUnderTest.MemberId),
            (status.Header.ClusterId, status.Header.MemberId));
        var list = (await _services.CallAsync("Cluster/MemberList", new MemberListRequest())).As<MemberListResponse>();
        Assert.Equal(ServicesUnderTest.MemberId, list.Header.MemberId);
    }

    /// <summary>etcd 3.4 returns the same error for puts and reads after a loss of leadership.</summary>
    [Theory]
    [InlineData(101)]
    [InlineData(0)]
    public async Task A_request_without_an_answer_times_out(int leader)
    {
        _services.Group.IsStuck = true;
        _services.Group.Leader = new ReplicaId((ulong)leader);
        var call = _services.CallAsync("KV/Put", Put("k", "v"));
        _services.Advance(TimeSpan.FromSeconds(6.9));
        Assert.False(call.IsCompleted);
        (await _services.EndAsync(call)).IsRefused(GrpcStatusCode.Unavailable, TimedOut);
        Assert.Equal(1, _services.Group.Proposals);
    }

    [Fact]
    public async Task The_callers_deadline_ends_the_wait()
    {
        _services.Group.IsStuck = true;
        var call = _services.CallAsync("KV/Put", Put("k", "v"), ("grpc-timeout", "3S"));
        _services.Advance(TimeSpan.FromSeconds(2.9));
        Assert.False(call.IsCompleted);
        _services.Advance(TimeSpan.FromSeconds(0.2));
        Assert.Equal(GrpcStatusCode.DeadlineExceeded, (await call).Code);
    }

    [Fact]
    public async Task A_caller_that_goes_ends_the_wait()
    {
        _services.Group.IsStuck = true;
        using var gone = new CancellationTokenSource();
        var call = _services.CallAsync("KV/Put", Bytes(Put("k", "v")), gone.Token);
        Assert.False(call.IsCompleted);
        await gone.CancelAsync();
        Assert.Equal(GrpcStatusCode.Cancelled, (await call).Code);
        Assert.Equal(0, _services.Time.GetTimestamp());
    }

    [Fact]
    public async Task A_serializable_read_needs_no_leader()
    {
        (await _services.CallAsync("KV/Put", Put("k", "v"))).As<PutResponse>();
        _services.Group.Leader = ReplicaId.None;
        _services.Group.IsStuck = true;
        var range = new RangeRequest(Range("k")) { Serializable = true };
        Assert.Equal(1, (await _services.CallAsync("KV/Range", range)).As<RangeResponse>().Count);
        var txn = new TxnRequest { Success = { Op(range) } };
        Assert.Single((await _services.CallAsync("KV/Txn", txn)).As<TxnResponse>().Responses);
    }

    [Fact]
    public async Task Who_insists_on_a_leader_is_told_at_once_that_there_is_none()
    {
        (string, string) insists = ("hasleader", "true");
        (await _services.CallAsync("KV/Put", Put("k", "v"), insists)).As<PutResponse>();
        _services.Group.Leader = ReplicaId.None;
        (await _services.CallAsync("KV/Put", Put("k", "v"), insists)).IsRefused(GrpcStatusCode.Unavailable, NoLeader);
        (await _services.CallAsync("KV/Range", Range("k"), insists)).IsRefused(GrpcStatusCode.Unavailable, NoLeader);
        foreach (var method in (string[])["Status", "Hash", "HashKV", "Alarm", "Defragment", "MoveLeader"])
        {
            // These requests need no fields here.
            (await _services.CallAsync($"Maintenance/{method}", new StatusRequest(), insists))
                .IsRefused(GrpcStatusCode.Unavailable, NoLeader);
        }

        (await _services.CallAsync("KV/Put", Put("k", "v"), ("hasleader", "false"))).As<PutResponse>();
        _services.Groups.Group = null;
        (await _services.CallAsync("KV/Txn", new TxnRequest(), insists))
            .IsRefused(GrpcStatusCode.Unavailable, NoLeader);
    }
}
