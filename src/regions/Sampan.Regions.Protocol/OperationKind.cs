namespace Sampan.Regions.Protocol;

/// <summary>What an operation does. The values are in logs.</summary>
internal enum OperationKind : byte
{
    /// <summary>Sets a value.</summary>
    Put = 1,

    /// <summary>Adds bytes to the end of a value; an absent key has no bytes.</summary>
    Append = 2,

    /// <summary>Adds to a number, which is stored as decimal text; an absent key counts as 0.</summary>
    Add = 3,

    /// <summary>Deletes a key, if it exists.</summary>
    Delete = 4,

    /// <summary>
    /// Deletes the first keys of a range. All ranges of a write lose at most <see cref="RegionLimits.KeysMax"/>
    /// keys. If they lose so many, there can be more.
    /// </summary>
    DeleteRange = 5,

    /// <summary>Changes nothing, but can have a condition and return the value.</summary>
    Check = 6,

    /// <summary>Changes nothing, and fails unless a range has certain keys and revisions.</summary>
    CheckRange = 7,

    /// <summary>Changes nothing, and freezes a view of a range for a snapshot.</summary>
    FreezeRange = 8,

    /// <summary>Stores a message, which the cluster then moves to its topic.</summary>
    Send = 9,
}
