namespace Sampan.Regions.Protocol;

/// <summary>
/// What a command does. The values are in logs. A new kind is proposed only when all stores know it.
/// </summary>
internal enum RegionCommandKind : byte
{
    /// <summary>Changes keys.</summary>
    Write = 1,

    /// <summary>Begins the move of a chunk to another region.</summary>
    PrepareMove = 2,

    /// <summary>Adds the chunk to the target region.</summary>
    Ingest = 3,

    /// <summary>Prevents that the target region adds the chunk.</summary>
    AbortMove = 4,

    /// <summary>Tells the source region what the target region decided.</summary>
    FinishMove = 5,

    /// <summary>Gives up keys and the open move, after a majority was lost.</summary>
    Repair = 6,

    /// <summary>Makes all later revisions higher than a number, before an import.</summary>
    RaiseRevision = 7,

    /// <summary>The operations of several callers, each of which succeeds or fails alone.</summary>
    WriteEach = 8,

    /// <summary>A <see cref="Write"/> whose operations can have a time to live.</summary>
    WriteExpiring = 9,

    /// <summary>Advances the time of the region, and deletes expired keys.</summary>
    Expire = 10,

    /// <summary>A step of a backup.</summary>
    Backup = 11,

    /// <summary>The <see cref="TransactionStep"/>s of several callers.</summary>
    Steps = 12,

    /// <summary>An <see cref="Ingest"/> that also carries the rows of unfinished writes.</summary>
    IngestRows = 13,

    /// <summary><see cref="Steps"/> whose operations can require that their keys exist.</summary>
    PresenceSteps = 14,

    /// <summary>Sets <c>RegionState.SharesKeys</c>. Only version 0.4 proposes it.</summary>
    ShareKeys = 15,

    /// <summary>Reserves keys for a read, or ends that reservation.</summary>
    ReserveForRead = 16,

    /// <summary>Sets <c>RegionState.SharesNumbers</c>.</summary>
    ShareNumbers = 17,

    /// <summary>One step that freezes, renews or releases the views of a snapshot.</summary>
    ViewStep = 18,

    /// <summary><see cref="PresenceSteps"/> whose operations can check ranges.</summary>
    RangeSteps = 19,

    /// <summary><see cref="RangeSteps"/> whose operations can send messages.</summary>
    MessageSteps = 20,
}
