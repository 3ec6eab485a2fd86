using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Requests;
using Sampan.MultiRaft.Groups;
using Sampan.MultiRaft.Logs;

namespace Sampan.MultiRaft.Snapshots;

/// <summary>
/// Writes frozen states as snapshots, one part at a time, and sends and receives snapshots. A slow disk delays no other
/// worker.
/// </summary>
internal sealed class SnapshotWorker : IWorker, IRecordWaiter
{
    private const string Removed = "the group's replica on this store was removed";

    private readonly ISnapshotStorage _storage;
    private readonly ICompletionQueue _completions;
    private readonly LogWriter _logWriter;
    private readonly MonotonicClock _clock;
    private readonly SnapshotRegister _register = new();
    private readonly FullDisk _disk;
    private readonly SnapshotSender _sender;
    private readonly SnapshotReceiver _receiver;
    private readonly StateCopies _copies;
    private readonly PreparedJobs _prepared;

    // Limited: one job per group, one transfer per replica and direction, and frames within the window.
    private readonly Mailbox<Mail> _mailbox = new();
    private readonly List<Mail> _taken = [];

    private readonly Queue<SnapshotJob> _jobs = new();

    // By due time. Limited: one for each group.
    private readonly Queue<(ApplyQueue Queue, Instant Due)> _writeChecks = new();

    // Written snapshots whose marker is not durable yet.
    private readonly Dictionary<(GroupId Group, LogId Last), SnapshotJob> _marking = [];
    private readonly TimeSpan _reportInterval;
    private Instant _reportDue;
    private ApplyWorkers? _applyWorkers;

    /// <summary>Creates a worker.</summary>
    public SnapshotWorker(
        StoreOptions options, StoreDependencies dependencies, LogWriter logWriter, MonotonicClock clock)
    {
        var storage = dependencies.Snapshots;
        var attached = dependencies.Machines as IAttachedFiles;
        _clock = clock;
        _reportInterval = options.ElectionTimeout;
        _storage = storage;
        _completions = dependencies.Completions;
        _logWriter = logWriter;
        _disk = new FullDisk(options.ElectionTimeout * 5);
        var frames = new TransferFrames(dependencies.Transport);
        _sender = new SnapshotSender(options, storage, attached, frames, clock);
        _receiver = new SnapshotReceiver(options, storage, attached, frames, clock, _register);
        _copies = new StateCopies(storage, _register, _sender, options.ElectionTimeout);
        _prepared = new PreparedJobs(options.ElectionTimeout);
    }

    /// <inheritdoc/>
    public string Name => "snapshot-worker";

    /// <summary>
    /// Whether the last snapshot did not fit on the disk. Proposals are refused then. Snapshots are retried from time
    /// to time; the state ends when one fits or when none is needed. Any thread.
    /// </summary>
    public bool IsOutOfSpace => _disk.IsFull;

    /// <summary>Sets the worker handle and the apply workers, before the start.</summary>
    public void Bind(IWorkerHandle handle, ApplyWorkers applyWorkers)
    {
        _mailbox.Bind(handle);
        _applyWorkers = applyWorkers;
    }

    /// <summary>Adds a recovered, recorded snapshot.</summary>
    public void Found(GroupId group, LogId last) => _register.Found(group, last);

    /// <summary>Reports to the group worker that a snapshot of the replica is being written or sent.</summary>
    public static void ReportProgress(ReplicaHost host) =>
        host.Mailbox.Complete(host.Slot, true, static (slot, _) => slot.SnapshotProgressed());

    /// <summary>Called by the apply worker: writes a frozen state.</summary>
    public void Take(SnapshotJob job) => _mailbox.Post(new Mail(() => Begin(job), job.Writer));

    /// <summary>Called by the apply worker: a group whose snapshot did not fit needs none now.</summary>
    public void NeedsNone(ApplyQueue queue) => Post(() => _disk.Forget(queue));

    /// <summary>Called by the apply worker: a received snapshot is installed.</summary>
    public void Installed(ApplyQueue queue, SnapshotMeta snapshot) => Post(() =>
    {
        Delete(queue.Host.Group, _register.Installed(queue.Host.Group, snapshot.Last));
        _copies.Add(queue, snapshot, _clock.Now);
    });

    /// <summary>Called by the apply worker: the state machine has made the state in a snapshot durable.</summary>
    public void DropState(ApplyQueue queue, ulong index) => Post(() => _copies.Drop(queue, index));

    /// <summary>Called by the apply worker: the state in a snapshot is needed until newer ones replace it.</summary>
    public void KeepState(ApplyQueue queue, ulong index) => Post(() => _copies.Forget(queue, index));

