using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sampan.Etcd.Machine;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Maintenance;

/// <summary>The Maintenance service: status, hashes, alarms, leadership transfer, backups.</summary>
internal sealed class MaintenanceService
{
    private readonly EtcdRequests _requests;
    private readonly EtcdQuota _quota;
    private readonly ActivatedAlarms _alarms;
    private readonly BackupStream _backups;

    /// <summary>Creates the service.</summary>
    public MaintenanceService(EtcdRequests requests, EtcdQuota quota, ActivatedAlarms alarms, TimeProvider time)
    {
        _requests = requests;
        _quota = quota;
        _alarms = alarms;
        _backups = new BackupStream(requests, time);
    }

    /// <summary>Binds the methods.</summary>
    public GrpcServiceDefinition Build(ServiceDescriptor descriptor) => new GrpcServiceBuilder(
            descriptor, GrpcServiceBuilder.Anyone)
        .Parsed("Alarm", AlarmRequest.Parser, AlarmAsync)
        .For(call => new(_requests.Callers.FindUser(call)))
        .Parsed("Status", StatusRequest.Parser, StatusAsync)
        .For(_requests.RequireRootAsync)
        .Parsed("Hash", HashRequest.Parser, HashAsync)
        .RawUnary("HashKV", HashKvAsync)
        .Parsed("Defragment", DefragmentRequest.Parser, DefragmentAsync)
        .Parsed("MoveLeader", MoveLeaderRequest.Parser, MoveLeaderAsync)
        .Streaming<SnapshotRequest, SnapshotResponse>("Snapshot", _backups.SendAsync)
        .Build();

    private async ValueTask<StatusResponse> StatusAsync(StatusRequest request, GrpcCall call)
    {
        _requests.RequireLeader(call);
        var (own, lack) = await _requests.ReadLocalAsync(EtcdQueryKind.Status, call.Cancellation).ConfigureAwait(false);
        var response = EtcdRequests.Parse(StatusResponse.Parser, own);
        response.Header ??= _requests.BareHeader;
        // etcdctl 3.6 divides by the size; etcd never reports 0.
        response.DbSize = Math.Max(response.DbSize, 1);
        response.DbSizeInUse = Math.Max(response.DbSizeInUse, 1);
        var status = _requests.Status;
        response.Version = EtcdServiceOptions.EtcdVersion;
        response.DbSizeQuota = _requests.Options.QuotaBytes;
        response.Leader = _requests.LeaderId;
        response.RaftTerm = status?.Term ?? 0;
        response.RaftIndex = status?.CommitIndex ?? 0;
        response.IsLearner = status?.Configuration.IsLearner(status.Replica) == true;
        response.Header.RaftTerm = response.RaftTerm;
        if (response.Leader == 0)
        {
            response.Errors.Add("etcdserver: no leader");
        }

        if (lack is not null)
        {
            response.Errors.Add(lack);
        }
        else if (await IsOutOfSpaceAsync(call).ConfigureAwait(false))
        {
            response.Errors.Add($"memberID:{_requests.Options.MemberId} alarm:NOSPACE ");
        }

        foreach (var alarm in _alarms.Active)
        {
            response.Errors.Add($"memberID:{alarm.MemberID} alarm:{alarm.Alarm.ToString().ToUpperInvariant()} ");
        }

        if (_requests.Options.FindProblem() is { } problem)
        {
            response.Errors.Add(problem);
        }

        return response;
    }

    private ValueTask<ReadOnlyMemory<byte>> HashKvAsync(ReadOnlyMemory<byte> bytes, GrpcCall call) =>
        LocalAsync(EtcdQueryKind.HashKv, bytes, call);

    private async ValueTask<HashResponse> HashAsync(HashRequest request, GrpcCall call)
    {
        var bytes = await HashKvAsync(default, call).ConfigureAwait(false);
        var hash = EtcdRequests.Parse(HashKVResponse.Parser, bytes);
        return new HashResponse { Header = hash.Header, Hash = hash.Hash };
    }

