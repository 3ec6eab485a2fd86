namespace Sampan.Storage.Recovery;

/// <summary>The result of a recovery for one group.</summary>
internal enum RecoveryOutcome
{
    /// <summary>The replica on this store continues the group, alone or with other survivors.</summary>
    Recovered = 0,

    /// <summary>The replica on this store is already the only member. Nothing is changed.</summary>
    Alone = 1,

    /// <summary>
    /// The group was not selected. Nothing is changed, and other stores no longer communicate with its replica.
    /// </summary>
    LeftOut = 2,

    /// <summary>The group cannot be recovered. <see cref="RecoveryOfGroup.Refusal"/> contains the reason.</summary>
    Refused = 3,

    /// <summary>The group continues from another survivor. The replica on this store stays as it is.</summary>
    Follows = 4,

    /// <summary>The group continues from another survivor, which the replica on this store cannot follow.</summary>
    Deleted = 5,

    /// <summary>An earlier run of the same recovery has dealt with the group. Nothing is changed.</summary>
    Done = 6,
}
