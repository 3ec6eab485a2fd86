namespace Sampan.Queue.Machine;

/// <summary>The outcome of a command or a read for one partition. Results contain these numbers.</summary>
internal enum QueueOutcome
{
    /// <summary>The batch was stored, the partition was trimmed, or the read succeeded.</summary>
    Done = 0,

    /// <summary>The batch was stored earlier. This is a success, and the result has the earlier offset.</summary>
    Duplicate = 1,

    /// <summary>The batch is not the producer's next one. An unknown producer must begin with number 0.</summary>
    OutOfOrderSequence = 2,

    /// <summary>The partition has a batch with a later epoch of this producer.</summary>
    OldEpoch = 3,

    /// <summary>The topic was deleted.</summary>
    TopicDropped = 4,

    /// <summary>The offset is above the end of the partition, or the offset of a read is below its start.</summary>
    OffsetOutOfRange = 5,

    /// <summary>The batch or the partition's ID is not valid.</summary>
    Invalid = 6,

    /// <summary>The replica was removed from this store, or the store is stopping. Only for reads.</summary>
    Closed = 7,

    /// <summary>An upload needs further parts. The result has its ID and its length instead of the offsets.</summary>
    Incomplete = 8,

    /// <summary>The upload has ended or expired, or the region has too many. The caller can begin another.</summary>
    NoUpload = 9,
}
