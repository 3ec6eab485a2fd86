using Sampan.Etcd.Runtime.Leases;
using Sampan.Etcd.Tests.Fixture;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using static Sampan.Etcd.Tests.Fixture.Requests;

namespace Sampan.Etcd.Tests.Leases;

/// <summary>Purpose: the Lease service has etcd's limits, errors and edge cases.</summary>
public sealed class LeaseServiceTests
{
    private readonly ServicesUnderTest _services = new();

    [Theory]
    [InlineData(60, 60)]
    [InlineData(1, 2)]
    [InlineData(0, 2)]
    [InlineData(-5, 2)]
    [InlineData(9_000_000_000, 9_000_000_000)]
    public async Task A_short_time_to_live_is_raised(long requested, long granted)
    {
        var lease = await GrantAsync(0, requested);
        Assert.True(lease.ID > 0);
        Assert.Equal((granted, 1L, 77UL), (lease.TTL, lease.Header.Revision, lease.Header.ClusterId));
    }

    [Fact]
    public async Task Errors_are_those_of_etcd()
    {
        await GrantAsync(5, 60);
        (await CallAsync("LeaseGrant", new LeaseGrantRequest { ID = 5, TTL = 60 }))
            .IsRefused(GrpcStatusCode.FailedPrecondition, "etcdserver: lease already exists");
        (await CallAsync("LeaseGrant", new LeaseGrantRequest { ID = 5, TTL = 9_000_000_001 }))
            .IsRefused(GrpcStatusCode.OutOfRange, "etcdserver: too large lease TTL");
        (await CallAsync("LeaseRevoke", new LeaseRevokeRequest { ID = 6 }))
            .IsRefused(GrpcStatusCode.NotFound, "etcdserver: requested lease not found");
        (await _services.CallAsync("KV/Put", new PutRequest { Key = Utf8("k"), Lease = 6 }))
            .IsRefused(GrpcStatusCode.NotFound, "etcdserver: requested lease not found");
    }

    [Fact]
    public async Task Time_to_live_counts_down_and_a_keep_alive_restarts_it()
    {
        await GrantAsync(5, 60);
        await _services.CallAsync("KV/Put", new PutRequest { Key = Utf8("k"), Lease = 5 });
        _services.Advance(TimeSpan.FromSeconds(20.5));
        var lease = await TimeToLiveAsync(5);
        Assert.Equal((39L, 60L), (lease.TTL, lease.GrantedTTL));
        Assert.Equal(["k"], lease.Keys.Select(key => key.ToStringUtf8()));

        await KeepAliveAsync(5);
        Assert.Equal(60, (await TimeToLiveAsync(5)).TTL);
        _services.Advance(TimeSpan.FromSeconds(70));
        Assert.Equal(0, (await TimeToLiveAsync(5)).TTL);
        await CallAsync("LeaseRevoke", new LeaseRevokeRequest { ID = 5 });
        lease = await TimeToLiveAsync(5);
        Assert.Equal((-1L, 0L, 5L), (lease.TTL, lease.GrantedTTL, lease.ID));
        Assert.Equal(0, (await _services.CallAsync("KV/Range", Range("k"))).As<RangeResponse>().Count);
    }

    [Fact]
    public async Task A_stream_renews_many_leases_in_order_and_a_missing_one_has_no_time()
    {
        await GrantAsync(5, 60);
        await GrantAsync(6, 70);
        var requests = _services.Group.LeaderReads;
        var responses = await KeepAliveAsync(5, 7, 6, 5);
        Assert.Equal([(5L, 60L), (7L, 0L), (6L, 70L), (5L, 60L)], responses.Select(one => (one.ID, one.TTL)));
        Assert.Equal((1L, 4UL, 1UL), (
            responses[0].Header.Revision, responses[0].Header.RaftTerm, responses[0].Header.MemberId));
        Assert.Equal(1, _services.Group.LeaderReads - requests);
    }

    [Fact]
    public async Task A_keep_alive_needs_no_entry_in_the_log()
    {
        await GrantAsync(5, 60);
        _services.Advance(TimeSpan.FromSeconds(20));
        var before = _services.Group.Proposals;
        Assert.Equal(60, Assert.Single(await KeepAliveAsync(5)).TTL);
        Assert.Equal(before, _services.Group.Proposals);
        Assert.Equal(60, (await TimeToLiveAsync(5)).TTL);
    }

    [Fact]
    public async Task A_keep_alive_after_the_leader_has_proposed_the_end_of_its_lease_competes_with_it_in_the_log()
    {
        await GrantAsync(5, 60);
        await GrantAsync(6, 90);
        var expiry = new LeaseExpiry(_services.Leases, TimeSpan.FromSeconds(7), _services.Time);
        _services.Advance(TimeSpan.FromSeconds(60));
        await expiry.CheckAsync(_services.Groups, CancellationToken.None);

        // The command that ends the lease is lost on its way to the log.
        _services.Advance(TimeSpan.FromSeconds(0.5));
        _services.Group.Failure = () => new RaftException(
            RaftErrorCode.ConnectionLost, RequestOutcome.Unknown, "the answer was lost");
        await Assert.ThrowsAsync<RaftException>(
            () => expiry.CheckAsync(_services.Groups, CancellationToken.None));
        _services.Group.Failure = null;
        var proposals = _services.Group.Proposals;
        Assert.Equal([60L, 90L], (await KeepAliveAsync(5, 6)).Select(one => one.TTL));
        Assert.Equal(1, _services.Group.Proposals - proposals);

        // The next one needs no entry again.
        _services.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(60, Assert.Single(await KeepAliveAsync(5)).TTL);
        Assert.Equal(1, _services.Group.Proposals - proposals);
    }

