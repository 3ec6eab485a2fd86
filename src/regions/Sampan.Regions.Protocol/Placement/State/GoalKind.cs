namespace Sampan.Placement.State;

/// <summary>What a region shall become. The numbers are stored.</summary>
internal enum GoalKind
{
    /// <summary>It has other members.</summary>
    Members = 0,

    /// <summary>Another store has its leader.</summary>
    Leader = 1,

    /// <summary>The keys at the end of its range are in another region, which was empty.</summary>
    Split = 2,

    /// <summary>All its keys are in a region next to it.</summary>
    Merge = 3,
}
