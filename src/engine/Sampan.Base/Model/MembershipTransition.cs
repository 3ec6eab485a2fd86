namespace Sampan.Model;

/// <summary>How a membership change uses the joint state.</summary>
public enum MembershipTransition : byte
{
    /// <summary>Uses the joint state if voters change, and ends it automatically.</summary>
    Auto = 0,

    /// <summary>Always uses the joint state, and ends it automatically.</summary>
    JointImplicit = 1,

    /// <summary>Always uses the joint state. Only an empty change ends it.</summary>
    JointExplicit = 2,
}
