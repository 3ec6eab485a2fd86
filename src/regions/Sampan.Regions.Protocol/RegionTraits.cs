namespace Sampan.Regions.Protocol;

/// <summary>The later kinds of commands that a region has executed. The values are stored.</summary>
[Flags]
internal enum RegionTraits : byte
{
    /// <summary>None of them.</summary>
    None = 0,

    /// <summary>See <c>RegionState.HasPresenceSteps</c>.</summary>
    PresenceSteps = 1,

    /// <summary>See <c>RegionState.SharesKeys</c>.</summary>
    SharedKeys = 2,

    /// <summary>See <c>RegionState.SharesNumbers</c>.</summary>
    SharedNumbers = 4,

    /// <summary>See <c>RegionState.HasRanges</c>.</summary>
    Ranges = 8,

    /// <summary>See <c>RegionState.HasMessages</c>.</summary>
    Messages = 16,
}
