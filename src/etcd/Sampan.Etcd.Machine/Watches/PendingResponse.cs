namespace Sampan.Etcd.Machine.Watches;

/// <summary>A response of a watch stream that is not encoded yet, except for its events.</summary>
internal readonly record struct PendingResponse
{
    /// <summary>The ID that stands for no watcher, or for all of the stream.</summary>
    public const long NoWatcher = -1;

    /// <summary>The watcher.</summary>
    public required long WatchId { get; init; }

    /// <summary>The revision in the header. The watcher has got all events up to it.</summary>
    public required long Revision { get; init; }

    /// <summary>Whether the watcher was created.</summary>
    public bool IsCreated { get; init; }

    /// <summary>Whether the watcher ended, or was refused.</summary>
    public bool IsCanceled { get; init; }

    /// <summary>The compact revision if the watcher needs an older one; else 0.</summary>
    public long CompactRevision { get; init; }

    /// <summary>Why the watcher was refused; null if it was not.</summary>
    public string? Reason { get; init; }

    /// <summary>Whether the response may be split.</summary>
    public bool CanFragment { get; init; }

    /// <summary>The events, each as an encoded field of the response. The bytes are shared.</summary>
    public ReadOnlyMemory<byte[]> Events { get; init; }
}
