namespace Sampan.MultiRaft.Applying;

/// <summary>Result of a snapshot.</summary>
internal enum SnapshotEnd : byte
{
    /// <summary>No result.</summary>
    None = 0,

    /// <summary>The snapshot is complete, durable and recorded in the log.</summary>
    Succeeded = 1,

    /// <summary>The snapshot was aborted.</summary>
    Failed = 2,

    /// <summary>
    /// The retry delay after a full disk has ended. The snapshot worker is always told whether a new snapshot starts.
    /// </summary>
    TryAgain = 3,

    /// <summary>A complete snapshot became unreadable and must be replaced.</summary>
    Unreadable = 4,

    /// <summary>A snapshot with the state of a durable state machine is not being sent or installed.</summary>
    Unused = 5,

    /// <summary>It is time to check whether the group of a durable state machine still has writes.</summary>
    CheckWrites = 6,
}
