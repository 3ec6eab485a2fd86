namespace Sampan.Queue.Machine;

/// <summary>The first byte of a command. The other numbers are free for later commands.</summary>
internal enum QueueCommandKind
{
    /// <summary>Not a command.</summary>
    None = 0,

    /// <summary>Appends batches to partitions.</summary>
    Append = 1,

    /// <summary>Deletes the first messages of partitions.</summary>
    Trim = 2,

    /// <summary>Deletes a topic.</summary>
    Drop = 3,

    /// <summary>Replaces the first messages of a partition with batches in other partitions of its topic.</summary>
    Move = 4,

    /// <summary>Appends copies of the messages of a partition in any region, each at most once.</summary>
    Deliver = 5,

    /// <summary>Stores a gap in all partitions. Only old logs contain it.</summary>
    Skip = 6,

    /// <summary>Like <see cref="Append"/>, but an unknown producer may begin with any sequence number.</summary>
    Resume = 7,

    /// <summary>Forgets idle producers of a topic early.</summary>
    Forget = 8,

    /// <summary>Like <see cref="Skip"/>, up to the time. Only old logs contain it.</summary>
    SkipToClock = 9,

    /// <summary>Stores a gap up to the time in new partitions. Only old logs contain it.</summary>
    BeginAtClock = 10,

    /// <summary>Begins a batch that arrives in parts.</summary>
    BeginUpload = 11,

    /// <summary>Adds a part to such a batch. The last part appends the batch to its partition.</summary>
    AddPart = 12,

    /// <summary>Adds bytes to the new file of a compaction.</summary>
    Rewrite = 15,

    /// <summary>Replaces files with that new file.</summary>
    Replace = 16,

    /// <summary>Lets the offsets of all partitions continue at the time, after a loss.</summary>
    Jump = 17,

    /// <summary>Lets new partitions begin at the time.</summary>
    BeginWithJump = 18,

    /// <summary>Lets new partitions begin at given offsets.</summary>
    BeginAt = 19,

    /// <summary>Like <see cref="Jump"/>, but partitions can keep their offsets.</summary>
    Continue = 20,
}
