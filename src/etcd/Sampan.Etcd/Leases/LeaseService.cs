using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Messages;
using Sampan.Etcd.Maintenance;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Leases;

/// <summary>The Lease service.</summary>
internal sealed class LeaseService
{
    // The requests of a stream that are answered together.
    private const int LeasesTogetherMax = 1_024;

    // As in etcd, the quota counts this for each lease.
    private const int LeaseBytes = 64;

    private readonly EtcdRequests _requests;
    private readonly EtcdQuota _quota;
    private readonly RenewalBatches _renewals;
    private readonly LeaseRequests _leases;
    private readonly LeaderLoss _leader;

    /// <summary>Creates the service.</summary>
    public LeaseService(
        EtcdRequests requests, EtcdQuota quota, RenewalBatches renewals, LeaseRequests leases, LeaderLoss leader)
    {
        _requests = requests;
        _quota = quota;
        _renewals = renewals;
        _leases = leases;
        _leader = leader;
    }

    /// <summary>Binds the methods.</summary>
    public GrpcServiceDefinition Build(ServiceDescriptor descriptor) => new GrpcServiceBuilder(
            descriptor, _requests.RequireCallerAsync)
        .RawUnary("LeaseGrant", GrantAsync)
        .RawUnary("LeaseRevoke", RevokeAsync)
        .Parsed("LeaseTimeToLive", LeaseTimeToLiveRequest.Parser, TimeToLiveAsync)
        .RawUnary("LeaseLeases", ListAsync)
        .For(GrpcServiceBuilder.Anyone)
        .Streaming<LeaseKeepAliveRequest, LeaseKeepAliveResponse>("LeaseKeepAlive", KeepAliveAsync)
        .Build();

    private async ValueTask<ReadOnlyMemory<byte>> GrantAsync(ReadOnlyMemory<byte> bytes, GrpcCall call)
    {
        var request = EtcdRequests.Parse(RequestParsers.LeaseGrant, bytes);
        if (request.TTL > LeaseRecord.TtlMax)
        {
            throw EtcdErrors.Of(EtcdError.TtlTooLarge);
        }

        request.TTL = Math.Max(request.TTL, _requests.Options.LeaseTtlMin);
        await _quota.CheckAsync(LeaseBytes, call.Cancellation).ConfigureAwait(false);
        return await _requests.ProposeAsync(EtcdCommandKind.LeaseGrant, request.ToByteArray(), call)
            .ConfigureAwait(false);
    }

    private ValueTask<ReadOnlyMemory<byte>> RevokeAsync(ReadOnlyMemory<byte> bytes, GrpcCall call)
    {
        var request = EtcdRequests.Parse(RequestParsers.LeaseRevoke, bytes);
        return _requests.ProposeAsync(EtcdCommandKind.LeaseRevoke, request.ToByteArray(), call);
    }

    private async ValueTask<LeaseTimeToLiveResponse> TimeToLiveAsync(LeaseTimeToLiveRequest request, GrpcCall call)
    {
        var bytes = await _requests.ReadAsync(
            EtcdQueryKind.LeaseTimeToLive, request.ToByteArray(), ReadConsistency.Linearizable, call)
            .ConfigureAwait(false);
        var response = EtcdRequests.Parse(LeaseTimeToLiveResponse.Parser, bytes);
        if (response.TTL < 0)
        {
            return response;
        }

        // The lease can end between the two requests.
        return await _leases.RemainingOfAsync(request.ID, call.Cancellation).ConfigureAwait(false) is { } remaining
            ? WithTimeToLive(response, (long)remaining.TotalSeconds)
            : new LeaseTimeToLiveResponse { Header = response.Header, ID = request.ID, TTL = -1 };
    }

    private ValueTask<ReadOnlyMemory<byte>> ListAsync(ReadOnlyMemory<byte> bytes, GrpcCall call) =>
        _requests.ReadAsync(EtcdQueryKind.LeaseLeases, default, ReadConsistency.Linearizable, call);

    private Task KeepAliveAsync(
        GrpcStreamReader<LeaseKeepAliveRequest> requests,
        GrpcStreamWriter<LeaseKeepAliveResponse> responses,
        GrpcCall call) =>
        _leader.ServeAsync(
            call, requests.Stop, _ => KeepAliveAsync(requests, responses, EtcdRequests.NeedsLeader(call)));

    // A client can renew many leases on one stream. All requests that have arrived are renewed together.
    private async Task KeepAliveAsync(
        GrpcStreamReader<LeaseKeepAliveRequest> requests,
        GrpcStreamWriter<LeaseKeepAliveResponse> responses,
        bool needsLeader)
    {
        var leases = new List<long>();
        var reading = requests.ReadAsync().AsTask();
        try
        {
            while (await reading.ConfigureAwait(false) is { } request)
            {
                _requests.RequireLeader(needsLeader);
                leases.Add(request.ID);
                reading = requests.ReadAsync().AsTask();
                if (!reading.IsCompleted || leases.Count == LeasesTogetherMax)
                {
                    await RenewAsync(leases, responses).ConfigureAwait(false);
                }
            }

            await RenewAsync(leases, responses).ConfigureAwait(false);
        }
        finally
        {
            // If a renewal failed, the client may not send anything until the stream ends.
            requests.Stop();
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Empties the list. If the client has left, this still waits for the command, which has a time limit.
    private async ValueTask RenewAsync(List<long> leases, GrpcStreamWriter<LeaseKeepAliveResponse> responses)
    {
        if (leases.Count == 0)
        {
            return;
        }

        var pending = _renewals.Begin(leases);
        var renewed = await pending.Result.ConfigureAwait(false);
        for (var i = 0; i < leases.Count; i++)
        {
            var header = _requests.BareHeader;
            header.Revision = renewed.Revision;
            header.RaftTerm = renewed.Term;
            responses.Write(new LeaseKeepAliveResponse
            {
                Header = header,
                ID = leases[i],
                TTL = renewed.Ttls.Span[pending.Start + i],
            });
        }

        leases.Clear();
        await responses.FlushAsync().ConfigureAwait(false);
    }

    private static LeaseTimeToLiveResponse WithTimeToLive(LeaseTimeToLiveResponse response, long seconds)
    {
        response.TTL = seconds;
        return response;
    }
}
