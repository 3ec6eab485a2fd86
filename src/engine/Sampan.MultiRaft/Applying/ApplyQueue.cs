using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;
using Sampan.MultiRaft.Groups;

namespace Sampan.MultiRaft.Applying;

/// <summary>The queue and progress of one state machine. Apply worker only.</summary>
internal sealed class ApplyQueue
{
    /// <summary>
    /// Creates the queue of a state machine that has applied everything up to <paramref name="applied"/>.
    /// </summary>
    public ApplyQueue(ReplicaHost host, IStateMachine machine, LogId applied, ConfigurationEntry configuration)
    {
        Host = host;
        Machine = machine;
        Guarded = machine as IGuardedStateMachine;
        Applied = applied;
        Configuration = configuration;
        LastSnapshotIndex = applied.Index;
        Pause = new ApplyPause(this);
    }

    /// <summary>The index of the newest complete and readable snapshot with the state; 0 if there is none.</summary>
    public ulong CompleteSnapshotIndex { get; set; }

    /// <summary>The index of the newest recorded snapshot, with or without the state; 0 if there is none.</summary>
    public ulong RecordedSnapshotIndex { get; set; }

    /// <summary>The index of the last snapshot that a caller has requested. It keeps its state.</summary>
    public ulong RequestedSnapshotIndex { get; set; }

    /// <summary>Only for an <see cref="IDurableStateMachine"/>: where its log can be compacted.</summary>
    public DurablePositions Positions { get; } = new();

    /// <summary>Only for an <see cref="IDurableStateMachine"/>: whether its log should be shortened.</summary>
    public QuietLog Quiet { get; } = new();

    /// <summary>The replica.</summary>
    public ReplicaHost Host { get; }

    /// <summary>The state machine.</summary>
    public IStateMachine Machine { get; }

    /// <summary>The state machine, if it checks its state. Any worker can read this property.</summary>
    public IGuardedStateMachine? Guarded { get; }

    /// <summary>The pause of a guarded state machine.</summary>
    public ApplyPause Pause { get; }

    /// <summary>Why no caller may get an answer or a result from the state; null if callers may.</summary>
    public StateRefusal? Refusal => Guarded is null ? null : Pause.Refusal ?? Guarded.Refusal;

    /// <summary>The work that arrives while another thread runs a step of this queue; null otherwise.</summary>
    public List<ApplyWork>? Parked { get; set; }

    /// <summary>Whether its last step was so slow that other groups should not wait for the next one.</summary>
    public bool WasSlow { get; set; }

    /// <summary>Whether its work includes an item with <see cref="ApplyWork.IsLong"/>.</summary>
    public bool HasLongWork { get; set; }

    /// <summary>The last entry it has applied.</summary>
    public LogId Applied { get; set; }

    /// <summary>Time stamp of that entry; after a start, possibly that of a later one.</summary>
    public long TimeTicks { get; set; }

    /// <summary>
    /// The newest configuration at or below it, which a snapshot contains. After a start it may be the first known one,
    /// above that index; then no snapshot can be taken until that one is applied.
    /// </summary>
    public ConfigurationEntry Configuration { get; set; }

    /// <summary>
    /// The index of the newest snapshot that was started, taken or installed, or of the newest of the
    /// <see cref="Positions"/>.
    /// </summary>
    public ulong LastSnapshotIndex { get; set; }

    /// <summary>Size of the newest complete snapshot with the state; 0 if there is none.</summary>
    public long SnapshotBytes { get; set; }

    /// <summary>The time of the log at the last snapshot that this process has begun.</summary>
    public long LastSnapshotTicks { get; set; }

    /// <summary>Bytes of the entries applied since <see cref="LastSnapshotIndex"/>.</summary>
    public long BytesSinceSnapshot { get; set; }

    /// <summary>Whether a snapshot is being written.</summary>
    public bool IsSnapshotUnderWay { get; set; }

    /// <summary>
    /// Whether the last one did not fit on the disk. None is started until a caller requests one or the retry delay
    /// ends.
    /// </summary>
    public bool IsSnapshotHeldBack { get; set; }

    /// <summary>A snapshot at or above this index is needed; 0 if none.</summary>
    public ulong WantedSnapshotIndex { get; set; }

    /// <summary>Requests that wait for the next snapshot.</summary>
    public List<PendingRequest> SnapshotRequests { get; } = [];

    /// <summary>Whether it failed, or its replica stopped or was deleted. It gets no more work.</summary>
    public bool IsFailed { get; set; }

    /// <summary>Why its state machine failed; null if it did not.</summary>
    public string? Failure { get; set; }

    /// <summary>Waiting reads, by the index that must be applied first.</summary>
    public PriorityQueue<PendingRequest, ulong> WaitingReads { get; } = new();

    /// <summary>Whether a read can be answered.</summary>
    public bool HasReadDue => WaitingReads.TryPeek(out _, out var index) && index <= Applied.Index;

    /// <summary>Its work, in order. The first item may be partly done.</summary>
    public Queue<ApplyWork> Works { get; } = new();

    /// <summary>The last item, if it has not begun and later entries can be added to it.</summary>
    public ApplyWork? Joinable { get; set; }

    /// <summary>Number of applied entries of the first item.</summary>
    public int Done { get; set; }

    /// <summary>Number of entries per call. It starts small, until the duration of a call is known.</summary>
    public int StepEntries { get; set; } = 16;

    /// <summary>Whether it is in the list of queues with work.</summary>
    public bool IsScheduled { get; set; }

    /// <summary>Whether it is in the list of queues whose work waits for more.</summary>
    public bool IsDelayed { get; set; }

    /// <summary>Estimates the size of the state. If the state machine fails, its last snapshot counts.</summary>
    public long MeasureState()
    {
        var bytes = 0L;
        if (Machine is IDurableStateMachine machine && !IsFailed)
        {
            MachineCall.Try(machine, durable => bytes = durable.MeasureState());
        }

        return Math.Max(bytes, SnapshotBytes);
    }
}
