using Sampan.Model;

namespace Sampan.Raft;

/// <summary>Initial state of a replica: recovered from disk, or from a bootstrap marker.</summary>
internal sealed record ReplicaState
{
    /// <summary>Term, vote and commit as last stored; all zero for a new replica.</summary>
    public HardState HardState { get; init; }

    /// <summary>The entry before the first one of the log: the last one compacted or covered by a snapshot.</summary>
    public LogId Base { get; init; }

    /// <summary>The term runs of the log: term and first index of each, ascending; empty for an empty log.</summary>
    public IReadOnlyList<LogId> TermRuns { get; init; } = [];

    /// <summary>Last index of the log; that of <see cref="Base"/> if the log is empty.</summary>
    public ulong LastIndex { get; init; }

    /// <summary>
    /// The configurations that the log holds, ascending, beginning with the one in force at its base.
    /// </summary>
    public required IReadOnlyList<ConfigurationEntry> Configurations { get; init; }

    /// <summary>The newest snapshot that can be sent; null if there is none.</summary>
    public SnapshotMeta? Snapshot { get; init; }

    /// <summary>What the state machine has applied durably.</summary>
    public ulong AppliedIndex { get; init; }

    /// <summary>Time stamp of the log's last entry, or of the snapshot at its base.</summary>
    public long TimeTicks { get; init; }

    /// <summary>
    /// Set if no usable snapshot exists and the log starts after the applied index. Until the replica receives a
    /// snapshot at or above this index, it votes and acknowledges, but does not campaign or apply entries. 0: no
    /// snapshot is needed.
    /// </summary>
    public ulong NeedSnapshotIndex { get; init; }

    /// <summary>A new replica of a group that was bootstrapped with <paramref name="initial"/>.</summary>
    public static ReplicaState Bootstrap(Configuration initial) =>
        new() { Configurations = [new ConfigurationEntry(0, initial)] };

    /// <summary>A new replica without a configuration. It waits until a leader sends one.</summary>
    public static ReplicaState Blank { get; } =
        new() { Configurations = [new ConfigurationEntry(0, Configuration.Empty)] };
}
