using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Requests;
using Sampan.Raft;
using Sampan.Raft.Events;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Passes committed entries to a replica's state machine in order, with the requests that wait for them. If the state
/// machine's queue is full, entries stay in the log and only their range is kept here (I-50). Group worker only.
/// </summary>
internal sealed class ApplyFeed
{
    // With less than this, the wake-up of a thread and the call cost more than the entries do.
    private const int FewEntries = 16;
    private const long FewBytes = 64 * 1024;

    // Of a long range, the cache may have only a few entries.
    private const ulong ReservedEntriesMax = 1024;

    private readonly StoreWorkers _store;
    private readonly ReplicaHost _host;
    private readonly RaftReplica _core;
    private readonly ProposalTable _proposals;
    private readonly ApplyBudget _budget;
    private readonly Dictionary<ReadTicket, List<PendingRequest>> _reads = [];

    // The snapshots that were handed over and are not known to be installed.
    private readonly List<SnapshotMeta> _installing = [];
    private Queue<ApplyTask> _backlog = new();

    // Whether the next snapshot in the backlog covers the ranges before it, which are no longer in the log.
    private bool _isCovered;

    // Bytes requested from the log reader for the state machine; 0 if none.
    private long _readingBytes;

    // The highest index that a read waits for. It can be above the entries that were handed over.
    private ulong _awaitedIndex;
    private long _queued;
    private long _queuedBytes;
    private bool _hasStopped;

    // Whether the log reader still reads entries that were requested before a pause.
    private bool _isReadOutdated;

    /// <summary>
    /// Creates the feed of a state machine that has applied everything before <paramref name="next"/>.
    /// </summary>
    public ApplyFeed(
        StoreWorkers store,
        ReplicaHost host,
        RaftReplica core,
        ProposalTable proposals,
        ApplyBudget capacity,
        ulong next)
    {
        _store = store;
        _host = host;
        _core = core;
        _proposals = proposals;
        _budget = capacity;
        Next = next;
    }

    /// <summary>The next index to hand over.</summary>
    public ulong Next { get; private set; }

    /// <summary>Whether the state machine gets no entries and snapshots now.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>How many committed entries may still be added.</summary>
    public long Budget
    {
        get
        {
            var count = _queued;
            foreach (var task in _backlog)
            {
                count += (long)task.Committed.Count;
            }

            return _store.Options.ApplyEntriesMax - count;
        }
    }

    /// <summary>Requests that wait for the index of this read.</summary>
    public void Add(ReadTicket ticket, List<PendingRequest> requests) => _reads.Add(ticket, requests);

    /// <summary>Adds newly committed entries and confirmed reads.</summary>
    public void Add(ApplyTask task) => _backlog.Enqueue(task);

    /// <summary>Passes reads to the state machine, which answers them when it has applied an index.</summary>
    public void HandReads(List<PendingRequest> reads, ulong index)
    {
        foreach (var read in reads)
        {
            read.ReadIndex = index;
        }

        _awaitedIndex = Math.Max(_awaitedIndex, index);
        Invariant.Holds(_host.Queue is not null);
        _store.ApplyWorkers.Enqueue(new ApplyWork(_host.Queue) { Reads = reads });
    }

    /// <summary>Subtracts what the state machine has applied.</summary>
    public void Applied(ulong index, long entries, long bytes)
    {
        while (_installing.Count > 0 && _installing[0].Last.Index <= index)
        {
            _installing.RemoveAt(0);
        }

        if (!_hasStopped)
        {
            _queued -= entries;
            Count(-bytes);
        }
    }

    /// <summary>The replica stops: reads fail, and its waiting entries no longer count.</summary>
    public void Stop(RaftErrorCode code, string reason)
    {
        if (_hasStopped)
        {
            return;
        }

        FailReads(code, reason);
        Count(-_queuedBytes);
        _hasStopped = true;
    }

    /// <summary>The recovery has handed over a snapshot that is not installed.</summary>
    public void Uninstalled(SnapshotMeta snapshot) => _installing.Add(snapshot);

    /// <summary>
    /// The apply worker drops everything behind an index (<see cref="ApplyPause"/>), so that returns to the backlog.
    /// Reads fail.
    /// </summary>
    public void Pause(PausedMachine paused)
    {
        var again = new List<ApplyTask>();
        var first = paused.AppliedIndex + 1;
        foreach (var snapshot in _installing)
        {
            again.Add(new ApplyTask(_host.Group) { Snapshot = snapshot });
            first = snapshot.Last.Index + 1;
        }

        again.Add(new ApplyTask(_host.Group) { Committed = new IndexRange(first, Next) });
        _backlog = new Queue<ApplyTask>(again.Concat(_backlog));
        _installing.Clear();
        Next = paused.AppliedIndex + 1;
        IsPaused = true;
        _isReadOutdated = _readingBytes > 0;
        FailReads(paused.Refusal.Code, paused.Refusal.Reason);
    }

    /// <summary>The state machine can continue.</summary>
    public void Resume()
    {
        Invariant.Holds(_host.Queue is not null && IsPaused);
        IsPaused = false;
        _store.ApplyWorkers.Enqueue(new ApplyWork(_host.Queue) { IsResumed = true });
    }

