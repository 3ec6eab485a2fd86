namespace Sampan.Health;

/// <summary>What the disk of a store still allows. A higher value is worse. Stores exchange the values.</summary>
internal enum DiskState : byte
{
    /// <summary>The disk accepts all writes.</summary>
    Healthy = 0,

    /// <summary>The log works, but others should lead: the disk is nearly full, slow, or has damage.</summary>
    Impaired = 1,

    /// <summary>A snapshot does not fit, so the store refuses all proposals. Its log still advances.</summary>
    Full = 2,

    /// <summary>The log does not advance, because the disk hangs or has no space for it.</summary>
    Stopped = 3,
}
