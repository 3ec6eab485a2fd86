using System.Security.Cryptography;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Tests.Fixture;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Election;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Lock;
using static Sampan.Etcd.Tests.Fixture.Requests;
using AlarmAction = Sampan.Protocol.Etcd.AlarmRequest.Types.AlarmAction;
using Member = Sampan.Protocol.Etcd.Member;

namespace Sampan.Etcd.Tests.Maintenance;

/// <summary>Purpose: operators get the actual state, and a clear error for features that do not exist.</summary>
public sealed class MaintenanceServiceTests
{
    private readonly ServicesUnderTest _services = new();

    [Fact]
    public async Task Status_tells_of_this_member()
    {
        await _services.CallAsync("KV/Put", Put("k", "v"));
        _services.Group.Leader = new ReplicaId(102);
        var status = (await _services.CallAsync("Maintenance/Status", new StatusRequest())).As<StatusResponse>();
        Assert.Equal("3.5.24", status.Version);
        Assert.Equal((2UL, 5UL, 3UL, 1UL), (status.Leader, status.RaftTerm, status.RaftIndex, status.RaftAppliedIndex));
        Assert.True(status.DbSize > 0 && status.DbSizeInUse == status.DbSize);
        Assert.False(status.IsLearner);
        Assert.Empty(status.Errors);
        Assert.Equal((77UL, 1UL, 2L), (status.Header.ClusterId, status.Header.MemberId, status.Header.Revision));
    }

    [Fact]
    public async Task Status_answers_without_a_leader_and_says_so()
    {
        _services.Group.Leader = ReplicaId.None;
        _services.Group.IsStuck = true;
        var status = (await _services.CallAsync("Maintenance/Status", new StatusRequest())).As<StatusResponse>();
        Assert.Equal(0UL, status.Leader);
        Assert.Equal("etcdserver: no leader", Assert.Single(status.Errors));
    }

    /// <summary>etcdctl divides one size by the other one.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_store_without_data_has_a_size(bool isLacking)
    {
        _services.Group.Lack = isLacking
            ? new RaftException(RaftErrorCode.Unavailable, RequestOutcome.NotApplied, "as ordered")
            : null;
        var status = (await _services.CallAsync("Maintenance/Status", new StatusRequest())).As<StatusResponse>();
        Assert.Equal((1L, 1L), (status.DbSize, status.DbSizeInUse));
    }

    [Fact]
    public async Task Hashes_follow_the_keys()
    {
        await _services.CallAsync("KV/Put", Put("k", "1"));
        var first = (await _services.CallAsync("Maintenance/HashKV", new HashKVRequest())).As<HashKVResponse>();
        await _services.CallAsync("KV/Put", Put("k", "2"));
        var second = (await _services.CallAsync("Maintenance/HashKV", new HashKVRequest())).As<HashKVResponse>();
        var again = (await _services.CallAsync("Maintenance/HashKV", new HashKVRequest { Revision = 2 }))
            .As<HashKVResponse>();
        Assert.NotEqual(first.Hash, second.Hash);
        Assert.Equal((first.Hash, 2L, 3L), (again.Hash, again.HashRevision, again.Header.Revision));
        var whole = (await _services.CallAsync("Maintenance/Hash", new HashRequest())).As<HashResponse>();
        Assert.Equal(3, whole.Header.Revision);
    }

    [Fact]
    public async Task There_is_nothing_to_defragment()
    {
        var response = (await _services.CallAsync("Maintenance/Defragment", new DefragmentRequest()))
            .As<DefragmentResponse>();
        Assert.Equal(1, response.Header.Revision);
    }

    [Fact]
    public async Task A_full_disk_is_an_alarm_until_there_is_room()
    {
        foreach (var isFull in (bool[])[true, false])
        {
            _services.Group.IsOutOfSpace = isFull;
            var alarms = (await _services.CallAsync("Maintenance/Alarm", new AlarmRequest())).As<AlarmResponse>();
            Assert.Equal(isFull ? [AlarmType.Nospace] : [], alarms.Alarms.Select(alarm => alarm.Alarm));
            var status = (await _services.CallAsync("Maintenance/Status", new StatusRequest())).As<StatusResponse>();
            Assert.Equal(isFull ? ["memberID:1 alarm:NOSPACE "] : [], status.Errors);
        }
    }

