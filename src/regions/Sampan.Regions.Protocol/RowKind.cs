namespace Sampan.Regions.Protocol;

/// <summary>What a <see cref="TransactionRow"/> says about its key. The values are stored.</summary>
internal enum RowKind : byte
{
    /// <summary>An intent: the key gets a value if the write commits.</summary>
    Put = 1,

    /// <summary>An intent: the key is deleted if the write commits.</summary>
    Delete = 2,

    /// <summary>An intent: the write depends on the key, or on the bounds of its number. Writes can share it.</summary>
    Check = 3,

    /// <summary>A request waits for the key, or for a range, so younger writes get no intent for it.</summary>
    Reservation = 4,

    /// <summary>A record: the write with this home has committed.</summary>
    Committed = 5,

    /// <summary>A record: the write with this home will never commit.</summary>
    Aborted = 6,

    /// <summary>An intent: an <see cref="Addition"/>. Several writes can have this intent for one key.</summary>
    Add = 7,

    /// <summary>An intent: the write depends on a range that begins with the key. Writes can share it.</summary>
    Range = 8,
}
