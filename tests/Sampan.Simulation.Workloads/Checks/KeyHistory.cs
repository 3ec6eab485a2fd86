using System.Collections.Immutable;
using Google.Protobuf;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;

namespace Sampan.Simulation.Checks;

/// <summary>
/// A simple model of etcd's state machine: the keys after each revision, which a read at that revision must return. It
/// covers the requests of <see cref="Workloads.EtcdRegisterMachine"/>.
/// </summary>
internal sealed class KeyHistory
{
    private readonly List<ImmutableSortedDictionary<string, Protocol.Mvcc.KeyValue>> _revisions =
        [ImmutableSortedDictionary.Create<string, Protocol.Mvcc.KeyValue>(StringComparer.Ordinal)];

    /// <summary>The newest revision.</summary>
    public long Newest => _revisions.Count;

    /// <summary>Applies a transaction, which creates the next revision.</summary>
    public void Write(TxnRequest txn)
    {
        var before = _revisions[^1];
        _revisions.Add(Run(txn, before, before, _revisions.Count + 1));
    }

    /// <summary>The expected answer to a range request, without its header.</summary>
    public RangeResponse Read(RangeRequest request)
    {
        var found = Within(_revisions[(int)request.Revision - 1], request.Key, request.RangeEnd).ToArray();
        var isLimited = request.Limit > 0 && request.Limit < found.Length;
        return new RangeResponse
        {
            Kvs = { isLimited ? found[..(int)request.Limit] : found },
            More = isLimited,
            Count = found.Length,
        };
    }

    /// <summary>The expected events of a revision in a range, in key order, with the previous versions.</summary>
    public IEnumerable<Event> Changes(long revision, ByteString key, ByteString end)
    {
        var before = _revisions[(int)revision - 2];
        var after = _revisions[(int)revision - 1];
        var puts = Within(after, key, end).Where(pair => pair.ModRevision == revision).Select(pair => new Event
        {
            Kv = pair,
            PrevKv = before.GetValueOrDefault(pair.Key.ToStringUtf8()),
        });
        var deletes = Within(before, key, end).Where(pair => !after.ContainsKey(pair.Key.ToStringUtf8()))
            .Select(pair => new Event
            {
                Type = Event.Types.EventType.Delete,
                Kv = new Protocol.Mvcc.KeyValue { Key = pair.Key, ModRevision = revision },
                PrevKv = pair,
            });
        return puts.Concat(deletes).OrderBy(change => change.Kv.Key.ToStringUtf8(), StringComparer.Ordinal);
    }

    // Reads and compares see what was there before the transaction; no key is written twice in one.
    private static ImmutableSortedDictionary<string, Protocol.Mvcc.KeyValue> Run(
        TxnRequest txn,
        ImmutableSortedDictionary<string, Protocol.Mvcc.KeyValue> keys,
        ImmutableSortedDictionary<string, Protocol.Mvcc.KeyValue> before,
        long revision)
    {
        var holds = txn.Compare.All(
            compare => Holds(compare, before.GetValueOrDefault(compare.Key.ToStringUtf8())));
        foreach (var operation in holds ? txn.Success : txn.Failure)
        {
            keys = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestPut => Put(keys, operation.RequestPut, revision),
                RequestOp.RequestOneofCase.RequestDeleteRange => keys.RemoveRange(
                    Within(keys, operation.RequestDeleteRange.Key, operation.RequestDeleteRange.RangeEnd)
                        .Select(pair => pair.Key.ToStringUtf8())),
                RequestOp.RequestOneofCase.RequestTxn => Run(operation.RequestTxn, keys, before, revision),
                _ => keys,
            };
        }

        return keys;
    }

    // A missing key has zero numbers and no value to compare.
    private static bool Holds(Compare compare, Protocol.Mvcc.KeyValue? found)
    {
        int? order = compare.Target switch
        {
            Compare.Types.CompareTarget.Version => (found?.Version ?? 0).CompareTo(compare.Version),
            Compare.Types.CompareTarget.Create => (found?.CreateRevision ?? 0).CompareTo(compare.CreateRevision),
            Compare.Types.CompareTarget.Mod => (found?.ModRevision ?? 0).CompareTo(compare.ModRevision),
            _ => found?.Value.Span.SequenceCompareTo(compare.Value.Span),
        };
        return order is { } sign && compare.Result switch
        {
            Compare.Types.CompareResult.Equal => sign == 0,
            Compare.Types.CompareResult.NotEqual => sign != 0,
            Compare.Types.CompareResult.Greater => sign > 0,
            _ => sign < 0,
        };
    }

    private static ImmutableSortedDictionary<string, Protocol.Mvcc.KeyValue> Put(
        ImmutableSortedDictionary<string, Protocol.Mvcc.KeyValue> keys, PutRequest put, long revision)
    {
        var name = put.Key.ToStringUtf8();
        var former = keys.GetValueOrDefault(name);
        return keys.SetItem(name, new Protocol.Mvcc.KeyValue
        {
            Key = put.Key,
            Value = put.Value,
            CreateRevision = former?.CreateRevision ?? revision,
            ModRevision = revision,
            Version = (former?.Version ?? 0) + 1,
        });
    }

    private static IEnumerable<Protocol.Mvcc.KeyValue> Within(
        ImmutableSortedDictionary<string, Protocol.Mvcc.KeyValue> keys, ByteString key, ByteString end)
    {
        var (first, last) = (key.ToStringUtf8(), end.ToStringUtf8());
        return keys.Where(pair => end.IsEmpty
            ? string.Equals(pair.Key, first, StringComparison.Ordinal)
            : string.CompareOrdinal(pair.Key, first) >= 0 && string.CompareOrdinal(pair.Key, last) < 0)
            .Select(pair => pair.Value);
    }
}
