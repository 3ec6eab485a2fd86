namespace Sampan.Server.Members;

/// <summary>How a member starts.</summary>
internal enum StartPath
{
    /// <summary>The settings describe the cluster. The member founds it, unless it has already done so.</summary>
    AsGiven = 0,

    /// <summary>The member was added to a cluster, and asks the other members for its ID.</summary>
    Join = 1,

    /// <summary>The data directory describes the member and its cluster.</summary>
    Resume = 2,

    /// <summary>The member is refused: the directory was created for other founders, and has recorded none.</summary>
    OtherFounders = 3,

    /// <summary>The member is refused as a copy, because it has another name and an unannounced address.</summary>
    RenamedCopy = 4,

    /// <summary>The member is refused as a copy, because it has an unannounced address and lists no peer.</summary>
    LoneCopy = 5,
}
