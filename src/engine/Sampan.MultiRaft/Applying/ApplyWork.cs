using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;

namespace Sampan.MultiRaft.Applying;

/// <summary>
/// One item of work for a state machine, in this order: the result of a snapshot, a snapshot to install, entries,
/// reads, a request for a snapshot; or its end.
/// </summary>
internal sealed class ApplyWork
{
    /// <summary>Creates work without entries for the state machine of a replica.</summary>
    public ApplyWork(ApplyQueue queue)
        : this(queue, entries: [], waiters: [])
    {
    }

    /// <summary>Creates work with entries. It owns both lists from now on.</summary>
    public ApplyWork(ApplyQueue queue, List<Entry> entries, List<IResultWaiter?> waiters) =>
        (Queue, Entries, Waiters) = (queue, entries, waiters);

    /// <summary>The state machine.</summary>
    public ApplyQueue Queue { get; }

    /// <summary>A snapshot that replaces its state.</summary>
    public SnapshotMeta? Snapshot { get; init; }

    /// <summary>Committed entries, ascending.</summary>
    public List<Entry> Entries { get; }

    /// <summary>The requests that wait for the results of these entries; null for entries without one.</summary>
    public List<IResultWaiter?> Waiters { get; }

    /// <summary>Whether it consists of a few commands of a follower for which no request waits.</summary>
    public bool MayWait { get; init; }

    /// <summary>Reads with their read indexes.</summary>
    public IReadOnlyList<PendingRequest> Reads { get; init; } = [];

    /// <summary>The result of a snapshot, if there is one.</summary>
    public SnapshotEnd SnapshotEnd { get; init; }

    /// <summary>The index of that snapshot, if needed.</summary>
    public ulong SnapshotIndex { get; init; }

    /// <summary>Size of that snapshot, if it succeeded.</summary>
    public long SnapshotBytes { get; init; }

    /// <summary>Whether that snapshot contains no state, because the state machine keeps it.</summary>
    public bool IsStateDurable { get; init; }

    /// <summary>The replica stopped for this reason: waiting requests fail.</summary>
    public RaftErrorCode? End { get; init; }

    /// <summary>A request for a snapshot.</summary>
    public PendingRequest? SnapshotRequest { get; init; }

    /// <summary>A member needs a snapshot at or above this index; 0 if none does.</summary>
    public ulong SnapshotWanted { get; init; }

    /// <summary>Why the state machine gets no more work; null if it does.</summary>
    public string? Failure { get; init; }

    /// <summary>Whether it is empty, and only lets another thread freeze a large state.</summary>
    public bool IsLong { get; init; }

    /// <summary>Whether it only reports that another thread has ended its step.</summary>
    public bool IsReturn { get; init; }

    /// <summary>Whether it only lets a paused state machine try to continue.</summary>
    public bool IsWake { get; init; }

    /// <summary>Whether the work behind it repeats the entries and snapshots that a pause has dropped.</summary>
    public bool IsResumed { get; init; }

    /// <summary>Whether the replica was deleted, so that the data of its state machine must be deleted, too.</summary>
    public bool IsLast { get; init; }
}
