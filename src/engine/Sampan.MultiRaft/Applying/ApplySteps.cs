using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;
using Sampan.MultiRaft.Snapshots;

namespace Sampan.MultiRaft.Applying;

/// <summary>
/// Runs the steps of state machines: applies committed entries, answers reads, installs snapshots and freezes states.
/// It has the buffers of one step, so one thread at a time uses it.
/// </summary>
internal sealed class ApplySteps
{
    /// <summary>
    /// Maximum entries per call. A recovery reads larger parts; applying one in a single call would delay other groups.
    /// </summary>
    public const int StepEntriesMax = 256;

    private const long StepBytesMax = 256 * 1024;

    // A longer step makes the next one smaller, a shorter step makes it larger.
    private static readonly TimeSpan _longStep = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan _shortStep = TimeSpan.FromMilliseconds(1);

    private const string Ended = "the group's replica on this store has stopped";
    private const string Failed = "the group's state machine has failed on this store";
    private const string Gone = "the group's replica on this store was removed";

    private readonly MonotonicClock _clock;
    private readonly ProposalClock _stages;
    private readonly ICompletionQueue _completions;
    private readonly IStateMachineFactory _machines;
    private readonly ISnapshotStorage _snapshots;
    private readonly SnapshotWorker _snapshotWorker;
    private readonly SnapshotTaker _taker;
    private readonly bool _isAside;
    private readonly ApplyContext _context = new();
    private readonly ReadAnswers _reads;
    private readonly List<Command> _commands = [];
    private readonly List<IResultWaiter?> _waiters = [];

    // The number of applied commands that the state machine returned from the current call.
    private int _taken;

    /// <summary>Creates it; <paramref name="isAside"/> if it runs one of the <see cref="LongSteps"/>.</summary>
    public ApplySteps(
        StoreOptions options,
        StoreDependencies dependencies,
        MonotonicClock clock,
        ProposalClock stages,
        SnapshotWorker snapshotWorker,
        bool isAside)
    {
        _taker = new SnapshotTaker(options, dependencies, snapshotWorker);
        _clock = clock;
        _stages = stages;
        _completions = dependencies.Completions;
        _machines = dependencies.Machines;
        _snapshots = dependencies.Snapshots;
        _snapshotWorker = snapshotWorker;
        _isAside = isAside;
        _reads = new ReadAnswers(clock, _completions, isAside);
    }

    /// <summary>A round of the worker begins. Its steps answer several reads only for a short time.</summary>
    public void BeginRound(Instant now) => _reads.End = now.After(_shortStep);

    /// <summary>Runs the next step of a queue, which no other thread may use meanwhile.</summary>
    public void RunStep(ApplyQueue queue)
    {
        UpdatePause(queue);
        if (!queue.Works.TryPeek(out var work))
        {
            _reads.Answer(queue);
        }
        else if (Run(work))
        {
            queue.Works.Dequeue();
            queue.Done = 0;
            queue.HasLongWork &= !work.IsLong;
        }

        if (!queue.IsFailed && queue.Guarded is not null && MachineCall.Try(queue, EndStep) is { } thrown)
        {
            Fail(queue, $"the state machine failed after index {queue.Applied.Index}: {thrown.Message}", thrown);
        }

        UpdatePause(queue);
    }

    private void UpdatePause(ApplyQueue queue)
    {
        if (queue.Guarded is null || queue.IsFailed)
        {
            return;
        }

        queue.Pause.Update();
        if (queue.Pause.Stage == PauseStage.Paused)
        {
            FailReads(queue, queue.Pause.Cause.Code, queue.Pause.Cause.Reason);
        }
    }

    private static void EndStep(ApplyQueue queue)
    {
        if (queue.Guarded?.EndStep() == true)
        {
            queue.Host.Mailbox.Complete(
                queue.Host.Slot, queue.Applied.Index, static (slot, index) => slot.StateWanted(index));
        }
    }

    /// <summary>Runs one step of the work; returns whether it was the last one.</summary>
    private bool Run(ApplyWork work)
    {
        var queue = work.Queue;
        if (queue.Done == 0)
        {
            queue.Joinable = queue.Joinable == work ? null : queue.Joinable;
            Begin(work);
        }

        if (queue.IsFailed)
        {
            Refuse(work, RaftErrorCode.Poisoned, queue.Failure ?? Failed);
            return true;
        }

        if (queue.Pause.Stage != PauseStage.None)
        {
            Drop(work);
        }
        else if (queue.Done < work.Entries.Count)
        {
            ApplyStep(queue, work);
            if (queue.Done < work.Entries.Count || queue.IsFailed)
            {
                return queue.IsFailed;
            }
        }

        End(work);
        return true;
    }

