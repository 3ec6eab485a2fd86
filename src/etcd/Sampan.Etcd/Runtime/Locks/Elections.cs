using Google.Protobuf;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Election;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;
using static Sampan.Protocol.Etcd.Compare.Types;

namespace Sampan.Etcd.Runtime.Locks;

/// <summary>
/// What the leaders and observers of elections do. The leader is the first place of an <see cref="OwnerQueue"/>, and
/// its key has the proclaimed value. Any thread.
/// </summary>
internal sealed class Elections
{
    private readonly KeyWaits _waits;

    /// <summary>Creates elections on the store whose changes this object observes.</summary>
    public Elections(KeyWaits waits) => _waits = waits;

    /// <summary>Changes the value of a leader. The response has not succeeded if it does not lead anymore.</summary>
    public static Task<TxnResponse> ProclaimAsync(LeaderKey leader, ByteString value, IQueueRequests requests)
    {
        var put = new PutRequest { Key = leader.Key, Value = value, Lease = leader.Lease };
        return ExecuteAsync(leader, new RequestOp { RequestPut = put }, requests);
    }

    /// <summary>Ends the leadership, if the leader still leads.</summary>
    public static Task<TxnResponse> ResignAsync(LeaderKey leader, IQueueRequests requests)
    {
        var deletion = new DeleteRangeRequest { Key = leader.Key };
        return ExecuteAsync(leader, new RequestOp { RequestDeleteRange = deletion }, requests);
    }

    /// <summary>
    /// Reports the present leader, then each change, until the client leaves. If values change faster than the client
    /// takes them, some are skipped.
    /// </summary>
    public async Task ObserveAsync(
        ByteString name, Func<ResponseHeader, KeyValue, Task> changed, IQueueRequests requests)
    {
        var prefix = OwnerQueue.PrefixOf(name);
        var consistency = ReadConsistency.Linearizable;
        KeyValue? sent = null;
        ByteString? leader = null;
        while (true)
        {
            using var wait = leader is null ? _waits.BeginPrefix(prefix.Memory) : _waits.BeginKey(leader.Memory);
            var found = await OwnerQueue.FirstAsync(prefix, consistency, requests).ConfigureAwait(false);
            var first = found.Kvs.Count > 0 ? found.Kvs[0] : null;
            if (first is not null && !first.Equals(sent))
            {
                await changed(found.Header, first).ConfigureAwait(false);
                sent = first;
            }

            // A change can have happened before the wait for the key of a new leader began.
            if (leader?.Equals(first?.Key) ?? first is null)
            {
                await wait.Changed.WaitAsync(requests.Cancellation).ConfigureAwait(false);
            }

            // This store reports the changes, so its own state is new enough.
            (leader, consistency) = (first?.Key, ReadConsistency.Local);
        }
    }

    // Changes the key only while it belongs to this leader.
    private static Task<TxnResponse> ExecuteAsync(LeaderKey leader, RequestOp operation, IQueueRequests requests)
    {
        var isLeader = new Compare { Key = leader.Key, Target = CompareTarget.Create, CreateRevision = leader.Rev };
        return requests.ExecuteAsync(new TxnRequest { Compare = { isLeader }, Success = { operation } });
    }
}
