using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Requests;

namespace Sampan.MultiRaft.Snapshots;

/// <summary>A frozen state that is to be written as a snapshot.</summary>
internal sealed class SnapshotJob
{
    /// <summary>Creates a job for the state of a state machine.</summary>
    public SnapshotJob(
        ApplyQueue queue, ISnapshotWriter writer, SnapshotMeta meta, IReadOnlyList<PendingRequest> requests)
    {
        Queue = queue;
        Writer = writer;
        Meta = meta;
        Requests = requests;
    }

    /// <summary>The queue of the state machine.</summary>
    public ApplyQueue Queue { get; }

    /// <summary>The frozen state.</summary>
    public ISnapshotWriter Writer { get; }

    /// <summary>Index, term and configuration of the snapshot.</summary>
    public SnapshotMeta Meta { get; }

    /// <summary>The requests for it; empty if it was due.</summary>
    public IReadOnlyList<PendingRequest> Requests { get; }

    /// <summary>Whether it contains the state; otherwise the state machine keeps it.</summary>
    public bool HasState => Writer is not DurableStateWriter;

    /// <inheritdoc cref="TakenSnapshot.IsFinal"/>
    public bool IsFinal { get; init; }

    /// <summary>The size of a state that it does not contain.</summary>
    public long StateBytes { get; init; }

    /// <summary>Its size after completion.</summary>
    public long LengthBytes { get; set; }

    /// <summary>Its files; null before the first part.</summary>
    public GuardedSink? Sink { get; set; }

    /// <summary>Whether it is complete on disk, so that the frozen state was released.</summary>
    public bool IsWritten { get; set; }
}