    [Theory]
    [InlineData(AlarmType.Nospace, GrpcStatusCode.Ok, GrpcStatusCode.ResourceExhausted)]
    [InlineData(AlarmType.Corrupt, GrpcStatusCode.DataLoss, GrpcStatusCode.DataLoss)]
    internal async Task An_activated_alarm_refuses_requests_until_it_is_deactivated(
        AlarmType type, GrpcStatusCode ofReads, GrpcStatusCode ofPuts)
    {
        var alarm = new AlarmMember { MemberID = 2, Alarm = type };
        Assert.Equal([alarm], await ChangeAsync(AlarmAction.Activate));
        Assert.Equal([alarm], await ChangeAsync(AlarmAction.Activate));
        Assert.Equal([alarm], await ChangeAsync(AlarmAction.Get));
        var status = (await _services.CallAsync("Maintenance/Status", new StatusRequest())).As<StatusResponse>();
        Assert.Equal([$"memberID:2 alarm:{type.ToString().ToUpperInvariant()} "], status.Errors);
        Assert.Equal(ofReads, (await ReadAsync()).Code);
        Assert.Equal(ofPuts, (await PutAsync()).Code);

        Assert.Equal([alarm], await ChangeAsync(AlarmAction.Deactivate));
        Assert.Equal([], await ChangeAsync(AlarmAction.Deactivate));
        Assert.Equal(GrpcStatusCode.Ok, (await ReadAsync()).Code);
        Assert.Equal(GrpcStatusCode.Ok, (await PutAsync()).Code);

        async Task<IEnumerable<AlarmMember>> ChangeAsync(AlarmAction action)
        {
            var request = new AlarmRequest { Action = action, MemberID = 2, Alarm = type };
            return (await _services.CallAsync("Maintenance/Alarm", request)).As<AlarmResponse>().Alarms;
        }

        Task<Answer> ReadAsync() => _services.CallAsync("KV/Range", Range("k"));
        Task<Answer> PutAsync() => _services.CallAsync("KV/Put", Put("k", "v"));
    }

    /// <summary>As in etcd, the response contains the alarm that was active, only for that member.</summary>
    [Theory]
    [InlineData(true, 1UL, AlarmType.Nospace, 1)]
    [InlineData(true, 2UL, AlarmType.Nospace, 0)]
    [InlineData(true, 1UL, AlarmType.Corrupt, 0)]
    [InlineData(true, 0UL, AlarmType.None, 0)]
    [InlineData(false, 1UL, AlarmType.Nospace, 0)]
    public async Task An_alarm_can_be_disarmed(bool isFull, ulong member, AlarmType alarm, int count)
    {
        _services.Group.IsOutOfSpace = isFull;
        var request = new AlarmRequest { Action = AlarmAction.Deactivate, MemberID = member, Alarm = alarm };
        var response = (await _services.CallAsync("Maintenance/Alarm", request)).As<AlarmResponse>();
        Assert.Equal(count, response.Alarms.Count);
    }

    /// <summary>The request can be larger than the quota, so no compaction would ever end the alarm.</summary>
    [Fact]
    public async Task The_alarm_of_a_refused_put_can_be_disarmed()
    {
        var services = new ServicesUnderTest(options => options with { QuotaBytes = 1_000 });
        var own = new AlarmMember { MemberID = 1, Alarm = AlarmType.Nospace };
        Assert.Equal([], await ChangeAsync(AlarmAction.Get));
        Assert.Equal(GrpcStatusCode.ResourceExhausted, (await services.CallAsync(
            "KV/Put", Put("k", new string('v', 1_000)))).Code);
        (await services.CallAsync("KV/Put", Put("k", "v"))).As<PutResponse>();
        Assert.Equal([own], await ChangeAsync(AlarmAction.Get));
        Assert.Equal([own], await ChangeAsync(AlarmAction.Deactivate));
        Assert.Equal([], await ChangeAsync(AlarmAction.Get));

        async Task<IEnumerable<AlarmMember>> ChangeAsync(AlarmAction action) =>
            (await services.CallAsync("Maintenance/Alarm", new AlarmRequest
            {
                Action = action,
                MemberID = own.MemberID,
                Alarm = own.Alarm,
            })).As<AlarmResponse>().Alarms;
    }

