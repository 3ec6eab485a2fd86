namespace Sampan.Health;

/// <summary>What a store asks another store. The values are part of the wire format.</summary>
internal enum Question : byte
{
    /// <summary>Both stores report the state of their disks.</summary>
    Disk = 1,

    /// <summary>The receiver reports its replicas and its problems.</summary>
    Report = 2,

    /// <summary>The sender begins or cancels the removal of a member.</summary>
    Removal = 3,

    /// <summary>The receiver lists the names of its features.</summary>
    Features = 4,

    /// <summary>The receiver repeats what a third store last answered to <see cref="Features"/>.</summary>
    FeaturesOfAnother = 5,

    /// <summary>The receiver sends a part of a file of messages, for the sender's repair.</summary>
    FilePart = 10,

    /// <summary>The receiver must not delete its files of a queue region. An answer with bytes is a failure.</summary>
    KeepFiles = 11,

    /// <summary>The receiver keeps its files of messages for a backup, and may let writes to the queue wait.</summary>
    Backup = 15,

    /// <summary>The receiver limits the messages of writes for a second, or ends that.</summary>
    Backlog = 16,

    /// <summary>The receiver reports the time of its system clock.</summary>
    Clock = 20,

    /// <summary>The receiver describes its replica of one group.</summary>
    Replica = 31,

    /// <summary>The receiver deletes its replica of an application's dynamic group.</summary>
    Deletion = 32,

    /// <summary>The receiver sends the digest of an application's state at a check entry.</summary>
    Digest = 33,

    /// <summary>The receiver lists its groups that have a member on one store.</summary>
    Groups = 34,

    /// <summary>
    /// The receiver readmits one store to one of its groups. An answer with more than a byte is a failure.
    /// </summary>
    Readmission = 35,

    /// <summary>The receiver tells whether its replica of one group can serve.</summary>
    Serving = 36,

    /// <summary>The receiver tells how many groups it has, and which stores it knows.</summary>
    Summary = 37,

    /// <summary>The receiver tells what it has of one group, and holds a claim to create it.</summary>
    Claim = 38,

    /// <summary>
    /// The receiver creates its replica of a claimed group. An answer with more than a byte is a failure.
    /// </summary>
    Founding = 39,

    /// <summary>The receiver sends an index, and the hash of the keys that a region had there.</summary>
    RegionHash = 40,

    /// <summary>The receiver freezes all regions for a moment, which gives a learner a recovery point.</summary>
    Freeze = 41,

    /// <summary>The receiver sends the term and the index of the last entry of a region.</summary>
    LastEntry = 42,

    /// <summary>The receiver applies the whole log of a lost region. It answers 1 when that is done.</summary>
    WholeLog = 43,

    /// <summary>The receiver's last hash of a region differs from the majority's, so its keys are damaged.</summary>
    Outvoted = 44,

    /// <summary>The receiver executes commands or a query for a store without a replica of the group.</summary>
    Request = 45,

    /// <summary>The receiver records that it is drained, so that it is chosen last for new groups.</summary>
    Drain = 46,

    /// <summary>The receiver moves one of its groups off a store. It answers as for a readmission.</summary>
    Move = 47,

    /// <summary>The receiver lists the regions of which it has a replica.</summary>
    Regions = 48,

    /// <summary>The receiver tells which replicas of a removed store a rescue has given up.</summary>
    GivenUp = 49,

    /// <summary>The receiver sends its figures, for the console of the sender.</summary>
    Page = 50,

    /// <summary>The receiver answers the poll of a watch, if it leads the group.</summary>
    Poll = 51,

    /// <summary>The receiver tells how much CPU time it has used, and how long its disk reads have taken.</summary>
    Usage = 52,
}
