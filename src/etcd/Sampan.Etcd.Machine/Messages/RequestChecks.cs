using Google.Protobuf.Collections;
using Sampan.Etcd.Machine.Keys;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Machine.Messages;

/// <summary>
/// Checks that do not need the data of the store. The services run them before they propose a request. The state
/// machine repeats them, because the log may contain commands of other versions.
/// </summary>
internal static class RequestChecks
{
    // The data of a key besides its name and value, as etcd estimates it for its quota.
    private const int KeyCostBytes = 256;

    // This is the square of 128, the default limit of operations.
    private const long TotalMaxMin = 16 * 1024;

    /// <summary>Checks the bytes of a put, if possible without a copy.</summary>
    public static EtcdError CheckPut(ReadOnlySpan<byte> message) =>
        PutFields.TryRead(message, out var fields) ? Check(fields)
        : RequestParsers.TryParse(RequestParsers.Put, message, out var put) ? Check(put)
        : EtcdError.Malformed;

    /// <summary>Checks the bytes of a range request and returns whether it is serializable.</summary>
    public static EtcdError CheckRange(ReadOnlySpan<byte> message, out bool isSerializable)
    {
        if (RangeFields.TryRead(message, out var fields))
        {
            isSerializable = fields.Serializable;
            return fields.Key.IsEmpty ? EtcdError.EmptyKey : EtcdError.None;
        }

        var isParsed = RequestParsers.TryParse(RequestParsers.Range, message, out var range);
        isSerializable = range.Serializable;
        return isParsed ? Check(range) : EtcdError.Malformed;
    }

    /// <summary>Checks a range request.</summary>
    public static EtcdError Check(RangeRequest range) =>
        range.Key.IsEmpty ? EtcdError.EmptyKey
        : !Enum.IsDefined(range.SortOrder) || !Enum.IsDefined(range.SortTarget) ? EtcdError.InvalidSort
        : EtcdError.None;

    /// <summary>Checks a put.</summary>
    public static EtcdError Check(PutRequest put) => Check(PutFields.Of(put));

    /// <summary>Checks a delete.</summary>
    public static EtcdError Check(DeleteRangeRequest delete) =>
        delete.Key.IsEmpty ? EtcdError.EmptyKey : EtcdError.None;

    /// <summary>Parses a transaction and checks it like <see cref="Check(TxnRequest, int)"/>.</summary>
    public static EtcdError CheckTxn(ReadOnlySpan<byte> message, int operationsMax, out TxnRequest txn) =>
        RequestParsers.TryParse(RequestParsers.Txn, message, out txn) ? Check(txn, operationsMax) : EtcdError.Malformed;

    /// <summary>Returns how many nested messages a valid transaction can have: two for each operation.</summary>
    public static long ElementsMaxOf(int operationsMax) => 2 * TotalMaxOf(operationsMax);

    /// <summary>
    /// Checks a transaction from a client: its keys, whether it changes a key twice, and the number of operations. As
    /// in etcd, that number is the largest of the numbers of compares and of operations in each branch, plus the number
    /// of a nested transaction. Nesting multiplies the work, so the total of all compares and operations has a limit
    /// too: the square of the limit, and at least 16,384. A transaction without nested ones never reaches it.
    /// </summary>
    public static EtcdError Check(TxnRequest txn, int operationsMax)
    {
        var totalMax = TotalMaxOf(operationsMax);
        var error = CheckOperations(txn, operationsMax, ref totalMax);
        return error == EtcdError.None ? CheckChanges(txn) : error;
    }

    /// <summary>
    /// Checks a transaction, but not the number of its operations, because members can have different limits.
    /// </summary>
    public static EtcdError Check(TxnRequest txn)
    {
        var totalMax = long.MaxValue;
        var error = CheckOperations(txn, int.MaxValue, ref totalMax);
        return error == EtcdError.None ? CheckChanges(txn) : error;
    }

    /// <summary>Whether a transaction only reads in all its branches.</summary>
    public static bool IsReadOnly(TxnRequest txn) => IsReadOnly(txn.Success) && IsReadOnly(txn.Failure);