    [Fact]
    public async Task Leadership_is_handed_to_the_member_that_was_named()
    {
        (await _services.CallAsync("Maintenance/MoveLeader", new MoveLeaderRequest { TargetID = 3 }))
            .As<MoveLeaderResponse>();
        Assert.Equal(new ReplicaId(103), _services.Group.TransferredTo);
        (await _services.CallAsync("Maintenance/MoveLeader", new MoveLeaderRequest { TargetID = 103 }))
            .IsRefused(GrpcStatusCode.FailedPrecondition, "etcdserver: bad leader transferee");
        _services.Group.Failure = () =>
            new RaftException(RaftErrorCode.TimedOut, RequestOutcome.NotApplied, "as ordered");
        (await _services.CallAsync("Maintenance/MoveLeader", new MoveLeaderRequest { TargetID = 3 })).IsRefused(
            GrpcStatusCode.Unknown, "etcdserver: request timed out, leader transfer took too long");
        _services.Group.Leader = new ReplicaId(102);
        (await _services.CallAsync("Maintenance/MoveLeader", new MoveLeaderRequest { TargetID = 3 }))
            .IsRefused(GrpcStatusCode.FailedPrecondition, "etcdserver: not leader");
    }

    [Fact]
    public async Task Members_are_listed_by_what_they_said_of_themselves()
    {
        var self = new Member
        {
            ID = 1,
            Name = "one",
            PeerURLs = { "http://one:2380" },
            ClientURLs = { "http://one:2379" },
        };
        _services.Group.Apply(EtcdCodec.Encode(EtcdCommandKind.PublishMember, Bytes(self)));
        var gone = new Member { ID = 9, Name = "gone" };
        _services.Group.Apply(EtcdCodec.Encode(EtcdCommandKind.PublishMember, Bytes(gone)));
        var list = (await _services.CallAsync("Cluster/MemberList", new MemberListRequest { Linearizable = true }))
            .As<MemberListResponse>();
        Assert.Equal((77UL, 1UL, 0L), (list.Header.ClusterId, list.Header.MemberId, list.Header.Revision));
        Assert.Equal([1UL, 2, 3], list.Members.Select(member => member.ID));
        Assert.Equal(self, list.Members[0]);
        Assert.Equal(new Member { ID = 2, PeerURLs = { "http://two:2380" } }, list.Members[1]);
        await _services.CallAsync("Cluster/MemberList", new MemberListRequest());
        Assert.Equal([ReadConsistency.Linearizable, ReadConsistency.Local], _services.Group.Reads);
    }

    [Fact]
    public async Task A_snapshot_ends_with_its_checksum()
    {
        await _services.CallAsync("KV/Put", Put("k", new string('v', 100_000)));
        var parts = (await _services.CallAsync("Maintenance/Snapshot", new SnapshotRequest())).All<SnapshotResponse>();
        byte[] file = [.. parts.SkipLast(1).SelectMany(part => part.Blob)];
        Assert.Equal(SHA256.HashData(file), parts[^1].Blob.ToByteArray());
        Assert.Equal((0UL, 2L), (parts[^1].RemainingBytes, parts[0].Header.Revision));
        Assert.Equal(parts[0].RemainingBytes + (ulong)parts[0].Blob.Length, (ulong)file.Length);
        Assert.Equal(ReadConsistency.Linearizable, _services.Group.Reads[^1]);
    }

    /// <summary>After the loss of a majority, a backup of what is left matters most.</summary>
    [Fact]
    public async Task A_store_without_a_leader_sends_what_it_has()
    {
        await _services.CallAsync("KV/Put", Put("k", "v"));
        _services.Group.Leader = ReplicaId.None;
        _services.Group.IsStuck = true;
        var parts = (await _services.CallAsync("Maintenance/Snapshot", new SnapshotRequest())).All<SnapshotResponse>();
        Assert.Equal(2, parts[0].Header.Revision);
    }

