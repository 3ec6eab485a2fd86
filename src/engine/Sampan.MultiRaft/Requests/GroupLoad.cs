namespace Sampan.MultiRaft.Requests;

/// <summary>
/// The part of a store's open requests that belongs to one group. Guarded by the lock of <see cref="OpenRequests"/>.
/// </summary>
internal sealed class GroupLoad
{
    /// <summary>Number of requests.</summary>
    public int Count { get; set; }

    /// <summary>Bytes of their commands and queries.</summary>
    public long Bytes { get; set; }

    /// <summary>The batch that linearizable reads can join; null if there is none.</summary>
    public ReadBatch? Reads { get; set; }

    /// <summary>The batch that local reads can join; null if there is none.</summary>
    public ReadBatch? LocalReads { get; set; }
}
