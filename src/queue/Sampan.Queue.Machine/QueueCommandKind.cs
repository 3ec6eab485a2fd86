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

    /// <summary>Leaves a gap in the offsets of all partitions, after a lost majority.</summary>
    Skip = 6,

    /// <summary>Like <see cref="Append"/>, but an unknown producer may begin with any sequence number.</summary>
    Resume = 7,

    /// <summary>Forgets idle producers of a topic early. The first release with a queue cannot apply it.</summary>
    Forget = 8,

    /// <summary>Like <see cref="Skip"/>, up to the time. The first release with a queue cannot apply it.</summary>
    SkipToClock = 9,

    /// <summary>Lets new partitions begin at the time. The first release with a queue cannot apply it.</summary>
    BeginAtClock = 10,

    /// <summary>Begins a batch that arrives in parts. The first release with a queue cannot apply it.</summary>
    BeginUpload = 11,

    /// <summary>Adds a part to such a batch. The last part appends the batch to its partition.</summary>
    AddPart = 12,

    /// <summary>Adds bytes to the new file of a compaction. The first release with a queue cannot apply it.</summary>
    Rewrite = 15,

    /// <summary>Replaces files with that new file. The first release with a queue cannot apply it.</summary>
    Replace = 16,

    /// <summary>Like <see cref="SkipToClock"/>, without storing a gap. Release 0.2 cannot apply it.</summary>
    Jump = 17,

    /// <summary>Like <see cref="BeginAtClock"/>, without storing a gap. Release 0.2 cannot apply it.</summary>
    BeginWithJump = 18,

    /// <summary>Lets new partitions begin at given offsets. Release 0.3 cannot apply it.</summary>
    BeginAt = 19,

    /// <summary>Like <see cref="Jump"/>, but partitions can keep their offsets. Release 0.3 cannot apply it.</summary>
    Continue = 20,
}