    /// <summary>Called by the apply worker, which has no timers: it checks a group in ten election timeouts.</summary>
    public void CheckWritesLater(ApplyQueue queue) =>
        Post(() => _writeChecks.Enqueue((queue, _clock.Now.After(_reportInterval * 10))));

    /// <summary>Called by the group worker: sends a snapshot.</summary>
    public void Send(ReplicaHost host, StoreId to, Message message) => Post(() => _sender.Begin(host, to, message));

    /// <summary>Called by the group worker: cancels a transfer.</summary>
    public void Cancel(ReplicaHost host, Message message) => Post(() => _sender.Cancel(host, message));

    /// <summary>Called by the group worker: the core accepted a received snapshot, which will be installed.</summary>
    public void Accepted(GroupId group, LogId last) => Post(() => _register.Accepted(group, last));

    /// <summary>Called by the group worker: an accepted snapshot does not replace the log.</summary>
    public void KeptLog(GroupId group, LogId last) => Post(() => _register.KeptLog(group, last));

    /// <summary>Called by the group worker: a received snapshot is not needed.</summary>
    public void Discard(GroupId group, LogId last) => Post(() =>
    {
        if (_register.Refused(group, last))
        {
            _storage.Delete(group, last);
        }
    });

    /// <summary>
    /// Called by the group worker: a written snapshot is not recorded, because a newer one was accepted or because the
    /// group failed for the reason <paramref name="failure"/>.
    /// </summary>
    public void Overtaken(GroupId group, LogId last, string? failure) => Post(() => EndUnmarked(group, last, failure));

    /// <summary>
    /// Called by the group worker: writes the tombstone of a stopped replica, behind all its other records.
    /// </summary>
    public void Remove(ReplicaHost host, StoreRecord tombstone, IRecordWaiter waiter) => Post(() =>
    {
        host.IsDeleted = true;
        EndWork(host.Group);
        _logWriter.Enqueue(tombstone, waiter);
    });

    /// <summary>
    /// Called by the group worker: this store's replica of a group is durably deleted. Snapshots of a later replica are
    /// posted after this and stay.
    /// </summary>
    public void Forget(GroupId group) => Post(() => DeleteGroup(group));

    /// <summary>Called by the group worker: processes a frame of a transfer.</summary>
    public void Receive(StoreConnection from, ReplicaHost host, SnapshotFrame frame) =>
        Post(() => TakeFrame(from, host, frame));

    /// <summary>Refuses a frame of a transfer and sends the reason. Any thread.</summary>
    public void Refuse(StoreConnection from, SnapshotFrame frame, string reason) =>
        Post(() => _receiver.Refuse(from, frame, reason));

    /// <summary>Called by the transport: a frame could not be sent.</summary>
    public void Unsent(StoreId to, SnapshotFrame frame) => Post(() =>
    {
        if (frame.Kind is SnapshotFrameKind.Offer or SnapshotFrameKind.Chunk)
        {
            _sender.Unsent(to, frame);
        }
        else
        {
            _receiver.Unsent(to, frame);
        }
    });

    /// <summary>Called by the group worker: a connection was lost.</summary>
    public void PeerLost(StoreConnection connection) => Post(() =>
    {
        _sender.PeerLost(connection);
        _receiver.PeerLost(connection);
    });

    /// <inheritdoc/>
    public void RecordDurable(StoreRecord record) => Post(() => Marked(record));

    /// <inheritdoc/>
    public Instant RunOnce()
    {
        _mailbox.TakeAll(_taken);
        for (var i = 0; i < _taken.Count; i++)
        {
            var action = _taken[i].Action;
            // If the action throws, it has already taken over the frozen state.
            _taken[i] = default;
            action();
        }

        _taken.Clear();
        TakePrepared();
        WriteNextPart();
        foreach (var queue in _disk.TakeDue(_clock.Now))
        {
            _applyWorkers?.Enqueue(new ApplyWork(queue) { SnapshotEnd = SnapshotEnd.TryAgain });
        }

        foreach (var work in _copies.TakeDue(_clock.Now))
        {
            _applyWorkers?.Enqueue(work);
        }

        while (_writeChecks.TryPeek(out var check) && check.Due <= _clock.Now)
        {
            _writeChecks.Dequeue();
            _applyWorkers?.Enqueue(new ApplyWork(check.Queue) { SnapshotEnd = SnapshotEnd.CheckWrites });
        }

        var receives = RunReceiver();
        var sends = _sender.Run();
        var checks = Instant.Min(_copies.NextDue, _writeChecks.TryPeek(out var next) ? next.Due : Instant.Never);
        checks = Instant.Min(checks, _prepared.NextDue(_clock.Now));
        return _jobs.Count > 0 || sends || receives
            ? Instant.Zero
            : Instant.Min(Instant.Min(_disk.RetryAt, checks), Instant.Min(_sender.NextDue, _receiver.NextDue));
    }