    [Theory]
    [InlineData("Maintenance/Downgrade")]
    public async Task What_is_not_there_yet_says_so(string method)
    {
        var answer = await _services.CallAsync(method, [], CancellationToken.None);
        Assert.Equal(GrpcStatusCode.Unimplemented, answer.Code);
        Assert.Contains("not supported yet", answer.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// No method of etcd's services hangs. Requests that wait for a leader time out, all others are answered
    /// immediately, and missing features return an error. Only calls that wait for an election last until their end.
    /// </summary>
    [Fact]
    public async Task Every_method_of_every_service_of_etcd_answers()
    {
        var services = RpcReflection.Descriptor.Services
            .Concat(V3LockReflection.Descriptor.Services)
            .Concat(V3ElectionReflection.Descriptor.Services);
        var served = new List<string>();
        foreach (var method in services.SelectMany(service => service.Methods))
        {
            var path = $"{method.Service.FullName}/{method.Name}";
            // A watch stream ends only when its client disconnects, and so does the wait for an election.
            using var ended = new CancellationTokenSource();
            var call = _services.CallAsync(path, [], ended.Token);
            if (method.Name is "Watch" or "Campaign" or "Observe")
            {
                await ended.CancelAsync();
            }

            var answer = await call;
            if (answer.Code == GrpcStatusCode.Unimplemented)
            {
                Assert.Contains(" is not supported yet", answer.Message, StringComparison.Ordinal);
            }
            else
            {
                served.Add($"{method.Service.Name}/{method.Name}");
            }
        }

        string[] expected =
        [
            "KV/Range", "KV/Put", "KV/DeleteRange", "KV/Txn", "KV/Compact", "Cluster/MemberList", "Cluster/MemberAdd",
            "Cluster/MemberRemove", "Cluster/MemberUpdate", "Cluster/MemberPromote", "Maintenance/Alarm",
            "Maintenance/Status", "Maintenance/Defragment", "Maintenance/Hash", "Maintenance/HashKV",
            "Maintenance/MoveLeader", "Maintenance/Snapshot", "Auth/Authenticate", "Auth/AuthDisable",
            "Auth/AuthEnable", "Auth/AuthStatus", "Auth/UserAdd", "Auth/UserGet", "Auth/UserList", "Auth/UserDelete",
            "Auth/UserChangePassword", "Auth/UserGrantRole", "Auth/UserRevokeRole", "Auth/RoleAdd", "Auth/RoleGet",
            "Auth/RoleList", "Auth/RoleDelete", "Auth/RoleGrantPermission", "Auth/RoleRevokePermission",
            "Lease/LeaseGrant",
            "Lease/LeaseRevoke", "Lease/LeaseKeepAlive", "Lease/LeaseTimeToLive", "Lease/LeaseLeases",
            "Lock/Lock", "Lock/Unlock", "Election/Campaign", "Election/Proclaim", "Election/Leader", "Election/Observe",
            "Election/Resign", "Watch/Watch",
        ];
        Assert.Equal(expected.Order(StringComparer.Ordinal), served.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("RequestBytesMax", 0)]
    [InlineData("TxnOperationsMax", 0)]
    [InlineData("QuotaBytes", 0)]
    [InlineData("LeaseTtlMin", 0)]
    [InlineData("RequestTimeout", 0)]
    public void A_setting_out_of_its_bounds_is_named(string setting, int value)
    {
        var error = Assert.Throws<ArgumentException>(() => new ServicesUnderTest(options => setting switch
        {
            "RequestBytesMax" => options with { RequestBytesMax = value },
            "TxnOperationsMax" => options with { TxnOperationsMax = value },
            "QuotaBytes" => options with { QuotaBytes = value },
            "LeaseTtlMin" => options with { LeaseTtlMin = value },
            _ => options with { RequestTimeout = TimeSpan.FromSeconds(value) },
        }));
        Assert.StartsWith($"{setting} is ", error.Message, StringComparison.Ordinal);
    }
}
