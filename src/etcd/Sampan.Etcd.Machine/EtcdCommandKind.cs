using Sampan.Etcd.Machine.Keys;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Maintenance;
using Sampan.Etcd.Machine.Users;

namespace Sampan.Etcd.Machine;

/// <summary>
/// The first byte of a command. The named protobuf message follows. Stored logs contain these numbers, so they never
/// change.
/// </summary>
internal enum EtcdCommandKind : byte
{
    /// <summary>A <c>PutRequest</c>.</summary>
    Put = 1,

    /// <summary>A <c>DeleteRangeRequest</c>.</summary>
    DeleteRange = 2,

    /// <summary>
    /// A <c>TxnRequest</c> without a limit of the keys that it reads. Only older versions proposed it.
    /// </summary>
    Txn = 3,

    /// <summary>A <c>CompactionRequest</c>.</summary>
    Compaction = 4,

    /// <summary>A <c>Member</c>: the name and URLs that a store publishes.</summary>
    PublishMember = 5,

    /// <summary>
    /// The maximum number of keys that compares and ranges may read, as 8 bytes, little-endian, then a
    /// <c>TxnRequest</c>. The command contains the limit, so that all members decide alike, whatever their settings and
    /// versions.
    /// </summary>
    BoundedTxn = 6,

    /// <summary>
    /// A <c>LeaseGrantRequest</c> with a positive time to live. The state machine chooses the ID if it is 0.
    /// </summary>
    LeaseGrant = 7,

    /// <summary>A <c>LeaseRevokeRequest</c>.</summary>
    LeaseRevoke = 8,

    /// <summary>The leases that clients keep alive; see <see cref="LeaseCodec"/>.</summary>
    LeaseRenewal = 9,

    /// <summary>The leases that the leader saw expire; see <see cref="LeaseCodec"/>.</summary>
    LeaseExpiry = 10,

    /// <summary>A change of users, roles or permissions: an <see cref="AuthChangeKind"/>, then its message.</summary>
    AuthChange = 11,

    /// <summary>
    /// A <see cref="Caller"/>, then a command that this user sent. While authentication is enabled, commands of clients
    /// have this form.
    /// </summary>
    ByCaller = 12,

    /// <summary>
    /// The key that signs tokens, for a state that has none although authentication is enabled: a snapshot file does
    /// not contain it.
    /// </summary>
    TokenKey = 13,

    /// <summary>A <see cref="Maintenance.HashReport"/>. It changes nothing.</summary>
    HashReport = 14,

    /// <summary>
    /// An <c>AlarmRequest</c> that activates or deactivates an alarm. Services refuse requests while it is active, and
    /// the state machine applies them.
    /// </summary>
    Alarm = 15,
}