    [Fact]
    public async Task Keep_alives_of_several_clients_soon_after_another_one_share_a_request()
    {
        await GrantAsync(5, 60);
        await GrantAsync(6, 70);
        await KeepAliveAsync(5);
        var requests = _services.Group.LeaderReads;
        var calls = new[] { StreamAsync(5), StreamAsync(6) };
        _services.Advance(TimeSpan.FromMilliseconds(99));
        Assert.Equal(requests, _services.Group.LeaderReads);
        _services.Advance(TimeSpan.FromMilliseconds(1));
        var responses = (await Task.WhenAll(calls)).SelectMany(call => call.All<LeaseKeepAliveResponse>());
        Assert.Equal([(5L, 60L), (6L, 70L)], responses.Select(one => (one.ID, one.TTL)));
        Assert.Equal(requests + 1, _services.Group.LeaderReads);
    }

    [Fact]
    public async Task A_keep_alive_does_not_renew_a_lease_that_is_revoked_while_it_waits()
    {
        await GrantAsync(5, 60);
        await KeepAliveAsync(5);
        var call = StreamAsync(5);
        await CallAsync("LeaseRevoke", new LeaseRevokeRequest { ID = 5 });
        Assert.False(call.IsCompleted);
        Assert.Equal(0, (await _services.EndAsync(call)).All<LeaseKeepAliveResponse>().Single().TTL);
    }

    [Fact]
    public async Task While_there_are_many_keep_alives_none_waits_for_others()
    {
        long[] leases = [.. Enumerable.Range(1, 32)];
        await GrantAsync(leases[0], 60);

        // Only this one may be followed by an interval. No time passes here.
        await KeepAliveAsync(leases[0]);
        await KeepAliveAsync(leases);
        Assert.Equal(60, Assert.Single(await KeepAliveAsync(leases[0])).TTL);
    }

    [Fact]
    public async Task A_keep_alive_survives_the_loss_of_a_leader()
    {
        await GrantAsync(5, 60);
        var failures = new Queue<RaftException>(
        [
            new RaftException(RaftErrorCode.ConnectionLost, RequestOutcome.Unknown, "the leader died"),
            new RaftException(RaftErrorCode.NoLeader, RequestOutcome.NotApplied, "there is none yet"),
        ]);
        _services.Group.Failure = () => failures.TryDequeue(out var failure) ? failure : null;
        var call = StreamAsync(5);
        Assert.False(call.IsCompleted);
        Assert.Equal(60, (await _services.EndAsync(call)).All<LeaseKeepAliveResponse>().Single().TTL);
    }

    [Fact]
    public async Task A_keep_alive_without_an_answer_of_the_leader_ends_the_stream()
    {
        await GrantAsync(5, 60);
        _services.Group.IsStuck = true;
        (await _services.EndAsync(StreamAsync(5)))
            .IsRefused(GrpcStatusCode.Unavailable, "etcdserver: request timed out");
    }

    [Fact]
    public async Task A_client_that_requires_a_leader_is_refused_without_one()
    {
        _services.Group.Leader = ReplicaId.None;
        var answer = await _services.StreamAsync(
            "Lease/LeaseKeepAlive",
            [Bytes(new LeaseKeepAliveRequest { ID = 5 })],
            CancellationToken.None,
            ("hasleader", "true"));
        answer.IsRefused(GrpcStatusCode.Unavailable, "etcdserver: no leader");
    }

    [Fact]
    public async Task Leases_are_listed_by_ID()
    {
        await GrantAsync(9, 60);
        await GrantAsync(5, 60);
        await GrantAsync(-1, 60);
        var response = (await CallAsync("LeaseLeases", new LeaseLeasesRequest())).As<LeaseLeasesResponse>();
        Assert.Equal([-1, 5, 9], response.Leases.Select(lease => lease.ID));
    }

    [Fact]
    public async Task Grants_are_refused_above_the_quota()
    {
        var services = new ServicesUnderTest(options => options with { QuotaBytes = 1_000 });
        (await services.CallAsync("KV/Put", Put("k", new string('v', 300)))).As<PutResponse>();
        var answer = await services.CallAsync("Lease/LeaseGrant", new LeaseGrantRequest { TTL = 60 });
        answer.As<LeaseGrantResponse>();
        for (var i = 0; i < 100 && answer.Code == GrpcStatusCode.Ok; i++)
        {
            answer = await services.CallAsync("Lease/LeaseGrant", new LeaseGrantRequest { TTL = 60 });
        }

        answer.IsRefused(GrpcStatusCode.ResourceExhausted, "etcdserver: mvcc: database space exceeded");
    }

    private async Task<LeaseGrantResponse> GrantAsync(long id, long ttl) =>
        (await CallAsync("LeaseGrant", new LeaseGrantRequest { ID = id, TTL = ttl })).As<LeaseGrantResponse>();

    private async Task<LeaseTimeToLiveResponse> TimeToLiveAsync(long id) =>
        (await CallAsync("LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = id, Keys = true }))
            .As<LeaseTimeToLiveResponse>();

    private async Task<List<LeaseKeepAliveResponse>> KeepAliveAsync(params long[] leases) =>
        (await StreamAsync(leases)).All<LeaseKeepAliveResponse>();

    private Task<Answer> StreamAsync(params long[] leases) => _services.StreamAsync(
        "Lease/LeaseKeepAlive",
        [.. leases.Select(lease => Bytes(new LeaseKeepAliveRequest { ID = lease }))],
        CancellationToken.None);

    private Task<Answer> CallAsync(string method, Google.Protobuf.IMessage request) =>
        _services.CallAsync($"Lease/{method}", request);
}
