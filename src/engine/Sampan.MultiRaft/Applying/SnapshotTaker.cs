using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Snapshots;

namespace Sampan.MultiRaft.Applying;

/// <summary>Decides when a snapshot of a state machine starts, and freezes its state. Apply worker only.</summary>
internal sealed class SnapshotTaker
{
    // A store can have many such state machines, whose logs would fill the disk. Their compaction writes no state.
    private const long DurableLogBytesMax = 16 * 1024 * 1024;

    // A group is quiet if less than this part of the above is written between two checks.
    private const int QuietShare = 1024;

    private readonly StoreOptions _options;
    private readonly ICompletionQueue _completions;
    private readonly IStoreEvents _observer;
    private readonly SnapshotWorker _snapshotWorker;

    /// <summary>Passes frozen states to <paramref name="snapshotWorker"/>.</summary>
    public SnapshotTaker(StoreOptions options, StoreDependencies dependencies, SnapshotWorker snapshotWorker)
    {
        _options = options;
        _completions = dependencies.Completions;
        _observer = dependencies.Observer;
        _snapshotWorker = snapshotWorker;
    }

    /// <summary>Processes the result of a snapshot.</summary>
    public void Handle(ApplyWork work)
    {
        var queue = work.Queue;
        switch (work.SnapshotEnd)
        {
            case SnapshotEnd.Succeeded:
                queue.IsSnapshotUnderWay = false;
                queue.IsSnapshotHeldBack = false;
                Record(queue, work);
                break;
            case SnapshotEnd.Failed:
                queue.IsSnapshotUnderWay = false;
                queue.IsSnapshotHeldBack = true;
                _observer.OnSnapshot(queue.Host.Group, SnapshotEventKind.Failed);
                break;
            case SnapshotEnd.TryAgain when queue.IsFailed:
                _snapshotWorker.NeedsNone(queue);
                break;
            case SnapshotEnd.TryAgain:
                queue.IsSnapshotHeldBack = false;
                if (queue.Machine is not IDurableStateMachine)
                {
                    // A durable one writes its state only for a member, whose request is still open.
                    queue.WantedSnapshotIndex = queue.Applied.Index;
                }

                break;
            case SnapshotEnd.Unreadable when work.SnapshotIndex == queue.CompleteSnapshotIndex:
                queue.CompleteSnapshotIndex = 0;
                queue.WantedSnapshotIndex = queue.Applied.Index;
                break;
            case SnapshotEnd.Unused when queue.IsFailed || work.SnapshotIndex == queue.RequestedSnapshotIndex:
                _snapshotWorker.KeepState(queue, work.SnapshotIndex);
                break;
            case SnapshotEnd.Unused when !queue.IsSnapshotUnderWay && IsDurable(queue, work.SnapshotIndex):
                // A member that needs the state later gets a new snapshot.
                if (queue.CompleteSnapshotIndex == work.SnapshotIndex)
                {
                    queue.CompleteSnapshotIndex = 0;
                }

                _snapshotWorker.DropState(queue, work.SnapshotIndex);
                break;
            case SnapshotEnd.CheckWrites when !queue.IsFailed:
                CheckWrites(queue);
                break;
            default:
                break;
        }
    }

    /// <summary>
    /// Starts a snapshot if one is due, needed or requested. Called after every item of work; returns why the state
    /// machine failed, or null. A large state is frozen only in a step that other groups do not wait for.
    /// </summary>
    public string? MaybeBegin(ApplyWork work, bool isAside)
    {
        var queue = work.Queue;
        if (work.SnapshotRequest is not null)
        {
            // Limited with all open requests. It is answered when the next snapshot ends.
            queue.SnapshotRequests.Add(work.SnapshotRequest);
        }

        queue.WantedSnapshotIndex = Math.Max(queue.WantedSnapshotIndex, work.SnapshotWanted);
        if (queue.CompleteSnapshotIndex >= queue.Applied.Index)
        {
            // The newest snapshot is current.
            Settle(queue);
        }

        // After a full disk, compaction comes first: it needs no space, and a large state may never fit.
        var failure = work.SnapshotEnd == SnapshotEnd.TryAgain || !IsDue(queue) ? MaybeCompact(queue) : null;
        if (failure is null && !queue.IsSnapshotUnderWay && IsDue(queue) && !Declines(queue)
            && (isAside || !LongSteps.TryDefer(queue)))
        {
            failure = Begin(queue);
        }

        if (IsWanted(queue) && !queue.IsSnapshotUnderWay && IsImpossible(queue))
        {
            Tell(queue, WantedSnapshot.Impossible);
        }

        if (work.SnapshotEnd == SnapshotEnd.TryAgain && !queue.IsSnapshotUnderWay)
        {
            _snapshotWorker.NeedsNone(queue);
        }

        return failure;
    }

