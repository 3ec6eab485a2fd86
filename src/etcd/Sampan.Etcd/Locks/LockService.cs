using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Messages;
using Sampan.Grpc;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Lock;

namespace Sampan.Etcd.Locks;

/// <summary>
/// The Lock service. The create revision of the returned key is a fencing token: it is higher than those of all earlier
/// owners.
/// </summary>
internal sealed class LockService
{
    private readonly EtcdRequests _requests;
    private readonly QueueCalls _queues;

    /// <summary>Creates the service.</summary>
    public LockService(EtcdRequests requests, QueueCalls queues)
    {
        _requests = requests;
        _queues = queues;
    }

    /// <summary>Binds the methods.</summary>
    public GrpcServiceDefinition Build(ServiceDescriptor descriptor) => new GrpcServiceBuilder(
            descriptor, ClientErrors.CallersOf(_requests))
        .WithoutCodes("Lock", LockRequest.Parser, LockAsync)
        .WithoutCodes("Unlock", UnlockRequest.Parser, UnlockAsync)
        .Build();

    private async ValueTask<LockResponse> LockAsync(LockRequest request, GrpcCall call)
    {
        var (place, _) = await _queues.EnterAsync(request.Name, request.Lease, value: null, call)
            .ConfigureAwait(false);
        return new LockResponse { Header = place.Header, Key = place.Key };
    }

    private async ValueTask<UnlockResponse> UnlockAsync(UnlockRequest request, GrpcCall call)
    {
        var deletion = new DeleteRangeRequest { Key = request.Key };
        var error = RequestChecks.Check(deletion);
        if (error != EtcdError.None)
        {
            throw EtcdErrors.Of(error);
        }

        var response = await _requests.ProposeAsync(EtcdCommandKind.DeleteRange, deletion.ToByteArray(), call)
            .ConfigureAwait(false);
        return new UnlockResponse { Header = EtcdRequests.Parse(DeleteRangeResponse.Parser, response).Header };
    }
}