    private async ValueTask<AlarmResponse> AlarmAsync(AlarmRequest request, GrpcCall call)
    {
        if (request.Action == AlarmRequest.Types.AlarmAction.Activate)
        {
            _requests.Callers.RequireRoot(call);
        }

        AlarmResponse response;
        var isChange = request.Action != AlarmRequest.Types.AlarmAction.Get
            && _requests.Callers.FindUser(call) is not { IsRoot: false };
        if (isChange)
        {
            var bytes = await _requests.ProposeAsync(EtcdCommandKind.Alarm, request.ToByteArray(), call)
                .ConfigureAwait(false);
            response = EtcdRequests.Parse(AlarmResponse.Parser, bytes);
        }
        else
        {
            response = new AlarmResponse { Header = (await OwnStatusAsync(call).ConfigureAwait(false)).Header };
        }

        if (request.Action == AlarmRequest.Types.AlarmAction.Get)
        {
            response.Alarms.Add(
                _alarms.Active.Where(alarm => request.Alarm == AlarmType.None || request.Alarm == alarm.Alarm));
        }

        // A store activates NOSPACE itself. After a request to deactivate it, the next put without space activates it
        // again, as in etcd. The response has the alarm that was active.
        var isRequested = request.Action switch
        {
            AlarmRequest.Types.AlarmAction.Get => request.Alarm is AlarmType.None or AlarmType.Nospace,
            AlarmRequest.Types.AlarmAction.Deactivate =>
                request.Alarm == AlarmType.Nospace && request.MemberID == _requests.Options.MemberId,
            _ => false,
        };
        var own = new AlarmMember { MemberID = _requests.Options.MemberId, Alarm = AlarmType.Nospace };
        if (isRequested && !response.Alarms.Contains(own) && await IsOutOfSpaceAsync(call).ConfigureAwait(false))
        {
            response.Alarms.Add(own);
        }

        if (isRequested && isChange)
        {
            _quota.EndAlarm();
        }

        return response;
    }

    // Whether the data exceeds the quota or the disk is full.
    private async ValueTask<bool> IsOutOfSpaceAsync(GrpcCall call) =>
        _requests.Status is { IsOutOfSpace: true }
        || await _quota.IsExceededAsync(call.Cancellation).ConfigureAwait(false);

    // The data is never fragmented, but a compaction may still have to remove old versions.
    private async ValueTask<DefragmentResponse> DefragmentAsync(DefragmentRequest request, GrpcCall call)
    {
        _requests.RequireLeader(call);
        await _requests.FinishCompactionAsync(call.Cancellation).ConfigureAwait(false);
        return new DefragmentResponse { Header = (await OwnStatusAsync(call).ConfigureAwait(false)).Header };
    }

    private async ValueTask<MoveLeaderResponse> MoveLeaderAsync(MoveLeaderRequest request, GrpcCall call)
    {
        _requests.RequireLeader(call);
        if (_requests.Status is not { IsLeader: true } status)
        {
            throw EtcdErrors.NotLeader;
        }

        var target = ReplicaOf(request.TargetID, status.Configuration);
        if (!status.Configuration.IsVoter(target))
        {
            throw EtcdErrors.BadTransferee;
        }

        await _requests.TransferAsync(target, call.Cancellation).ConfigureAwait(false);
        return new MoveLeaderResponse { Header = (await OwnStatusAsync(call).ConfigureAwait(false)).Header };
    }

    private static ReplicaId ReplicaOf(ulong id, Configuration configuration)
    {
        foreach (var member in configuration.Members)
        {
            if (member.Store.Value == id)
            {
                return member.Replica;
            }
        }

        return ReplicaId.None;
    }

    private async ValueTask<StatusResponse> OwnStatusAsync(GrpcCall call) => EtcdRequests.Parse(
        StatusResponse.Parser, await LocalAsync(EtcdQueryKind.Status, default, call).ConfigureAwait(false));

    private ValueTask<ReadOnlyMemory<byte>> LocalAsync(EtcdQueryKind kind, ReadOnlyMemory<byte> bytes, GrpcCall call)
    {
        _requests.RequireLeader(call);
        return _requests.ReadAsync(kind, bytes, ReadConsistency.Local, call);
    }
}
