namespace Sampan.Storage.Log;

/// <summary>The kind of a block that starts with a header. The values are part of the disk format.</summary>
internal enum HeaderKind : byte
{
    /// <summary>The first block of a segment. Its batch number is that of the first batch in the segment.</summary>
    Segment = 1,

    /// <summary>
    /// The state block, which is the first batch of a segment. It contains the state of all groups and of the store.
    /// </summary>
    State = 2,

    /// <summary>A batch of hard states, entries and records.</summary>
    Batch = 3,

    /// <summary>A sync marker: the batch with this number, and all before it, are synced.</summary>
    Synced = 4,
}
