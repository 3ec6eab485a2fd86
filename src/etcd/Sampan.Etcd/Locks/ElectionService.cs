using Google.Protobuf.Reflection;
using Sampan.Etcd.Runtime.Locks;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Election;

namespace Sampan.Etcd.Locks;

/// <summary>
/// The Election service. The leader is the first place of a queue, and its key has the proclaimed value.
/// </summary>
internal sealed class ElectionService
{
    private readonly QueueCalls _queues;
    private readonly Elections _elections;
    private readonly LeaderLoss _leader;

    /// <summary>Creates the service.</summary>
    public ElectionService(QueueCalls queues, Elections elections, LeaderLoss leader)
    {
        _queues = queues;
        _elections = elections;
        _leader = leader;
    }

    /// <summary>Binds the methods.</summary>
    public GrpcServiceDefinition Build(ServiceDescriptor descriptor, EtcdRequests requests) => new GrpcServiceBuilder(
            descriptor, ClientErrors.CallersOf(requests))
        .WithoutCodes("Campaign", CampaignRequest.Parser, CampaignAsync)
        .WithoutCodes("Proclaim", ProclaimRequest.Parser, ProclaimAsync)
        .WithoutCodes("Leader", LeaderRequest.Parser, LeaderAsync)
        .WithoutCodes("Resign", ResignRequest.Parser, ResignAsync)
        .For(call => new(requests.Callers.FindOpener(call)))
        .Streaming<LeaderRequest, LeaderResponse>("Observe", ObserveAsync)
        .Build();

    private async ValueTask<CampaignResponse> CampaignAsync(CampaignRequest request, GrpcCall call)
    {
        var (place, lease) = await _queues.EnterAsync(request.Name, request.Lease, request.Value, call)
            .ConfigureAwait(false);
        return new CampaignResponse
        {
            Header = place.Header,
            Leader = new LeaderKey { Name = request.Name, Key = place.Key, Rev = place.CreateRevision, Lease = lease },
        };
    }

    private async ValueTask<ProclaimResponse> ProclaimAsync(ProclaimRequest request, GrpcCall call)
    {
        var requests = _queues.Begin(call);
        var leader = request.Leader?.Clone() ?? throw EtcdErrors.LeaderMissing;
        leader.Lease = await _queues.LeaseAsync(leader.Lease, call).ConfigureAwait(false);
        var response = await Elections.ProclaimAsync(leader, request.Value, requests).ConfigureAwait(false);
        return response.Succeeded
            ? new ProclaimResponse { Header = response.Header }
            : throw EtcdErrors.NotElected;
    }

    private async ValueTask<ResignResponse> ResignAsync(ResignRequest request, GrpcCall call)
    {
        var requests = _queues.Begin(call);
        var leader = request.Leader ?? throw EtcdErrors.LeaderMissing;
        return new ResignResponse
        {
            Header = (await Elections.ResignAsync(leader, requests).ConfigureAwait(false)).Header,
        };
    }

    private async ValueTask<LeaderResponse> LeaderAsync(LeaderRequest request, GrpcCall call)
    {
        var found = await OwnerQueue.FirstAsync(
            OwnerQueue.PrefixOf(request.Name), ReadConsistency.Linearizable, _queues.Begin(call)).ConfigureAwait(false);
        return found.Kvs.Count > 0
            ? new LeaderResponse { Header = found.Header, Kv = found.Kvs[0] }
            : throw EtcdErrors.NoElected;
    }

    private Task ObserveAsync(
        GrpcStreamReader<LeaderRequest> requests, GrpcStreamWriter<LeaderResponse> responses, GrpcCall call) =>
        _leader.ServeAsync(
            call, requests.Stop, ended => ObserveAsync(requests, responses, _queues.Begin(call, ended)));

    private async Task ObserveAsync(
        GrpcStreamReader<LeaderRequest> requests, GrpcStreamWriter<LeaderResponse> responses, CallRequests own)
    {
        var request = await requests.ReadAsync().ConfigureAwait(false) ?? throw EtcdErrors.Malformed;
        await _elections.ObserveAsync(
            request.Name,
            async (header, leader) =>
                await responses.WriteAsync(new LeaderResponse { Header = header, Kv = leader }).ConfigureAwait(false),
            own).ConfigureAwait(false);
    }
}
