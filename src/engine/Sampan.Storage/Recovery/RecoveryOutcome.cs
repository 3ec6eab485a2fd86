namespace Sampan.Storage.Recovery;

/// <summary>The result of a recovery for one group.</summary>
internal enum RecoveryOutcome
{
    /// <summary>The replica on this store becomes the only member.</summary>
    Recovered = 0,

    /// <summary>The replica on this store is already the only member. Nothing is changed.</summary>
    Alone = 1,

    /// <summary>
    /// The group was not selected. Nothing is changed, and other stores no longer communicate with its replica.
    /// </summary>
    LeftOut = 2,

    /// <summary>The group cannot be recovered. <see cref="RecoveryOfGroup.Refusal"/> contains the reason.</summary>
    Refused = 3,
}
