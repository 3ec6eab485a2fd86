namespace Sampan.Raft.Progress;

/// <summary>How the leader replicates the log to one member.</summary>
internal enum ProgressState : byte
{
    /// <summary>The end of its log is unknown: one append at a time until it answers.</summary>
    Probe = 0,

    /// <summary>Its log is known to match: appends are pipelined.</summary>
    Replicate = 1,

    /// <summary>It needs compacted entries: a snapshot is being sent, and no appends.</summary>
    Snapshot = 2,
}