    /// <summary>
    /// Whether the transaction is serializable, so that this store can answer it without a quorum. A transaction that
    /// only compares is not: its caller needs the current state. An empty one is.
    /// </summary>
    public static bool IsSerializable(TxnRequest txn) =>
        (txn.Success.Count + txn.Failure.Count > 0 || txn.Compare.Count == 0) && AreSerializable(txn);

    /// <summary>
    /// Returns how many bytes a put may add to the data, for the quota. As in etcd, a key has a fixed cost.
    /// </summary>
    public static long CostOfPut(int keyAndValueBytes) => KeyCostBytes + keyAndValueBytes;

    /// <summary>
    /// Returns how many bytes a transaction may add to the data: the puts of its larger branch. 0 if it has no puts.
    /// </summary>
    public static long CostOf(TxnRequest txn) => Math.Max(CostOf(txn.Success), CostOf(txn.Failure));

    private static long CostOf(RepeatedField<RequestOp> operations) => operations.Sum(operation =>
        operation.RequestCase switch
        {
            RequestOp.RequestOneofCase.RequestPut =>
                CostOfPut(operation.RequestPut.Key.Length + operation.RequestPut.Value.Length),
            RequestOp.RequestOneofCase.RequestTxn => CostOf(operation.RequestTxn),
            _ => 0,
        });

    private static bool IsReadOnly(RepeatedField<RequestOp> operations) => operations.All(operation =>
        operation.RequestCase == RequestOp.RequestOneofCase.RequestRange
        || (operation.RequestCase == RequestOp.RequestOneofCase.RequestTxn && IsReadOnly(operation.RequestTxn)));

    internal static EtcdError Check(PutFields put) =>
        put.Key.IsEmpty ? EtcdError.EmptyKey
        : put.IgnoreValue && !put.Value.IsEmpty ? EtcdError.ValueProvided
        : put.IgnoreLease && put.Lease != 0 ? EtcdError.LeaseProvided
        : EtcdError.None;

    private static long TotalMaxOf(int operationsMax) => Math.Max(TotalMaxMin, (long)operationsMax * operationsMax);

    private static bool AreSerializable(TxnRequest txn) => AreSerializable(txn.Success) && AreSerializable(txn.Failure);

    private static bool AreSerializable(RepeatedField<RequestOp> operations) => operations.All(operation =>
        operation.RequestCase switch
        {
            RequestOp.RequestOneofCase.RequestRange => operation.RequestRange.Serializable,
            RequestOp.RequestOneofCase.RequestTxn => AreSerializable(operation.RequestTxn),
            _ => false,
        });

    private static EtcdError CheckChanges(TxnRequest txn) =>
        new TxnChanges().TryAdd(txn.Success) && new TxnChanges().TryAdd(txn.Failure)
            ? EtcdError.None
            : EtcdError.DuplicateKey;

    private static EtcdError CheckOperations(TxnRequest txn, int operationsMax, ref long totalMax)
    {
        var longest = Math.Max(txn.Compare.Count, Math.Max(txn.Success.Count, txn.Failure.Count));
        totalMax -= (long)txn.Compare.Count + txn.Success.Count + txn.Failure.Count;
        if (longest > operationsMax || totalMax < 0)
        {
            return EtcdError.TooManyOperations;
        }

        if (txn.Compare.Any(compare => compare.Key.IsEmpty))
        {
            return EtcdError.EmptyKey;
        }

        foreach (var operation in txn.Success.Concat(txn.Failure))
        {
            var error = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => Check(operation.RequestRange),
                RequestOp.RequestOneofCase.RequestPut => Check(operation.RequestPut),
                RequestOp.RequestOneofCase.RequestDeleteRange => Check(operation.RequestDeleteRange),
                RequestOp.RequestOneofCase.RequestTxn =>
                    CheckOperations(operation.RequestTxn, operationsMax - longest, ref totalMax),
                // etcd returns this error for an operation without a request.
                _ => EtcdError.KeyNotFound,
            };
            if (error != EtcdError.None)
            {
                return error;
            }
        }

        return EtcdError.None;
    }
}
