using Sampan.Model;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Snapshots;

namespace Sampan.MultiRaft.Groups;

/// <summary>What other workers completed for one replica since the last round of its group worker.</summary>
internal readonly record struct Completed
{
    /// <summary>The replica.</summary>
    public required ReplicaHost Host { get; init; }

    /// <summary>Writes up to this number are durable; 0 if unchanged.</summary>
    public required ulong PersistedNumber { get; init; }

    /// <summary>The last applied index; 0 if unchanged.</summary>
    public required ulong AppliedIndex { get; init; }

    /// <summary>Number of entries that left the state machine's queue.</summary>
    public required long AppliedEntriesReturned { get; init; }

    /// <summary>Bytes of these entries.</summary>
    public required long AppliedBytesReturned { get; init; }

    /// <summary>What the log reader read.</summary>
    public required IReadOnlyList<EntriesRead> Reads { get; init; }

    /// <summary>A local snapshot whose files are durable.</summary>
    public required SnapshotMeta? SnapshotWritten { get; init; }

    /// <summary>A local snapshot that is durable and recorded in the log.</summary>
    public required TakenSnapshot? SnapshotTaken { get; init; }

    /// <summary>The snapshots up to this index no longer contain the state; 0 if unchanged.</summary>
    public required ulong DroppedStateIndex { get; init; }

    /// <summary>The new first index of the log; 0 if unchanged.</summary>
    public required ulong CompactedFirstIndex { get; init; }

    /// <summary>Results of snapshot transfers to other replicas.</summary>
    public required IReadOnlyList<SnapshotResult> SnapshotResults { get; init; }

    /// <summary>Completely received snapshots.</summary>
    public required IReadOnlyList<Message> ReceivedSnapshots { get; init; }

    /// <summary>Whether a snapshot is being written or sent.</summary>
    public required bool HasSnapshotProgressed { get; init; }

    /// <summary>What has become of the snapshot that a member waits for.</summary>
    public required WantedSnapshot WantedSnapshot { get; init; }

    /// <summary>The state machine has found that its state at this index is wrong; null if it has not.</summary>
    public required ulong? WrongIndex { get; init; }

    /// <summary>The state machine has paused; null if it has not.</summary>
    public required PausedMachine? Paused { get; init; }

    /// <summary>Whether the state machine can continue after its pause, which may be <see cref="Paused"/>.</summary>
    public required bool HasResumed { get; init; }

    /// <summary>Why the state machine failed, and its exception if it threw one; null if it did not fail.</summary>
    public required (string Reason, Exception? Cause)? Failure { get; init; }

    /// <summary>
    /// A warning about the deletion of the state machine, empty if there is none; null if it was not deleted.
    /// </summary>
    public required string? MachineDeleted { get; init; }
}
