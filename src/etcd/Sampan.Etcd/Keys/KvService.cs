using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Keys;
using Sampan.Etcd.Machine.Messages;
using Sampan.Etcd.Maintenance;
using Sampan.Etcd.Users;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Keys;

/// <summary>
/// The KV service. It validates each request, then proposes or reads it. The bytes of messages pass through unchanged.
/// </summary>
internal sealed class KvService
{
    private readonly EtcdRequests _requests;
    private readonly EtcdQuota _quota;
    private readonly WriteGate _writes;

    /// <summary>Creates the service.</summary>
    public KvService(EtcdRequests requests, EtcdQuota quota, WriteGate writes)
    {
        _requests = requests;
        _quota = quota;
        _writes = writes;
    }

    /// <summary>Binds the methods.</summary>
    public GrpcServiceDefinition Build(ServiceDescriptor descriptor) => new GrpcServiceBuilder(
            descriptor, _requests.RequireCallerAsync)
        .RawUnary("Range", RangeAsync)
        .RawUnary("Put", PutAsync)
        .RawUnary("DeleteRange", DeleteRangeAsync)
        .RawUnary("Txn", TxnAsync)
        .LimitElements(
            "Txn",
            RequestChecks.ElementsMaxOf(_requests.Options.TxnOperationsMax),
            () => EtcdErrors.Of(EtcdError.TooManyOperations))
        .RefuseEarly(_writes.Refuses, EtcdErrors.TooManyRequests, "Put", "DeleteRange", "Txn")
        .RawUnary("Compact", CompactAsync)
        .Build();

    private ValueTask<ReadOnlyMemory<byte>> RangeAsync(ReadOnlyMemory<byte> bytes, GrpcCall call)
    {
        bytes = EtcdRanges.WithExplicitEnd(bytes);
        Require(RequestChecks.CheckRange(bytes.Span, out var isSerializable));
        return _requests.ReadAsync(EtcdQueryKind.Range, bytes, ConsistencyOf(isSerializable), call);
    }

    private ValueTask<ReadOnlyMemory<byte>> PutAsync(ReadOnlyMemory<byte> bytes, GrpcCall call)
    {
        Require(RequestChecks.CheckPut(bytes.Span));
        return ProposeAsync(EtcdCommandKind.Put, bytes, RequestChecks.CostOfPut(bytes.Length), call);
    }

    private ValueTask<ReadOnlyMemory<byte>> DeleteRangeAsync(ReadOnlyMemory<byte> bytes, GrpcCall call)
    {
        var request = EtcdRequests.Parse(RequestParsers.DeleteRange, bytes);
        Require(RequestChecks.Check(request));
        if (!request.RangeEnd.IsEmpty)
        {
            var keys = AuditLog.DescribeRange(request.Key.Span, request.RangeEnd.Span);
            _requests.Callers.Audit(call, "delete-etcd-keys", keys, isFrequent: true);
        }

        return ProposeAsync(EtcdCommandKind.DeleteRange, bytes, costBytes: 0, call);
    }

    private ValueTask<ReadOnlyMemory<byte>> TxnAsync(ReadOnlyMemory<byte> bytes, GrpcCall call)
    {
        var txn = EtcdRequests.Parse(RequestParsers.Txn, bytes);
        Require(RequestChecks.Check(txn, _requests.Options.TxnOperationsMax));
        if (RequestChecks.IsReadOnly(txn))
        {
            return _requests.ReadAsync(
                EtcdQueryKind.Txn, bytes, ConsistencyOf(RequestChecks.IsSerializable(txn)), call);
        }

        return _requests.Options.FindTxnGuard(txn) is { } guard
            ? ProposeGuardedAsync(txn, guard, call)
            : ProposeAsync(EtcdCommandKind.BoundedTxn, bytes, RequestChecks.CostOf(txn), call);
    }

    private async ValueTask<ReadOnlyMemory<byte>> ProposeGuardedAsync(
        TxnRequest txn, Func<CancellationToken, Task> guard, GrpcCall call)
    {
        await guard(call.Cancellation).ConfigureAwait(false);
        return await ProposeAsync(EtcdCommandKind.BoundedTxn, txn.ToByteArray(), RequestChecks.CostOf(txn), call)
            .ConfigureAwait(false);
    }

    private async ValueTask<ReadOnlyMemory<byte>> CompactAsync(ReadOnlyMemory<byte> bytes, GrpcCall call)
    {
        var request = EtcdRequests.Parse(RequestParsers.Compaction, bytes);
        _requests.CheckSize(bytes);
        var response = await _requests.ProposeAsync(EtcdCommandKind.Compaction, bytes, call).ConfigureAwait(false);
        if (request.Physical)
        {
            await _requests.FinishCompactionAsync(call.Cancellation).ConfigureAwait(false);
        }

        return response;
    }

    private async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        EtcdCommandKind kind, ReadOnlyMemory<byte> bytes, long costBytes, GrpcCall call)
    {
        _requests.CheckSize(bytes);
        var caller = new WriteCaller(call.Connection, call.TimeLimit);
        using var ticket = await _writes.EnterAsync(caller, bytes.Length, call.Cancellation)
            .ConfigureAwait(false) ?? throw EtcdErrors.TooManyRequests;
        if (costBytes > 0)
        {
            await _quota.CheckAsync(costBytes, call.Cancellation).ConfigureAwait(false);
        }

        return await _requests.ProposeAsync(kind, bytes, call, ticket).ConfigureAwait(false);
    }

    private static ReadConsistency ConsistencyOf(bool isSerializable) =>
        isSerializable ? ReadConsistency.Local : ReadConsistency.Linearizable;

    private static void Require(EtcdError error)
    {
        if (error != EtcdError.None)
        {
            throw EtcdErrors.Of(error);
        }
    }
}