    /// <summary>
    /// Releases open files and frozen states after the workers stopped. <see cref="Requests.OpenRequests"/> answered
    /// the requests before. A failed disk may refuse each release; that is reported to <paramref name="warning"/>.
    /// </summary>
    public void End(Action<string> warning)
    {
        var held = new Leftovers(warning);
        foreach (var job in _jobs.Concat(_prepared.Waiting).Concat(_marking.Values).Where(job => !job.IsWritten))
        {
            held.Release(job.Sink);
            held.Release(job.Writer);
        }

        _sender.End(held);
        _receiver.End(held);
        _mailbox.TakeAll(_taken);
        foreach (var mail in _taken)
        {
            held.Release(mail.Frozen);
        }

        _jobs.Clear();
        _prepared.Clear();
        _marking.Clear();
        _taken.Clear();
    }

    private void Post(Action action) => _mailbox.Post(new Mail(action, null));

    private void Begin(SnapshotJob job)
    {
        if (job.Queue.Host.IsDeleted)
        {
            _disk.Forget(job.Queue);
            Drop(job, RaftErrorCode.UnknownGroup, Removed);
        }
        else if (!_prepared.MaybeAdd(job))
        {
            _jobs.Enqueue(job);
        }
    }

    private void TakePrepared()
    {
        while (_prepared.TakeEnded(_clock.Now) is var (job, failure))
        {
            if (failure is null)
            {
                _jobs.Enqueue(job);
                continue;
            }

            Drop(job, RaftErrorCode.Unavailable, failure);
            _applyWorkers?.Enqueue(new ApplyWork(job.Queue) { SnapshotEnd = SnapshotEnd.Failed });
        }

        if (_prepared.Waiting.Count > 0)
        {
            ReportProgress();
        }

        while (_prepared.TakeRetry(_clock.Now) is { } queue)
        {
            _applyWorkers?.Enqueue(new ApplyWork(queue) { SnapshotEnd = SnapshotEnd.TryAgain });
        }
    }

    private void WriteNextPart()
    {
        if (!_jobs.TryPeek(out var job))
        {
            return;
        }

        try
        {
            job.Sink ??= new GuardedSink(_storage.Create(job.Queue.Host.Group, job.Meta));
            var hasMore = false;
            var thrown = MachineCall.Try(job, written => hasMore = written.Writer.WriteNext(job.Sink));
            job.Sink.Fault.ThrowIfAny();
            if (thrown is not null)
            {
                _jobs.Dequeue();
                Fail(job.Queue, $"the state machine failed to write a snapshot: {thrown.Message}");
                Drop(job, RaftErrorCode.Poisoned, thrown.Message);
            }
            else if (!hasMore)
            {
                job.Sink.Commit();
                _jobs.Dequeue();
                Written(job);
            }

            ReportProgress();
        }
        catch (StorageFullException exception)
        {
            // A full disk ends only this snapshot. The log continues.
            _jobs.Dequeue();
            _disk.Met(_clock.Now, job.Queue);
            Drop(job, RaftErrorCode.NoSpace, exception.Message);
            _applyWorkers?.Enqueue(new ApplyWork(job.Queue) { SnapshotEnd = SnapshotEnd.Failed });
        }
    }

    // Groups whose snapshots wait make progress, too, because each one before them ends.
    private void ReportProgress()
    {
        if (_reportDue <= _clock.Now)
        {
            _reportDue = _clock.Now.After(_reportInterval);
            foreach (var job in _jobs.Concat(_prepared.Waiting))
            {
                ReportProgress(job.Queue.Host);
            }
        }
    }

    // The group worker decides whether to record it, because markers of local and received snapshots must be in order.
    private void Written(SnapshotJob job)
    {
        Invariant.Holds(job.Sink is not null);
        job.IsWritten = true;
        job.LengthBytes = job.Sink.LengthBytes + ((job.Writer as IPreparedWriter)?.AttachedBytes ?? 0);
        job.Sink.Dispose();
        _disk.Overcame(job.Queue);
        DisposeWriter(job);
        _register.Written(job.Queue.Host.Group, job.Meta.Last);
        _marking[(job.Queue.Host.Group, job.Meta.Last)] = job;
        job.Queue.Host.Mailbox.Complete(
            job.Queue.Host.Slot, job.Meta, static (slot, meta) => slot.SnapshotWritten(meta));
    }