    /// <summary>
    /// Hands over as much as the budget allows. Entries that are no longer in the cache are read from the log first,
    /// and everything behind them waits.
    /// </summary>
    public void Pump()
    {
        Invariant.Holds(_host.Queue is not null);
        while (!IsPaused && _readingBytes == 0 && _backlog.TryPeek(out var task))
        {
            if (task.Snapshot is not null && Next <= task.Snapshot.Last.Index)
            {
                _isCovered = false;
                _proposals.CoveredTo(task.Snapshot.Last);
                Next = task.Snapshot.Last.Index + 1;
                _installing.Add(task.Snapshot);
                _store.ApplyWorkers.Enqueue(new ApplyWork(_host.Queue) { Snapshot = task.Snapshot });
            }

            if (!task.Committed.IsEmpty && !_isCovered && !TryHandOver(task.Committed))
            {
                return;
            }

            HandReads(task);
            _backlog.Dequeue();
        }
    }

    /// <summary>Processes entries from the log reader.</summary>
    public void Take(EntriesRead read)
    {
        Invariant.Holds(_isReadOutdated || read.Range.FirstIndex == Next);
        Count(-_readingBytes);
        _readingBytes = 0;
        if (_isReadOutdated)
        {
            _isReadOutdated = false;
        }
        else if (read.Entries.Length > 0)
        {
            HandOver([.. read.Entries]);
        }
        else
        {
            // Committed entries that are not applied cannot be compacted or overwritten, but a snapshot may have
            // replaced the log. It covers them, and reaches the state machine behind them.
            Invariant.Holds(IsCovered(Next), Next, _core.AppliedIndex);
            _isCovered = true;
        }

        Pump();
    }

    private bool TryHandOver(IndexRange committed)
    {
        Next = Math.Max(Next, committed.FirstIndex);
        while (Next < committed.EndIndex)
        {
            var capacity = _budget.For(_queuedBytes);
            if (capacity <= 0)
            {
                // It continues when some of its entries are applied.
                return false;
            }

            var range = new IndexRange(Next, committed.EndIndex);
            var entries = new List<Entry>((int)Math.Min(range.Count, ReservedEntriesMax));
            if (_host.Cache.Read(range, capacity, entries) == 0)
            {
                _readingBytes = Math.Min(capacity, _store.Options.ReadBytesMax);
                Count(_readingBytes);
                _store.LogReader.Enqueue(_host, ReplicaId.None, range, (int)_readingBytes);
                return false;
            }

            HandOver(entries);
        }

        return true;
    }

    private bool IsCovered(ulong index)
    {
        if (_core.AcceptedSnapshot?.Last.Index >= index)
        {
            return true;
        }

        foreach (var task in _backlog)
        {
            if (task.Snapshot?.Last.Index >= index)
            {
                return true;
            }
        }

        return false;
    }

    private void HandOver(List<Entry> entries)
    {
        Invariant.Holds(_host.Queue is not null && entries.Count > 0);
        var waiters = new List<IResultWaiter?>(entries.Count);
        var (bytes, isAwaited) = (0L, entries[0].Index <= _awaitedIndex);
        foreach (ref readonly var entry in CollectionsMarshal.AsSpan(entries))
        {
            bytes += entry.SizeBytes;
            waiters.Add(entry.Kind == EntryKind.Command ? TakeWaiter(entry) : null);
            isAwaited |= entry.Kind != EntryKind.Command || waiters[^1] is not null;
            _proposals.Committed(entry.Id);
        }

        Next = entries[^1].Index + 1;
        _queued += entries.Count;
        Count(bytes);

        // A leader's clients can wait for the commands of other stores, as consumers of messages do. While more entries
        // are committed, a wait would slow the replica down, because they wait for the budget.
        var mayWait = !isAwaited && _core.Role != Role.Leader && Next > _core.CommitIndex
            && entries.Count <= FewEntries && bytes <= FewBytes && _host.Queue.Machine is IDurableStateMachine;
        _store.ApplyWorkers.Enqueue(new ApplyWork(_host.Queue, entries, waiters) { MayWait = mayWait });
    }

    private IResultWaiter? TakeWaiter(in Entry command)
    {
        var origin = CommandEnvelope.OriginOf(command.Payload.Span);
        if (origin.Store != _store.Options.Store || origin.Boot != _store.Options.Boot
            || _proposals.TakeApplied(origin.Sequence, command.Id) is not { } proposal)
        {
            return null;
        }

        _store.ProposalStages.Committed(proposal);
        return proposal;
    }

    private void HandReads(ApplyTask task)
    {
        foreach (var state in task.Reads)
        {
            if (!_reads.Remove(state.Ticket, out var requests))
            {
                continue;
            }

            if (state.Outcome != ReadOutcome.Confirmed)
            {
                var code = state.Outcome == ReadOutcome.TimedOut ? RaftErrorCode.TimedOut : RaftErrorCode.LeaderChanged;
                Fail(requests, code, "leadership could not be confirmed for the read");
                continue;
            }

            HandReads(requests, state.Index);
        }
    }

    private void Count(long bytes)
    {
        _queuedBytes += bytes;
        _budget.Count(bytes);
    }

    private void FailReads(RaftErrorCode code, string reason)
    {
        foreach (var (_, waiting) in _reads.OrderBy(pair => pair.Key.Term).ThenBy(pair => pair.Key.Counter))
        {
            Fail(waiting, code, reason);
        }

        _reads.Clear();
    }

    private void Fail(List<PendingRequest> reads, RaftErrorCode code, string reason)
    {
        foreach (var read in reads)
        {
            read.Fail(code, RequestOutcome.NotApplied, reason, _store.Completions);
        }
    }
}
