namespace Sampan.Testing.Files;

/// <summary>Damage to a sector that the disk does not report.</summary>
internal enum SectorDamage
{
    /// <summary>One bit is flipped.</summary>
    FlippedBit = 0,

    /// <summary>The sector contains zeros.</summary>
    Zeroed = 1,

    /// <summary>
    /// The sector has the contents from before the last sync that changed it, because that write never reached the
    /// disk.
    /// </summary>
    Stale = 2,
}
