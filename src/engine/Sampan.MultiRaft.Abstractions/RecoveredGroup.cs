using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>The state of one group that was recovered from a store's log.</summary>
public sealed record RecoveredGroup
{
    /// <summary>The group.</summary>
    public required GroupId Group { get; init; }

    /// <summary>The replica on this store; none if there is only a tombstone.</summary>
    public required ReplicaId Replica { get; init; }

    /// <summary>The highest replica ID that was permanently removed from this store.</summary>
    public required ReplicaId Tombstone { get; init; }

    /// <summary>Term, vote and commit index.</summary>
    public required HardState HardState { get; init; }

    /// <summary>
    /// The entry before the first one in the log: the last compacted entry, or the last entry of a received snapshot.
    /// </summary>
    public required LogId Base { get; init; }

    /// <summary>The position at which each term starts in the log.</summary>
    public required IReadOnlyList<LogId> TermRuns { get; init; }

    /// <summary>The last index; the index of <see cref="Base"/> if the log is empty.</summary>
    public required ulong LastIndex { get; init; }

    /// <summary>The time stamp of the last entry; 0 if there is none.</summary>
    public required long TimeTicks { get; init; }

    /// <summary>The initial configuration, if the group was bootstrapped on this store.</summary>
    public required Configuration? Bootstrap { get; init; }

    /// <summary>
    /// Whether the replica is activated: enough of the other initial voters had recorded this store (I-26).
    /// </summary>
    public bool IsAdmitted { get; init; }

    /// <summary>The configuration entries in the log above <see cref="Base"/>, in ascending order.</summary>
    public required IReadOnlyList<ConfigurationEntry> Configurations { get; init; }

    /// <summary>The snapshots that are recorded in the log, in ascending order.</summary>
    public required IReadOnlyList<SnapshotMeta> Snapshots { get; init; }

    /// <summary>Whether the log has the marker of a received snapshot after that of a newer one.</summary>
    public bool AreMarkersReversed { get; init; }
}
