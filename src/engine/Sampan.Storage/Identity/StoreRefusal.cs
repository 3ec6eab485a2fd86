namespace Sampan.Storage.Identity;

/// <summary>The reason why a data directory is not opened.</summary>
internal enum StoreRefusal
{
    /// <summary>Its identity cannot be read.</summary>
    Damaged = 0,

    /// <summary>Another process uses it.</summary>
    Locked = 1,

    /// <summary>It belongs to another cluster.</summary>
    AnotherCluster = 2,

    /// <summary>It belongs to another store of the cluster.</summary>
    AnotherStore = 3,

    /// <summary>A later version of this program wrote it.</summary>
    NewerFormat = 4,

    /// <summary>It contains data of a store, but no identity.</summary>
    NotEmpty = 5,

    /// <summary>It was opened for reading, but contains no store.</summary>
    NoStore = 6,

    /// <summary>A version before the first release wrote it.</summary>
    OlderFormat = 7,

    /// <summary>Its log needs larger segments than those in the options.</summary>
    SegmentsTooSmall = 8,
}