    private void Marked(StoreRecord record)
    {
        Invariant.Holds(record.Snapshot is not null);
        if (!_marking.Remove((record.Group, record.Snapshot.Last), out var job))
        {
            return;
        }

        Delete(record.Group, _register.Marked(record.Group, record.Snapshot.Last));
        job.Queue.Host.Mailbox.Complete(
            job.Queue.Host.Slot,
            new TakenSnapshot(job.Meta, job.HasState)
            {
                IsFinal = job.IsFinal,
                StateBytes = job.HasState ? job.LengthBytes : job.StateBytes,
            },
            static (slot, taken) => slot.SnapshotTaken(taken));
        if (job.HasState)
        {
            _copies.Add(job.Queue, job.Meta, _clock.Now);
        }

        Succeeded(job);
    }

    private void EndUnmarked(GroupId group, LogId last, string? failure)
    {
        if (!_marking.Remove((group, last), out var job))
        {
            return;
        }

        if (_register.Overtaken(group, last))
        {
            _storage.Delete(group, last);
        }

        if (failure is null)
        {
            Succeeded(job);
        }
        else
        {
            Drop(job, RaftErrorCode.Poisoned, failure);
        }
    }

    private void Succeeded(SnapshotJob job)
    {
        _applyWorkers?.Enqueue(new ApplyWork(job.Queue)
        {
            SnapshotEnd = SnapshotEnd.Succeeded,
            SnapshotIndex = job.Meta.Last.Index,
            SnapshotBytes = job.LengthBytes,
            IsStateDurable = !job.HasState,
        });
        foreach (var request in job.Requests)
        {
            request.Settle(_completions);
        }
    }

    private void TakeFrame(StoreConnection from, ReplicaHost host, SnapshotFrame frame)
    {
        // Number and store identify the transfer. The other side ignores the frame.
        if (frame.Kind is not (SnapshotFrameKind.Offer or SnapshotFrameKind.Chunk))
        {
            _sender.Take(from, frame);
        }

        if (_disk.IsFull && frame.Kind == SnapshotFrameKind.Offer)
        {
            _receiver.Refuse(from, frame, "the disk is full");
            return;
        }

        try
        {
            _receiver.Take(from, host, frame);
        }
        catch (StorageFullException)
        {
            // The sender got a refusal and tries again.
            _disk.Met(_clock.Now);
        }
    }

    private bool RunReceiver()
    {
        try
        {
            return _receiver.Run();
        }
        catch (StorageFullException)
        {
            // One transfer has ended; the others continue in the next round.
            _disk.Met(_clock.Now);
            return true;
        }
    }

    private void Delete(GroupId group, IReadOnlyList<LogId> unneeded)
    {
        foreach (var last in unneeded)
        {
            _storage.Delete(group, last);
        }
    }

    private void DeleteGroup(GroupId group)
    {
        EndWork(group);
        _register.Forget(group);
        _storage.DeleteAll(group);
    }

    private void EndWork(GroupId group)
    {
        for (var left = _jobs.Count; left > 0; left--)
        {
            var job = _jobs.Dequeue();
            if (job.Queue.Host.Group == group)
            {
                Drop(job, RaftErrorCode.UnknownGroup, Removed);
            }
            else
            {
                _jobs.Enqueue(job);
            }
        }

        foreach (var (key, job) in _marking.Where(pair => pair.Key.Group == group).ToArray())
        {
            _marking.Remove(key);
            Drop(job, RaftErrorCode.UnknownGroup, Removed);
        }

        _prepared.TakeAll(group).ForEach(job => Drop(job, RaftErrorCode.UnknownGroup, Removed));
        _disk.Forget(group);
        _copies.Forget(group);
        _sender.EndGroup(group);
        _receiver.EndGroup(group, Removed);
    }

    private void Fail(ApplyQueue queue, string reason) =>
        _applyWorkers?.Enqueue(new ApplyWork(queue) { Failure = reason });

    private void DisposeWriter(SnapshotJob job)
    {
        if (MachineCall.Try(job.Writer, static writer => writer.Dispose()) is { } thrown)
        {
            Fail(job.Queue, $"the state machine failed to release a frozen state: {thrown.Message}");
        }
    }

    private void Drop(SnapshotJob job, RaftErrorCode code, string reason)
    {
        if (!job.IsWritten)
        {
            job.Sink?.Dispose();
            DisposeWriter(job);
        }

        var outcome = code is RaftErrorCode.NoSpace or RaftErrorCode.Poisoned or RaftErrorCode.Unavailable
            ? RequestOutcome.NotApplied
            : RequestOutcome.Unknown;
        foreach (var request in job.Requests)
        {
            request.Fail(code, outcome, reason, _completions);
        }
    }

    /// <summary>An action, and the frozen state that it takes over.</summary>
    private readonly record struct Mail(Action Action, ISnapshotWriter? Frozen);
}
