namespace Sampan.Etcd.Machine.Watches;

/// <summary>
/// Whether a stream has memory for watchers that are behind. Their events are encoded for this stream alone.
/// </summary>
internal enum CatchUpMemory
{
    /// <summary>The owner of the stream has no budget.</summary>
    Unlimited,

    /// <summary>Watchers that are behind wait. The stream is reported as ready, so that its owner reserves.</summary>
    Missing,

    /// <summary>They continue. The stream is reported as ready when all have caught up.</summary>
    Reserved,
}