    private void Begin(ApplyWork work)
    {
        if (work.IsLast)
        {
            Delete(work.Queue);
        }

        if (work.Failure is not null)
        {
            Fail(work.Queue, work.Failure);
        }

        if (work.End is { } code)
        {
            // Nothing is applied after this, so the index of a waiting read is never reached.
            work.Queue.IsFailed = true;
            FailWaiting(work.Queue, code, Ended);
        }

        if (work.SnapshotEnd != SnapshotEnd.None)
        {
            _taker.Handle(work);
        }

        if (work.IsResumed)
        {
            work.Queue.Pause.Resume();
        }

        if (work.IsWake || work.Reads.Count > 0)
        {
            work.Queue.Pause.Wake();
        }

        if (work.Snapshot is not null && work.Queue is { IsFailed: false, Pause.Stage: PauseStage.None })
        {
            Install(work.Queue, work.Snapshot);
        }
    }

    private void End(ApplyWork work)
    {
        var queue = work.Queue;
        foreach (var read in work.Reads)
        {
            queue.WaitingReads.Enqueue(read, read.ReadIndex);
        }

        _reads.Answer(queue);
        if (_taker.MaybeBegin(work, _isAside) is { } failure)
        {
            Fail(queue, failure);
        }
    }

    private void Install(ApplyQueue queue, SnapshotMeta snapshot)
    {
        Invariant.Holds(snapshot.Last.Index >= queue.Applied.Index, snapshot.Last.Index, queue.Applied.Index);
        using (var source = new GuardedSource(_snapshots.Open(queue.Host.Group, snapshot.Last)))
        {
            var thrown = MachineCall.Try((queue.Machine, source), static given => given.Machine.Install(given.source));
            source.Fault.ThrowIfAny();
            if (thrown is StorageFullException full && queue.Guarded is not null)
            {
                queue.Pause.InstallFailed(full);
                return;
            }

            if (thrown is not null)
            {
                Fail(queue, $"the state machine failed to install {snapshot.Last}: {thrown.Message}", thrown);
                return;
            }

            queue.SnapshotBytes = source.Files.Sum(file => file.LengthBytes);
        }

        queue.Pause.Installed();
        queue.BytesSinceSnapshot = 0;
        queue.Applied = snapshot.Last;
        queue.TimeTicks = snapshot.TimeTicks;
        queue.Configuration = snapshot.Configuration;
        queue.LastSnapshotIndex = snapshot.Last.Index;
        queue.CompleteSnapshotIndex = snapshot.Last.Index;
        queue.RecordedSnapshotIndex = Math.Max(queue.RecordedSnapshotIndex, snapshot.Last.Index);
        queue.Positions.RemoveTo(snapshot.Last.Index);
        _snapshotWorker.Installed(queue, snapshot);
        Report(queue, entries: 0, bytes: 0);
    }

    /// <summary>Returns the position behind the entries of the next step.</summary>
    public static int StepEnd(ApplyWork work, out long bytes)
    {
        var first = work.Queue.Done;
        var end = first;
        bytes = 0;
        while (end < work.Entries.Count && end - first < work.Queue.StepEntries && bytes < StepBytesMax)
        {
            bytes += work.Entries[end].SizeBytes;
            end++;
        }

        return end;
    }

    private static void Pace(ApplyQueue queue, int entries, TimeSpan took)
    {
        if (took > _longStep)
        {
            queue.StepEntries = Math.Max(queue.StepEntries / 4, 1);
        }
        else if (took < _shortStep && entries >= queue.StepEntries)
        {
            queue.StepEntries = Math.Min(queue.StepEntries * 2, StepEntriesMax);
        }
    }

    private void ApplyStep(ApplyQueue queue, ApplyWork work)
    {
        _commands.Clear();
        _waiters.Clear();
        var (first, end) = (queue.Done, StepEnd(work, out var bytes));
        var last = work.Entries[end - 1];
        Invariant.Holds(
            work.Entries[first].Index == queue.Applied.Index + 1, work.Entries[first].Index, queue.Applied.Index);
        _context.Begin(last.Index, last.TimeTicks);
        for (var i = first; i < end; i++)
        {
            var entry = work.Entries[i];
            if (entry.Kind == EntryKind.Command)
            {
                var command = CommandEnvelope.CommandOf(entry.Payload);
                _commands.Add(new Command(entry.Id, entry.TimeTicks, command));
                _waiters.Add(work.Waiters[i]);
                _context.Add(isResultWanted: work.Waiters[i] is not null);
            }
            else if (entry.Kind == EntryKind.Configuration)
            {
                Invariant.Holds(ConfigurationCodec.TryDecode(entry.Payload.Span, out var configuration));
                queue.Configuration = new ConfigurationEntry(entry.Index, configuration);
            }
        }

        var begin = _clock.Now;
        if (!TryApply(queue))
        {
            Refuse(work, RaftErrorCode.Poisoned, queue.Failure ?? Failed);
            return;
        }

        Pace(queue, end - first, _clock.Now.Since(begin));
        queue.BytesSinceSnapshot += bytes;
        queue.Done = end;
        queue.Applied = last.Id;
        queue.TimeTicks = last.TimeTicks;
        queue.Quiet.Applied(queue, bytes);
        Answer(queue);
        Report(queue, end - first, bytes);
    }

