namespace Sampan.Members;

/// <summary>How well a store suits another replica. A higher value is worse. Stores exchange the values.</summary>
internal enum StoreFitness : byte
{
    /// <summary>The store has room.</summary>
    Fit = 0,

    /// <summary>Its disk is nearly full or slow, or it has as many groups as it may have.</summary>
    Impaired = 1,

    /// <summary>An administrator has moved its groups away, or has begun to.</summary>
    Drained = 2,
}
