namespace Sampan.Simulation.Transactions;

/// <summary>What a run counts, to show that it has reached each part of the writes across regions.</summary>
internal enum TransactionEvent
{
    /// <summary>A home committed a write.</summary>
    Committed,

    /// <summary>A member began to apply the intents of a committed write before its caller did.</summary>
    CompletedByMember,

    /// <summary>A member aborted a write.</summary>
    AbortedByMember,

    /// <summary>A decision arrived after the abort, and before the deadline.</summary>
    RefusedByAbort,

    /// <summary>A decision arrived after the deadline.</summary>
    RefusedByDeadline,

    /// <summary>A decision arrived after the deadline of a deleted abort, at a region with an earlier time.</summary>
    RefusedByFence,

    /// <summary>A step met the intent or the reservation of another write.</summary>
    Conflict,

    /// <summary>A read met additions that shared a key, and reserved it.</summary>
    ReadReserved,

    /// <summary>An intent moved to another region.</summary>
    IntentMoved,

    /// <summary>A range intent moved to another region, as a whole or in part.</summary>
    RangeMoved,

    /// <summary>A check found that its range had changed.</summary>
    RangeChanged,

    /// <summary>A transaction that scanned a range was acknowledged.</summary>
    RangeProtected,

    /// <summary>A snapshot was read to its end.</summary>
    SnapshotRead,

    /// <summary>A commit or an abort moved to another region.</summary>
    RecordMoved,

    /// <summary>A caller crashed at a step.</summary>
    CallerCrashed,

    /// <summary>A caller or a member was paused before a step.</summary>
    Paused,

    /// <summary>A transfer was acknowledged.</summary>
    Transferred,

    /// <summary>A transfer lacked the money.</summary>
    ConditionFailed,

    /// <summary>A call failed, and was reported as not applied.</summary>
    NotApplied,

    /// <summary>A call failed with an unknown outcome.</summary>
    Unknown,

    /// <summary>A caller found that a lease had expired.</summary>
    LeaseExpired,

    /// <summary>A backup with at least one transfer was checked.</summary>
    BackupChecked,
}
