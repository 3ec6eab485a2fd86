namespace Sampan.Regions.Protocol;

/// <summary>What must be true of a key before its operation. The values are in logs.</summary>
internal enum ConditionKind : byte
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>The key is absent.</summary>
    Absent = 1,

    /// <summary>The last write of the key has this revision.</summary>
    Revision = 2,

    /// <summary>The key has this value.</summary>
    Value = 3,

    /// <summary>The key is a number, and not below this one. An absent key counts as 0.</summary>
    AtLeast = 4,

    /// <summary>The key is a number, and not above this one. An absent key counts as 0.</summary>
    AtMost = 5,

    /// <summary>The key exists.</summary>
    Present = 6,

    /// <summary>Both <see cref="Present"/> and <see cref="AtLeast"/>.</summary>
    PresentAtLeast = 7,

    /// <summary>Both <see cref="Present"/> and <see cref="AtMost"/>.</summary>
    PresentAtMost = 8,
}
