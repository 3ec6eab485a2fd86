namespace Sampan.Regions.Machine.State;

/// <summary>The later kinds of commands that a region has executed. The values are stored.</summary>
[Flags]
internal enum RegionTraits : byte
{
    /// <summary>None of them.</summary>
    None = 0,

    /// <summary>See <see cref="RegionState.HasPresenceSteps"/>.</summary>
    PresenceSteps = 1,

    /// <summary>See <see cref="RegionState.SharesKeys"/>.</summary>
    SharedKeys = 2,

    /// <summary>See <see cref="RegionState.SharesNumbers"/>.</summary>
    SharedNumbers = 4,

    /// <summary>See <see cref="RegionState.HasRanges"/>.</summary>
    Ranges = 8,

    /// <summary>See <see cref="RegionState.HasMessages"/>.</summary>
    Messages = 16,
}
