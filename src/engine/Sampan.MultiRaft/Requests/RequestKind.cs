namespace Sampan.MultiRaft.Requests;

/// <summary>Kind of request to a group.</summary>
internal enum RequestKind : byte
{
    /// <summary>Replicate a command.</summary>
    Propose = 0,

    /// <summary>Read linearizably.</summary>
    Read = 1,

    /// <summary>Read the local state.</summary>
    ReadLocal = 2,

    /// <summary>Change the membership.</summary>
    ChangeMembership = 3,

    /// <summary>Transfer leadership.</summary>
    Transfer = 4,

    /// <summary>Take a snapshot.</summary>
    Snapshot = 5,

    /// <summary>Create a group on this store.</summary>
    Create = 6,

    /// <summary>Delete this store's replica.</summary>
    Remove = 7,

    /// <summary>Wait for a change of the group's status.</summary>
    Watch = 8,

    /// <summary>Read linearizably from the leader.</summary>
    ReadFromLeader = 9,

    /// <summary>Replicate a command in a group without a replica on this store.</summary>
    ProposeThroughStore = 10,

    /// <summary>Delete this store's replica, although it is a member.</summary>
    Abandon = 11,

    /// <summary>Make this store's replica the only member of its group.</summary>
    ContinueAlone = 12,

    /// <summary>Commits all entries of a replica whose group has lost its majority for good.</summary>
    ApplyWholeLog = 13,
}
