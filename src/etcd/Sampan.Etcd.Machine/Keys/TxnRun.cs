using Google.Protobuf;
using Google.Protobuf.Collections;
using Sampan.Base;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Messages;
using Sampan.Mvcc;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Machine.Keys;

/// <summary>
/// One execution of a transaction, including nested ones. It evaluates all compares, then checks all operations of the
/// selected branches, then executes them. So the transaction changes everything or nothing.
/// </summary>
internal sealed class TxnRun
{
    private readonly TxnRequest _txn;
    private readonly LeaseTable _leases;
    private readonly Dictionary<TxnRequest, bool> _branches = new(ReferenceEqualityComparer.Instance);

    // The smallest key from which the operations checked so far delete all keys; null if there is none.
    private ByteString? _deletedFrom;

    /// <summary>
    /// Creates an execution that has not started. It uses the leases only for puts, so a read-only transaction can run
    /// on any thread.
    /// </summary>
    public TxnRun(TxnRequest txn, LeaseTable leases)
    {
        _txn = txn;
        _leases = leases;
    }

    /// <summary>Evaluates all compares and checks all operations that will run. Changes nothing.</summary>
    public EtcdError Prepare(IMvccReader reader)
    {
        Evaluate(_txn, reader);
        // etcd checks all puts before all reads. This order decides which error the client gets.
        var error = CheckPuts(_txn, reader);
        return error == EtcdError.None ? CheckReads(_txn, reader) : error;
    }

    /// <summary>Executes the prepared transaction. The response has no outermost header yet.</summary>
    /// <param name="reader">The state for reads if there are no changes.</param>
    /// <param name="transaction">
    /// Receives the changes, and is also the reader. Null for a read-only transaction.
    /// </param>
    public TxnResponse Execute(IMvccReader reader, MvccTransaction? transaction)
    {
        Invariant.Holds(transaction is null || ReferenceEquals(reader, transaction));
        return Execute(_txn, reader, transaction);
    }

    /// <summary>Executes only the changes of the prepared transaction, for replicas that need no response.</summary>
    public void Change(MvccTransaction transaction) => Change(_txn, transaction);

    private void Evaluate(TxnRequest txn, IMvccReader reader)
    {
        _branches[txn] = txn.Compare.All(compare => Compares.Holds(compare, reader));
        foreach (var operation in BranchOf(txn))
        {
            if (operation.RequestCase == RequestOp.RequestOneofCase.RequestTxn)
            {
                Evaluate(operation.RequestTxn, reader);
            }
        }
    }

    private EtcdError CheckPuts(TxnRequest txn, IMvccReader reader)
    {
        foreach (var operation in BranchOf(txn))
        {
            var error = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestPut => CheckPut(operation.RequestPut, reader),
                RequestOp.RequestOneofCase.RequestDeleteRange => Note(operation.RequestDeleteRange),
                RequestOp.RequestOneofCase.RequestTxn => CheckPuts(operation.RequestTxn, reader),
                _ => EtcdError.None,
            };
            if (error != EtcdError.None)
            {
                return error;
            }
        }

