using Sampan.Model;

namespace Sampan.MultiRaft.Snapshots;

/// <summary>A local snapshot that is durable and recorded in the log.</summary>
/// <param name="Meta">Its description.</param>
/// <param name="HasState">Whether it contains the state; otherwise the state machine keeps it.</param>
internal readonly record struct TakenSnapshot(SnapshotMeta Meta, bool HasState)
{
    /// <summary>Whether it is at the end of a quiet log, which then keeps no entries for followers that lag.</summary>
    public bool IsFinal { get; init; }

    /// <summary>The size of the state; 0 if it is unknown.</summary>
    public long StateBytes { get; init; }
}
