namespace Sampan.Regions.Protocol;

/// <summary>
/// The limits of a region. They decide about results, so all replicas must have the same: a release that changes one
/// needs a new kind of command.
/// </summary>
internal static class RegionLimits
{
    /// <summary>The longest key.</summary>
    public const int KeyBytesMax = 4096;

    /// <summary>The longest value.</summary>
    public const int ValueBytesMax = 1 << 20;

    /// <summary>The largest number of operations in a write.</summary>
    public const int OperationsMax = 1024;

    /// <summary>The largest size of all values that a write stores or returns.</summary>
    public const int BytesMax = 4 << 20;

    /// <summary>A page of a scan ends with the key that reaches this size.</summary>
    public const int PageBytes = 1 << 20;

    /// <summary>The largest number of keys that a write deletes by ranges, or in a page of a scan.</summary>
    public const int KeysMax = 1000;

    /// <summary>The largest number of open commands in a session.</summary>
    public const int OpenMax = 1024;

    /// <summary>The largest number of sessions.</summary>
    public const int SessionsMax = 65_536;

    /// <summary>The longest time to live: 36,500 days.</summary>
    public const long LifeMillisecondsMax = 36_500 * TimeSpan.MillisecondsPerDay;

    /// <summary>A query ends its page after this many keys, even if it only counts or skips them.</summary>
    public const int VisitedMax = 50_000;

    /// <summary>The same for the bytes of their values.</summary>
    public const int VisitedBytesMax = 16 << 20;
}
