using System.Globalization;
using Google.Protobuf;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;
using static Sampan.Protocol.Etcd.Compare.Types;
using static Sampan.Protocol.Etcd.RangeRequest.Types;

namespace Sampan.Etcd.Runtime.Locks;

/// <summary>
/// The queue behind locks and elections, with the keys that clients of etcd use: <c>NAME/LEASE</c> in hexadecimal
/// digits, in the order of their create revisions. The first one has the lock. Any thread.
/// <para>Several calls can use the key of one lease, for example if a client repeats a canceled call:</para>
/// <list type="number">
/// <item>Only the call that created the key deletes it when its client leaves, and only while nothing has changed the
/// key.</item>
/// <item>Every other call returns only after the key was changed. If nothing has changed it yet, the call does that. So
/// the key that a client got is not deleted.</item>
/// </list>
/// </summary>
internal sealed class OwnerQueue
{
    // Each attempt takes as long as a request may.
    private const int LeaveAttemptsMax = 10;

    private readonly KeyWaits _waits;

    /// <summary>Creates queues on the store whose changes this object observes.</summary>
    public OwnerQueue(KeyWaits waits) => _waits = waits;

    /// <summary>Returns the prefix of the keys in a queue.</summary>
    public static ByteString PrefixOf(ByteString name) => ByteString.CopyFrom([.. name.Span, (byte)'/']);

    /// <summary>Returns the first place of a queue; no key if it is empty.</summary>
    public static ValueTask<RangeResponse> FirstAsync(
        ByteString prefix, ReadConsistency consistency, IQueueRequests requests) =>
        requests.ReadAsync(First(prefix), consistency);

    /// <summary>
    /// Adds a key to a queue and returns when it is the first one; null if another request deleted it before. If the
    /// call is canceled earlier, the key is deleted. If <paramref name="value"/> is null, a new key is empty, and an
    /// existing key keeps its value.
    /// </summary>
    public async Task<QueuePlace?> EnterAsync(
        ByteString name, long lease, ByteString? value, IQueueRequests requests)
    {
        var key = KeyOf(name, lease);
        var put = new PutRequest { Key = key, Value = value ?? ByteString.Empty, Lease = lease };
        var place = await JoinAsync(PrefixOf(name), put, requests).ConfigureAwait(false);
        var isDecided = false;
        try
        {
            var isOwned = place.IsFirst || await WaitAsync(place, requests).ConfigureAwait(false);
            requests.Cancellation.ThrowIfCancellationRequested();
            if (isOwned && !place.IsNew)
            {
                put.IgnoreValue = value is null;
                isOwned = await TakeOverAsync(place, put, requests).ConfigureAwait(false);
            }

            isDecided = true;
            return isOwned ? place : null;
        }
        finally
        {
            if (!isDecided && place.IsNew)
            {
                await LeaveAsync(place, requests).ConfigureAwait(false);
            }
        }
    }

    private static async Task<QueuePlace> JoinAsync(ByteString prefix, PutRequest put, IQueueRequests requests)
    {
        var first = new RequestOp { RequestRange = First(prefix) };
        var response = await requests.ExecuteAsync(new TxnRequest
        {
            Compare = { new Compare { Key = put.Key, Target = CompareTarget.Create } },
            Success = { first, new RequestOp { RequestPut = put } },
            Failure = { first, new RequestOp { RequestRange = new RangeRequest { Key = put.Key } } },
        }).ConfigureAwait(false);
        var created = response.Succeeded
            ? response.Header.Revision
            : response.Responses[1].ResponseRange.Kvs[0].CreateRevision;
        var before = response.Responses[0].ResponseRange.Kvs;
        Invariant.Holds(before.Count == 0 || before[0].CreateRevision <= created);
        return new QueuePlace
        {
            Prefix = prefix,
            Key = put.Key,
            CreateRevision = created,
            IsNew = response.Succeeded,
            IsFirst = before.Count == 0 || before[0].CreateRevision == created,
            Header = response.Header,
        };
    }

