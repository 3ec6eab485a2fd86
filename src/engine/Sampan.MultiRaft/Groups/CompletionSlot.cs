using Sampan.Model;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Snapshots;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Merges the completions of other workers for one replica: the maximum of values that only rise, and one read result
/// per peer. Accessed only under the mailbox's lock.
/// </summary>
internal sealed class CompletionSlot
{
    private readonly ReplicaHost _host;
    private readonly List<EntriesRead> _reads = [];
    private readonly List<SnapshotResult> _snapshotResults = [];
    private readonly List<Message> _receivedSnapshots = [];
    private ulong _persistedNumber;
    private ulong _appliedIndex;
    private long _appliedEntriesReturned;
    private long _appliedBytesReturned;
    private SnapshotMeta? _snapshotWritten;
    private TakenSnapshot? _snapshotTaken;
    private ulong _droppedStateIndex;
    private ulong _compactedFirstIndex;
    private bool _hasSnapshotProgressed;
    private WantedSnapshot _wantedSnapshot;
    private ulong? _wrongIndex;
    private PausedMachine? _paused;
    private bool _hasResumed;
    private (string Reason, Exception? Cause)? _failure;
    private string? _machineDeleted;

    /// <summary>The slot of a replica.</summary>
    public CompletionSlot(ReplicaHost host) => _host = host;

    /// <summary>Whether it is in the list of changed slots.</summary>
    public bool IsReady { get; set; }

    /// <summary>Writes up to this number are durable.</summary>
    public void Persisted(ulong number) => _persistedNumber = Math.Max(_persistedNumber, number);

    /// <summary>The state machine has applied up to <paramref name="index"/>.</summary>
    public void Applied(ulong index, long entriesReturned, long bytesReturned)
    {
        _appliedBytesReturned += bytesReturned;
        _appliedIndex = Math.Max(_appliedIndex, index);
        _appliedEntriesReturned += entriesReturned;
    }

    /// <summary>Adds a result of the log reader. At most one read per peer is in progress.</summary>
    public void Read(EntriesRead read) => _reads.Add(read);

    /// <summary>The files of a local snapshot are durable. A replica takes one snapshot at a time.</summary>
    public void SnapshotWritten(SnapshotMeta meta) => _snapshotWritten = meta;

    /// <summary>A local snapshot is durable and recorded in the log.</summary>
    public void SnapshotTaken(TakenSnapshot taken)
    {
        _snapshotTaken = taken;

        // It can have the index of one whose state was dropped before.
        _droppedStateIndex = taken.HasState ? 0 : _droppedStateIndex;
    }

    /// <summary>A snapshot without state has replaced the one at this index.</summary>
    public void StateDropped(ulong index) => _droppedStateIndex = Math.Max(_droppedStateIndex, index);

    /// <summary>The compaction marker is durable.</summary>
    public void Compacted(ulong firstIndex) => _compactedFirstIndex = Math.Max(_compactedFirstIndex, firstIndex);

    /// <summary>Adds the result of a snapshot transfer. Each requested transfer ends once at most.</summary>
    public void SnapshotSent(SnapshotResult result) => _snapshotResults.Add(result);

    /// <summary>A snapshot is being written or sent.</summary>
    public void SnapshotProgressed() => _hasSnapshotProgressed = true;

    /// <summary>Reports on the snapshot that a member waits for.</summary>
    public void SnapshotOutlook(WantedSnapshot outlook) => _wantedSnapshot = outlook;

    /// <summary>A snapshot was received completely and its files are durable.</summary>
    public void SnapshotReceived(Message message) => _receivedSnapshots.Add(message);

    /// <summary>The state machine needs the state of the leader, because its own one at this index is wrong.</summary>
    public void StateWanted(ulong index) => _wrongIndex = index;

    /// <summary>The state machine has paused.</summary>
    public void MachinePaused(PausedMachine paused) => _paused = paused;

    /// <summary>The state machine can continue. No further pause is reported before this one was taken.</summary>
    public void MachineResumed() => _hasResumed = true;

    /// <summary>The state machine failed: the group stops on this store.</summary>
    public void Failed(string reason, Exception? cause) => _failure ??= (reason, cause);

    /// <summary>
    /// The replica and its state machine are deleted; <paramref name="warning"/> is empty if there was no problem.
    /// </summary>
    public void MachineDeleted(string warning) => _machineDeleted = warning;

    /// <summary>Takes everything.</summary>
    public Completed Take()
    {
        var taken = new Completed
        {
            Host = _host,
            PersistedNumber = _persistedNumber,
            AppliedIndex = _appliedIndex,
            AppliedEntriesReturned = _appliedEntriesReturned,
            AppliedBytesReturned = _appliedBytesReturned,
            Reads = _reads.Count == 0 ? [] : _reads.ToArray(),
            SnapshotWritten = _snapshotWritten,
            SnapshotTaken = _snapshotTaken,
            DroppedStateIndex = _droppedStateIndex,
            CompactedFirstIndex = _compactedFirstIndex,
            SnapshotResults = _snapshotResults.Count == 0 ? [] : _snapshotResults.ToArray(),
            ReceivedSnapshots = _receivedSnapshots.Count == 0 ? [] : _receivedSnapshots.ToArray(),
            HasSnapshotProgressed = _hasSnapshotProgressed,
            WantedSnapshot = _wantedSnapshot,
            WrongIndex = _wrongIndex,
            Paused = _paused,
            HasResumed = _hasResumed,
            Failure = _failure,
            MachineDeleted = _machineDeleted,
        };
        _reads.Clear();
        _snapshotResults.Clear();
        _receivedSnapshots.Clear();
        _persistedNumber = 0;
        _appliedIndex = 0;
        _appliedEntriesReturned = 0;
        _appliedBytesReturned = 0;
        _snapshotWritten = null;
        _snapshotTaken = null;
        _droppedStateIndex = 0;
        _compactedFirstIndex = 0;
        _hasSnapshotProgressed = false;
        _wantedSnapshot = WantedSnapshot.Unchanged;
        _wrongIndex = null;
        _paused = null;
        _hasResumed = false;
        _failure = null;
        _machineDeleted = null;
        return taken;
    }
}