    // A member that receives a snapshot needs the entries behind it. Earlier positions come first, or a state machine
    // that always lags would reach none.
    private void CheckWrites(ApplyQueue queue)
    {
        var quiet = queue.Quiet;
        var mustWait = queue.IsSnapshotUnderWay || queue.CompleteSnapshotIndex > queue.RequestedSnapshotIndex
            || !queue.Positions.IsEmpty;
        if (quiet.IsLong && quiet.Bytes <= LogBytesOf(queue) / QuietShare && !mustWait)
        {
            quiet.IsLong = false;
            if (quiet.PositionsAbove(queue.RecordedSnapshotIndex) is { Length: > 0 } positions)
            {
                queue.Positions.AddFinal(positions);
                (queue.LastSnapshotIndex, queue.BytesSinceSnapshot) = (queue.Applied.Index, 0);
            }
        }

        // No other work may come when the positions are durable.
        quiet.IsCheckDue = false;
        if (quiet.IsLong || !queue.Positions.IsEmpty)
        {
            CheckLater(queue);
        }
    }

    private void CheckLater(ApplyQueue queue)
    {
        if (!queue.Quiet.IsCheckDue)
        {
            (queue.Quiet.IsCheckDue, queue.Quiet.Bytes) = (true, 0);
            _snapshotWorker.CheckWritesLater(queue);
        }
    }

    // If the call fails, the copy stays. The next compaction reports the failure.
    private static bool IsDurable(ApplyQueue queue, ulong index)
    {
        var durableIndex = 0UL;
        return queue.Machine is IDurableStateMachine machine
            && MachineCall.Try(machine, durable => durableIndex = durable.DurableIndex) is null
            && durableIndex >= index;
    }

    private static void Record(ApplyQueue queue, ApplyWork work)
    {
        if (work.IsStateDurable)
        {
            queue.Positions.RemoveTo(work.SnapshotIndex);
            if (queue.CompleteSnapshotIndex < queue.RecordedSnapshotIndex)
            {
                // Two newer snapshots have replaced the last one with the state.
                queue.CompleteSnapshotIndex = 0;
                queue.SnapshotBytes = 0;
            }
        }
        else if (work.SnapshotIndex > queue.CompleteSnapshotIndex)
        {
            queue.CompleteSnapshotIndex = work.SnapshotIndex;
            queue.SnapshotBytes = work.SnapshotBytes;
            queue.WantedSnapshotIndex = queue.WantedSnapshotIndex > work.SnapshotIndex ? queue.WantedSnapshotIndex : 0;
        }

        queue.RecordedSnapshotIndex = Math.Max(queue.RecordedSnapshotIndex, work.SnapshotIndex);
    }

    private static bool IsWanted(ApplyQueue queue) => queue.WantedSnapshotIndex > queue.CompleteSnapshotIndex;

    // A replica that is verifying its state takes the snapshot afterward.
    private static bool IsImpossible(ApplyQueue queue) =>
        queue.IsSnapshotHeldBack || queue.Guarded is { Refusal: null, SnapshotObjection: not null };

    private static void Tell(ApplyQueue queue, WantedSnapshot outlook) =>
        queue.Host.Mailbox.Complete(queue.Host.Slot, outlook, static (slot, told) => slot.SnapshotOutlook(told));

    private bool IsDue(ApplyQueue queue)
    {
        if (queue.CompleteSnapshotIndex >= queue.Applied.Index || queue.Configuration.Index > queue.Applied.Index)
        {
            return false;
        }

        return queue.SnapshotRequests.Count > 0 || (!queue.IsSnapshotHeldBack
            && (IsWanted(queue) || (queue.Machine is not IDurableStateMachine && HasLogGrown(queue))));
    }

    // Writing a large state too often would cost more than everything else. So the log since the last snapshot must
    // have grown in proportion to the snapshot. Few large entries also make a long log, so the bytes alone can be
    // enough. The log of a durable state machine is compacted without a snapshot, but while one exists, a member may be
    // receiving it and needs the entries behind it.
    private bool HasLogGrown(ApplyQueue queue) =>
        _options.SnapshotEntries > 0
        && (queue.Applied.Index >= queue.LastSnapshotIndex + _options.SnapshotEntries
            || queue.BytesSinceSnapshot >= LogBytesOf(queue))
        && (IsReplayLong(queue) || IsWorthItsCost(queue));