    // Writes the key if it has another value or was never changed. Returns false if the key of the place is gone.
    private static async Task<bool> TakeOverAsync(QueuePlace place, PutRequest put, IQueueRequests requests)
    {
        var isSame = new Compare
        {
            Key = place.Key,
            Target = CompareTarget.Create,
            CreateRevision = place.CreateRevision,
        };
        var txn = new TxnRequest
        {
            Compare =
            {
                isSame,
                new Compare
                {
                    Key = place.Key,
                    Target = CompareTarget.Mod,
                    Result = CompareResult.Greater,
                    ModRevision = place.CreateRevision,
                },
            },
            Failure =
            {
                new RequestOp
                {
                    RequestTxn = new TxnRequest
                    {
                        Compare = { isSame }, Success = { new RequestOp { RequestPut = put } },
                    },
                },
            },
        };
        if (!put.IgnoreValue)
        {
            txn.Compare.Add(new Compare { Key = place.Key, Target = CompareTarget.Value, Value = put.Value });
        }

        var response = await requests.ExecuteAsync(txn).ConfigureAwait(false);
        place.Header = response.Header;
        return response.Succeeded || response.Responses[0].ResponseTxn.Succeeded;
    }

    // Returns false if the key of the place is gone.
    private async ValueTask<bool> WaitAsync(QueuePlace place, IQueueRequests requests)
    {
        while (true)
        {
            using var own = _waits.BeginKey(place.Key.Memory);
            var (exists, before) = await FindAsync(place, requests).ConfigureAwait(false);
            if (!exists)
            {
                return false;
            }

            if (before is null)
            {
                // This store can lag behind: the lease may have ended in the meantime.
                var current = await requests.ReadAsync(
                    new RangeRequest { Key = place.Key }, ReadConsistency.Linearizable).ConfigureAwait(false);
                place.Header = current.Header;
                return current.Kvs.Count == 1 && current.Kvs[0].CreateRevision == place.CreateRevision;
            }

            using var predecessor = _waits.BeginKey(before.Key.Memory);
            if (before.Equals((await FindAsync(place, requests).ConfigureAwait(false)).Before))
            {
                await Task.WhenAny(own.Changed, predecessor.Changed).WaitAsync(requests.Cancellation)
                    .ConfigureAwait(false);
            }
        }
    }

    // Reads the state of this store, which has applied the command that created the place. If no earlier place exists
    // there, none will ever exist again.
    private static async ValueTask<(bool Exists, KeyValue? Before)> FindAsync(
        QueuePlace place, IQueueRequests requests)
    {
        var last = new RangeRequest
        {
            Key = place.Prefix,
            RangeEnd = EndOf(place.Prefix),
            MaxCreateRevision = place.CreateRevision,
            SortTarget = SortTarget.Create,
            SortOrder = SortOrder.Descend,
            Limit = 2,
            KeysOnly = true,
        };
        var found = (await requests.ReadAsync(last, ReadConsistency.Local).ConfigureAwait(false)).Kvs;
        var exists = found.Count > 0 && found[0].CreateRevision == place.CreateRevision;
        return (exists, found.Count > 1 ? found[1] : null);
    }

    private static async Task LeaveAsync(QueuePlace place, IQueueRequests requests)
    {
        var isUnchanged = new Compare
        {
            Key = place.Key,
            Target = CompareTarget.Mod,
            ModRevision = place.CreateRevision,
        };
        var txn = new TxnRequest
        {
            Compare = { isUnchanged },
            Success = { new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = place.Key } } },
        };

        // If there is no leader for long, the end of the lease deletes the key.
        for (var attempt = 0; attempt < LeaveAttemptsMax; attempt++)
        {
            if (await requests.TryExecuteAsync(txn).ConfigureAwait(false))
            {
                return;
            }
        }
    }

    private static RangeRequest First(ByteString prefix) => new()
    {
        Key = prefix,
        RangeEnd = EndOf(prefix),
        SortTarget = SortTarget.Create,
        SortOrder = SortOrder.Ascend,
        Limit = 1,
    };

    // The prefix ends with a slash, and 0 is the next character.
    private static ByteString EndOf(ByteString prefix) => ByteString.CopyFrom([.. prefix.Span[..^1], (byte)'0']);

    private static ByteString KeyOf(ByteString name, long lease) =>
        ByteString.CopyFrom([.. PrefixOf(name).Span, .. System.Text.Encoding.ASCII.GetBytes(Hexadecimal(lease))]);

    // As Go formats it, which clients use too.
    private static string Hexadecimal(long lease) => lease < 0
        ? $"-{unchecked((ulong)-lease).ToString("x", CultureInfo.InvariantCulture)}"
        : lease.ToString("x", CultureInfo.InvariantCulture);
}