        return EtcdError.None;
    }

    // A put cannot keep the old value of a key that the same transaction deletes before (I-55). etcd does not check
    // this and crashes.
    private EtcdError CheckPut(PutRequest put, IMvccReader reader) =>
        (put.IgnoreValue || put.IgnoreLease) && _deletedFrom is { } from
            && put.Key.Span.SequenceCompareTo(from.Span) >= 0
            ? EtcdError.KeyNotFound
            : StoreChecks.CheckInTxn(PutFields.Of(put), reader, _leases);

    // Only deletes without an upper limit matter here: TxnChanges refuses transactions in which another
    // delete precedes a put of the same key.
    private EtcdError Note(DeleteRangeRequest delete)
    {
        if (EtcdRanges.IsWithoutEnd(delete.RangeEnd)
            && (_deletedFrom is null || delete.Key.Span.SequenceCompareTo(_deletedFrom.Span) < 0))
        {
            _deletedFrom = delete.Key;
        }

        return EtcdError.None;
    }

    private EtcdError CheckReads(TxnRequest txn, IMvccReader reader)
    {
        foreach (var operation in BranchOf(txn))
        {
            var error = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => CheckRead(operation.RequestRange.Revision, reader),
                RequestOp.RequestOneofCase.RequestTxn => CheckReads(operation.RequestTxn, reader),
                _ => EtcdError.None,
            };
            if (error != EtcdError.None)
            {
                return error;
            }
        }

        return EtcdError.None;
    }

    // For etcd's single reads, a negative revision means the current one. For its transactions it is a compacted one;
    // -1 only after the first compaction.
    private static EtcdError CheckRead(long revision, IMvccReader reader) =>
        revision < -1 || (revision == -1 && reader.Check(1) == MvccStatus.Compacted)
            ? EtcdError.Compacted
            : RangeRequests.ErrorOf(reader.Check(revision));

    private TxnResponse Execute(TxnRequest txn, IMvccReader reader, MvccTransaction? transaction)
    {
        var response = new TxnResponse { Succeeded = _branches[txn] };
        foreach (var operation in BranchOf(txn))
        {
            // The response of each operation contains the revision at which it ran, except for nested transactions, as
            // in etcd.
            var part = Execute(operation, reader, transaction);
            ResponseHeaders.Set(part, new ResponseHeader { Revision = part is TxnResponse ? 0 : reader.Revision });
            response.Responses.Add(part switch
            {
                RangeResponse range => new ResponseOp { ResponseRange = range },
                PutResponse put => new ResponseOp { ResponsePut = put },
                DeleteRangeResponse delete => new ResponseOp { ResponseDeleteRange = delete },
                _ => new ResponseOp { ResponseTxn = (TxnResponse)part },
            });
        }

        return response;
    }

    private IMessage Execute(RequestOp operation, IMvccReader reader, MvccTransaction? transaction)
    {
        switch (operation.RequestCase)
        {
            case RequestOp.RequestOneofCase.RequestRange:
                var error = RangeRequests.Execute(operation.RequestRange, reader, out var answer);
                Invariant.Holds(error == EtcdError.None);
                return RangeRequests.ToResponse(answer);
            case RequestOp.RequestOneofCase.RequestPut when transaction is not null:
                var put = operation.RequestPut;
                var previous = KvCommands.Put(PutFields.Of(put), transaction);
                return new PutResponse
                {
                    PrevKv = put.PrevKv && previous is { } version
                        ? RangeRequests.ToKeyValue(version, withValue: true)
                        : null,
                };
            case RequestOp.RequestOneofCase.RequestDeleteRange when transaction is not null:
                return KvCommands.Delete(operation.RequestDeleteRange, transaction);
            default:
                Invariant.Holds(operation.RequestCase == RequestOp.RequestOneofCase.RequestTxn);
                return Execute(operation.RequestTxn, reader, transaction);
        }
    }

    private void Change(TxnRequest txn, MvccTransaction transaction)
    {
        foreach (var operation in BranchOf(txn))
        {
            switch (operation.RequestCase)
            {
                case RequestOp.RequestOneofCase.RequestPut:
                    KvCommands.Put(PutFields.Of(operation.RequestPut), transaction);
                    break;
                case RequestOp.RequestOneofCase.RequestDeleteRange:
                    var delete = operation.RequestDeleteRange;
                    transaction.Delete(EtcdRanges.Of(delete.Key, delete.RangeEnd), deleted: null);
                    break;
                case RequestOp.RequestOneofCase.RequestTxn:
                    Change(operation.RequestTxn, transaction);
                    break;
                default:
                    break;
            }
        }
    }

    private RepeatedField<RequestOp> BranchOf(TxnRequest txn) => _branches[txn] ? txn.Success : txn.Failure;
}