    private bool IsReplayLong(ApplyQueue queue) =>
        queue.BytesSinceSnapshot >= Math.Max(queue.SnapshotBytes, _options.LongReplayBytes);

    private bool IsWorthItsCost(ApplyQueue queue) =>
        queue.BytesSinceSnapshot >= queue.SnapshotBytes / 100.0 * _options.SnapshotGrowthPercent
        && queue.TimeTicks - queue.LastSnapshotTicks >= _options.SnapshotInterval.Ticks;

    private long LogBytesOf(ApplyQueue queue) => queue.Machine is IDurableStateMachine
        ? Math.Min(_options.SnapshotLogBytes, DurableLogBytesMax)
        : _options.SnapshotLogBytes;

    /// <summary>
    /// Records the newest reached position of a durable state machine as a snapshot without state, to which the log is
    /// then compacted.
    /// </summary>
    private string? MaybeCompact(ApplyQueue queue)
    {
        if (queue.Machine is not IDurableStateMachine machine || queue.IsSnapshotUnderWay
            || queue.Pause.HasFailedInstall)
        {
            return null;
        }

        if (HasLogGrown(queue) && queue.Configuration.Index <= queue.Applied.Index)
        {
            queue.Positions.Add(new SnapshotMeta(queue.Applied, queue.Configuration, queue.TimeTicks));
            queue.LastSnapshotIndex = queue.Applied.Index;
            queue.BytesSinceSnapshot = 0;
            queue.Quiet.IsLong = true;
            CheckLater(queue);
        }

        if (queue.Positions.IsEmpty || queue.IsSnapshotHeldBack)
        {
            return null;
        }

        var durableIndex = 0UL;
        if (MachineCall.Try(machine, durable => durableIndex = durable.DurableIndex) is { } thrown)
        {
            return $"the state machine failed to report its durable index: {thrown.Message}";
        }

        if (durableIndex > queue.Applied.Index)
        {
            return $"the state machine reports the durable index {durableIndex}, but has applied only "
                + $"{queue.Applied.Index}";
        }

        if (queue.Positions.Reached(durableIndex) is { } position)
        {
            queue.IsSnapshotUnderWay = true;
            _snapshotWorker.Take(new SnapshotJob(queue, new DurableStateWriter(), position, [])
            {
                IsFinal = queue.Positions.IsFinal(position),
                StateBytes = queue.MeasureState(),
            });
        }

        return null;
    }

    private string? Begin(ApplyQueue queue)
    {
        if (IsWanted(queue))
        {
            Tell(queue, WantedSnapshot.Begun);
        }

        ISnapshotWriter? writer = null;
        var thrown = MachineCall.Try(queue.Machine, machine => writer = machine is IGuardedStateMachine guarded
            ? guarded.TryBeginSnapshot()
            : machine.BeginSnapshot() ?? throw new InvalidOperationException("it returned nothing"));
        if (thrown is not null)
        {
            return $"the state machine failed to freeze its state: {thrown.Message}";
        }

        if (writer is null)
        {
            Declines(queue);
            return null;
        }

        Invariant.Holds(
            queue.Configuration.Index <= queue.Applied.Index, queue.Configuration.Index, queue.Applied.Index);
        var meta = new SnapshotMeta(queue.Applied, queue.Configuration, queue.TimeTicks);
        queue.LastSnapshotIndex = queue.Applied.Index;
        queue.LastSnapshotTicks = queue.TimeTicks;
        queue.BytesSinceSnapshot = 0;
        queue.Positions.RemoveTo(queue.Applied.Index);
        queue.IsSnapshotUnderWay = true;
        if (queue.SnapshotRequests.Count > 0)
        {
            queue.RequestedSnapshotIndex = queue.Applied.Index;
        }

        _snapshotWorker.Take(new SnapshotJob(queue, writer, meta, queue.SnapshotRequests.ToArray()));
        queue.SnapshotRequests.Clear();
        return null;
    }

    private bool Declines(ApplyQueue queue)
    {
        if ((queue.Pause.Refusal?.Reason ?? queue.Guarded?.SnapshotObjection) is not { } objection)
        {
            return false;
        }

        foreach (var request in queue.SnapshotRequests)
        {
            request.Fail(RaftErrorCode.Unavailable, RequestOutcome.NotApplied, objection, _completions);
        }

        queue.SnapshotRequests.Clear();
        return true;
    }

    private void Settle(ApplyQueue queue)
    {
        foreach (var request in queue.SnapshotRequests)
        {
            queue.RequestedSnapshotIndex = queue.CompleteSnapshotIndex;
            request.Settle(_completions);
        }

        queue.SnapshotRequests.Clear();
        queue.WantedSnapshotIndex = 0;
    }
}