    private void Answer(ApplyQueue queue)
    {
        var refusal = queue.Refusal;
        var hasSeveralCallers = _waiters is [PendingRequest, .., PendingRequest];
        var gathering = hasSeveralCallers ? queue.Host.Mailbox.BeginGathering() : null;
        for (var i = 0; i < _commands.Count; i++)
        {
            if (refusal is not null)
            {
                // The caller's session gets the result when it asks again.
                _waiters[i]?.Fail(refusal.Code, RequestOutcome.Unknown, refusal.Reason, _completions);
            }
            else if (_waiters[i] is { } waiter)
            {
                _stages.Applied(waiter);
                waiter.Settle(new ApplyResult(_commands[i].Position, _context.ResultOf(i)), _completions);
            }
        }

        if (gathering is not null)
        {
            _completions.Enqueue(gathering);
        }
    }

    /// <summary>
    /// A state machine that throws or skips commands stops its own group on this store, and no other one.
    /// </summary>
    private bool TryApply(ApplyQueue queue)
    {
        _taken = 0;
        var thrown = MachineCall.Try((queue.Machine, Worker: this), static given =>
            given.Worker._taken = given.Machine.Apply(
                given.Worker._context,
                System.Runtime.InteropServices.CollectionsMarshal.AsSpan(given.Worker._commands)));
        if (thrown is not null)
        {
            var index = queue.Applied.Index + 1;
            Fail(queue, $"the state machine threw at or above index {index}: {thrown.Message}", thrown);
        }
        else if (_taken != _commands.Count)
        {
            Fail(
                queue, $"the state machine applied {_taken} of {_commands.Count} commands above index "
                + $"{queue.Applied.Index}; the others would be lost");
        }

        return !queue.IsFailed;
    }

    private void Fail(ApplyQueue queue, string reason, Exception? cause = null)
    {
        if (!queue.IsFailed)
        {
            queue.IsFailed = true;
            queue.Failure = reason;
            queue.Host.Mailbox.Complete(
                queue.Host.Slot, (reason, cause), static (slot, failure) => slot.Failed(failure.reason, failure.cause));
            FailWaiting(queue, RaftErrorCode.Poisoned, reason);
        }
    }

    /// <summary>
    /// Deletes the state machine of a deleted replica. No other replica of the group is created here before this is
    /// reported.
    /// </summary>
    private void Delete(ApplyQueue queue)
    {
        queue.IsFailed = true;
        FailWaiting(queue, RaftErrorCode.UnknownGroup, Gone);
        var thrown = MachineCall.Try(
            (_machines, queue.Host.Group), static given => given._machines.Delete(given.Group));
        var warning = thrown is null
            ? string.Empty
            : $"group {queue.Host.Group}: the old data of its state machine could not be deleted: {thrown.Message}";
        queue.Host.Mailbox.Complete(queue.Host.Slot, warning, static (slot, text) => slot.MachineDeleted(text));
    }

    private void Refuse(ApplyWork work, RaftErrorCode code, string reason)
    {
        // Earlier ones were answered.
        for (var i = work.Queue.Done; i < work.Waiters.Count; i++)
        {
            work.Waiters[i]?.Fail(code, RequestOutcome.Unknown, reason, _completions);
        }

        foreach (var read in work.Reads)
        {
            read.Fail(code, RequestOutcome.NotApplied, reason, _completions);
        }

        work.SnapshotRequest?.Fail(code, RequestOutcome.NotApplied, reason, _completions);
    }

    // The entries stay in the log, and no longer use the budget.
    private void Drop(ApplyWork work)
    {
        var queue = work.Queue;
        var cause = queue.Pause.Cause;
        var bytes = 0L;
        for (var i = queue.Done; i < work.Entries.Count; i++)
        {
            bytes += work.Entries[i].SizeBytes;
            work.Waiters[i]?.Fail(cause.Code, RequestOutcome.Unknown, cause.Reason, _completions);
        }

        if (queue.Done < work.Entries.Count)
        {
            Report(queue, work.Entries.Count - queue.Done, bytes);
        }
    }

    private void FailReads(ApplyQueue queue, RaftErrorCode code, string reason)
    {
        while (queue.WaitingReads.TryDequeue(out var read, out _))
        {
            read.Fail(code, RequestOutcome.NotApplied, reason, _completions);
        }
    }

    private void FailWaiting(ApplyQueue queue, RaftErrorCode code, string reason)
    {
        FailReads(queue, code, reason);
        foreach (var request in queue.SnapshotRequests)
        {
            request.Fail(code, RequestOutcome.NotApplied, reason, _completions);
        }

        queue.SnapshotRequests.Clear();
    }

    private static void Report(ApplyQueue queue, int entries, long bytes) => queue.Host.Mailbox.Complete(
        queue.Host.Slot,
        (queue.Applied.Index, Entries: (long)entries, Bytes: bytes),
        static (slot, applied) => slot.Applied(applied.Index, applied.Entries, applied.Bytes));
}
