namespace Sampan.Members;

/// <summary>How a group leaves a store.</summary>
internal enum DrainStep
{
    /// <summary>The store is no member.</summary>
    None = 0,

    /// <summary>Another store gets a member with the same role.</summary>
    Replace = 1,

    /// <summary>The member leaves without a successor.</summary>
    Remove = 2,

    /// <summary>The member stays, because the group would have too few voters.</summary>
    Refuse = 3,
}
