using Google.Protobuf;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Messages;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Maintenance;
using Sampan.Etcd.Runtime.Locks;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Locks;

/// <summary>The requests of one call to the services for locks and elections, with the rights of its user.</summary>
internal sealed class CallRequests : IQueueRequests
{
    private readonly EtcdRequests _requests;
    private readonly EtcdQuota _quota;
    private readonly GrpcCall _call;

    // The user that entered the queue also leaves it, even if its token is not valid anymore.
    private Caller? _caller;

    /// <summary>Creates the requests of a call.</summary>
    public CallRequests(EtcdRequests requests, EtcdQuota quota, GrpcCall call, CancellationToken ended)
    {
        _requests = requests;
        _quota = quota;
        _call = call;
        Cancellation = ended;
    }

    /// <inheritdoc/>
    public CancellationToken Cancellation { get; }

    /// <inheritdoc/>
    public async Task<TxnResponse> ExecuteAsync(TxnRequest txn)
    {
        if (RequestChecks.CostOf(txn) is > 0 and var cost)
        {
            _requests.CheckSize(txn.ToByteArray());
            await _quota.CheckAsync(cost, _call.Cancellation).ConfigureAwait(false);
        }

        _caller = _requests.Callers.Of(_call);
        return await _requests.ExecuteAsync(txn, _caller).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<bool> TryExecuteAsync(TxnRequest txn)
    {
        try
        {
            await _requests.ExecuteAsync(txn, _caller).ConfigureAwait(false);
            return true;
        }
        catch (GrpcException)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public async ValueTask<RangeResponse> ReadAsync(RangeRequest range, ReadConsistency consistency)
    {
        var bytes = await _requests.ReadAsync(EtcdQueryKind.Range, range.ToByteArray(), consistency, _call)
            .ConfigureAwait(false);

        // The call can wait for hours after this read.
        _call.Response.Count(0);
        return EtcdRequests.Parse(RangeResponse.Parser, bytes);
    }
}
