using Sampan.Etcd.Machine.Backup;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Messages;
using Sampan.Etcd.Machine.Users;

namespace Sampan.Etcd.Machine;

/// <summary>The first byte of a query. The named protobuf message follows, or nothing.</summary>
internal enum EtcdQueryKind : byte
{
    /// <summary>A <c>RangeRequest</c>.</summary>
    Range = 1,

    /// <summary>A <c>TxnRequest</c> that only reads.</summary>
    Txn = 2,

    /// <summary>A <c>HashKVRequest</c>; answered by a <see cref="DeferredAnswer"/>.</summary>
    HashKv = 3,

    /// <summary>
    /// Answered by a <c>MemberListResponse</c> with the members that have published their names and URLs.
    /// </summary>
    MemberList = 4,

    /// <summary>Answered by a <c>StatusResponse</c> with sizes, applied index and term.</summary>
    Status = 5,

    /// <summary>
    /// Runs a step of the current compaction, which does not change any answer. The result is one byte: 1 if the
    /// compaction is not finished.
    /// </summary>
    CompactionStep = 6,

    /// <summary>
    /// A <c>LeaseTimeToLiveRequest</c>. The response lacks the remaining time, because only the leader knows it.
    /// </summary>
    LeaseTimeToLive = 7,

    /// <summary>Answered by a <c>LeaseLeasesResponse</c>.</summary>
    LeaseLeases = 8,

    /// <summary>Answered by a frozen <c>MvccView</c> with all keys and their history.</summary>
    History = 9,

    /// <summary>A <see cref="Caller"/>, then a query that this user sent.</summary>
    ByCaller = 10,

    /// <summary>Answered by an <see cref="EtcdBackup"/> of the whole state.</summary>
    Backup = 11,

    /// <summary>
    /// Leases that clients keep alive, with 8 bytes each. Only for the leader: its clock decides when a lease ends, so
    /// they get their full time to live without an entry of the log. Answered by a <see cref="LeaseRenewal"/>.
    /// </summary>
    LeaseKeepAlive = 12,

    /// <summary>
    /// A lease, with 8 bytes. Only for the leader. Answered by its remaining time in ticks, or -1 if it does not exist.
    /// </summary>
    LeaseRemaining = 13,
}
