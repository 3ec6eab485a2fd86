using Sampan.Mvcc;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Machine.Keys;

/// <summary>
/// Computes the maximum number of keys that a transaction may read in any of its branches, without reading them.
/// </summary>
internal static class TxnReach
{
    /// <summary>
    /// Returns the number. An operation on one key counts as one. A read at an old revision counts as unlimited.
    /// </summary>
    public static long Of(TxnRequest txn, IMvccReader reader) => Of(txn, reader, isPastEndless: true);

    /// <summary>
    /// Returns the number, but counts a read at an old revision like one at the current revision. The result depends
    /// only on the current keys, so it is equal on all members. The number of old versions is not, because compactions
    /// progress at different speeds.
    /// </summary>
    public static long Now(TxnRequest txn, IMvccReader reader) => Of(txn, reader, isPastEndless: false);

    private static long Of(TxnRequest txn, IMvccReader reader, bool isPastEndless)
    {
        var reach = 0L;
        foreach (var compare in txn.Compare)
        {
            if (!compare.RangeEnd.IsEmpty)
            {
                reader.Count(EtcdRanges.Of(compare.Key, compare.RangeEnd), revision: 0, out var count);
                reach = Sum(reach, count);
            }
        }

        foreach (var operation in txn.Success.Concat(txn.Failure))
        {
            reach = Sum(reach, operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange =>
                    RangeRequests.Reach(operation.RequestRange, reader, isPastEndless),
                RequestOp.RequestOneofCase.RequestTxn => Of(operation.RequestTxn, reader, isPastEndless),
                _ => 1,
            });
        }

        return reach;
    }

    private static long Sum(long reach, long more) => more > long.MaxValue - reach ? long.MaxValue : reach + more;
}
