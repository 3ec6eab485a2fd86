using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Runtime.Locks;

/// <summary>The requests by which one client changes and reads the keys of queues, through one store.</summary>
internal interface IQueueRequests
{
    /// <summary>Canceled when the client has left.</summary>
    CancellationToken Cancellation { get; }

    /// <summary>
    /// Executes a transaction that has the same effect if it is applied several times. Repeats it after the loss of a
    /// leader. The client cannot cancel it, because then it would be unknown whether its key exists.
    /// </summary>
    Task<TxnResponse> ExecuteAsync(TxnRequest txn);

    /// <summary>Executes a transaction in the same way. Returns false if it may not have been applied.</summary>
    Task<bool> TryExecuteAsync(TxnRequest txn);

    /// <summary>Reads keys.</summary>
    ValueTask<RangeResponse> ReadAsync(RangeRequest range, ReadConsistency consistency);
}
