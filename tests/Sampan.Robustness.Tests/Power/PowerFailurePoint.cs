namespace Sampan.Robustness.Tests.Power;

/// <summary>The operation during which the power fails.</summary>
internal enum PowerFailurePoint
{
    /// <summary>A start: the first one with empty disks, or a later one with recovery.</summary>
    Start,

    /// <summary>Writes of clients.</summary>
    Writes,

    /// <summary>A new segment of the log.</summary>
    Segment,

    /// <summary>A snapshot is written, or an old one deleted.</summary>
    Snapshot,

    /// <summary>The oldest segment of the log is removed.</summary>
    Compaction,

    /// <summary>RocksDB writes or deletes a table of the regions.</summary>
    Flush,

    /// <summary>A queue region replaces its file <c>state</c>.</summary>
    Checkpoint,

    /// <summary>A partition of the queue begins a new file.</summary>
    MessageFile,

    /// <summary>A member that was stopped gets the files of the queue that it lacks.</summary>
    Transfer,
}
