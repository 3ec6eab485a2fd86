using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Log;

/// <summary>
/// The kind of a record in a batch. The values are part of the disk format. From 16 on, it is a
/// <see cref="StoreRecordKind"/> plus 16.
/// </summary>
internal enum RecordKind : byte
{
    /// <summary>The term, the vote and the commit index of a group.</summary>
    HardState = 1,

    /// <summary>
    /// An entry, which becomes the last one of the group's log. Existing entries from its index on are truncated.
    /// </summary>
    Entry = 2,

    /// <summary>
    /// A live entry that was copied to the newest segment, so that its old segment can be recycled. It never truncates.
    /// </summary>
    CopiedEntry = 3,

    /// <summary>A received snapshot that replaced the log.</summary>
    Install = 4,

    /// <summary>The state of a group. Only in state blocks.</summary>
    Group = 5,

    /// <summary>The incarnation of a peer.</summary>
    PeerIncarnation = 16 + StoreRecordKind.PeerIncarnation,

    /// <summary>A bootstrapped replica was activated.</summary>
    Activated = 16 + StoreRecordKind.Admitted,

    /// <summary>The election timeout in use.</summary>
    ElectionTimeout = 16 + StoreRecordKind.ElectionTimeout,

    /// <summary>A group was bootstrapped.</summary>
    BootstrapMarker = 16 + StoreRecordKind.BootstrapMark,

    /// <summary>A snapshot is complete. The log does not change.</summary>
    SnapshotMarker = 16 + StoreRecordKind.SnapshotMark,

    /// <summary>The log can delete all entries up to an index.</summary>
    CompactionMarker = 16 + StoreRecordKind.CompactionMark,

    /// <summary>A replica was removed.</summary>
    Tombstone = 16 + StoreRecordKind.Tombstone,

    /// <summary>A replica was created.</summary>
    ReplicaCreated = 16 + StoreRecordKind.ReplicaCreated,

    /// <summary>The store's recovery generation.</summary>
    RecoveryGeneration = 16 + StoreRecordKind.RecoveryGeneration,
}
