namespace Sampan.Balancing;

/// <summary>What the registry says about an instance, from the best to the worst.</summary>
internal enum Tier
{
    /// <summary>The registry selects it, also for the zone of the request.</summary>
    Selected,

    /// <summary>The registry would select it, but it is in another zone.</summary>
    OtherZone,

    /// <summary>It is unready, or its record has expired.</summary>
    Reserve,
}
