namespace Sampan.Regions.Protocol;

/// <summary>What a query asks for.</summary>
internal enum RegionQueryKind : byte
{
    /// <summary>The value of a key.</summary>
    Get = 1,

    /// <summary>The keys and values of a range, a page at a time.</summary>
    Scan = 2,

    /// <summary>The range, the version and the open move of the region.</summary>
    Describe = 3,

    /// <summary>The chunk that the next move to another region should have.</summary>
    FindChunk = 4,

    /// <summary>The command that carries the chunk of the open move to its target region.</summary>
    ReadChunk = 5,

    /// <summary>The keys and values of a range in descending order, a page at a time.</summary>
    ScanBack = 6,

    /// <summary>The command that copies a chunk to another region, after a majority was lost.</summary>
    CopyChunk = 7,

    /// <summary>The values of the keys of several callers.</summary>
    GetEach = 8,

    /// <summary>The keys of a range without their values, a page at a time.</summary>
    ScanKeys = 9,

    /// <summary>The number of keys in a range, a part at a time.</summary>
    Count = 10,

    /// <summary>A page of the view that a backup has frozen.</summary>
    ScanBackup = 11,

    /// <summary>A page of the rows of unfinished writes.</summary>
    ReadRows = 12,

    /// <summary>Another query, which has met an intent before.</summary>
    Repeat = 13,

    /// <summary>A page of the view that a snapshot has frozen.</summary>
    ScanView = 14,
}
