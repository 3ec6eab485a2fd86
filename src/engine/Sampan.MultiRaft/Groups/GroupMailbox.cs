using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// The input queue of a group worker, in three classes with separate limits. Client requests are limited in number and
/// bytes over the whole store until they are answered, and refused as busy (<see cref="OpenRequests"/>). Messages of
/// peers are limited in bytes per peer, and dropped. Completions of the store's own workers are merged into a slot of
/// their replica: they need no space, cannot fail and cannot block, so there is no deadlock between both directions.
/// </summary>
internal sealed class GroupMailbox
{
    private const int GatheredMax = 512;

    // With a slow disk, the followers get proposals before this store has written the earlier ones.
    private static readonly TimeSpan _collectingMax = TimeSpan.FromMilliseconds(2);

    private readonly StoreOptions _options;
    private readonly ICompletionQueue _completions;
    private readonly OpenRequests _open;

    // Guards all fields below. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private readonly Dictionary<StoreId, long> _peerBytes = [];
    private List<PendingRequest> _requests = [];
    private List<PeerInput> _messages = [];
    private List<StoreConnection> _lost = [];
    private List<StoreConnection> _stopped = [];
    private List<Unreachable> _unreachable = [];
    private List<CompletionSlot> _ready = [];
    private List<StoreRecord> _durableRecords = [];
    private List<(StoreRecord Record, string Reason)> _refusedRecords = [];
    private long _droppedMessages;
    private bool _closed;
    private IWorkerHandle? _handle;

    // See Collect. The collected proposals are those in the list that have not woken the worker.
    private Instant _collectingEnd = Instant.Zero;
    private bool _isCollecting;
    private int _collected;

    // See BeginGathering. The end is set by the first round of a gathering.
    private readonly GatheringEnd _gatheringEnd;
    private Instant _gatheringUntil = Instant.Never;
    private int _gatherings;

    /// <summary>An empty mailbox.</summary>
    public GroupMailbox(StoreOptions options, ICompletionQueue completions, OpenRequests open)
    {
        _options = options;
        _open = open;
        _completions = completions;
        _gatheringEnd = new GatheringEnd(this);
    }

    /// <summary>Number of peer messages that were dropped because of the limit.</summary>
    public long DroppedMessages => Interlocked.Read(ref _droppedMessages);

    /// <summary>Sets the worker that reads it, before the start.</summary>
    public void Bind(IWorkerHandle handle) => _handle = handle;

    /// <summary>Called for a client: enqueues a request or refuses it.</summary>
    public void Post(PendingRequest request)
    {
        if (_open.TryAdd(request) is { } refusal)
        {
            request.Fail(refusal.Code, refusal.Outcome, refusal.Message, _completions);
            return;
        }

        request.CopyPayload();
        Put(request);
    }

    /// <summary>Called for a client: adds a read to the open batch of its group, or refuses it.</summary>
    public void Join(JoinedRead read, RequestKind kind, GroupId group, GroupLoad load, PendingRequestPool pool)
    {
        if (_open.Join(read, kind, group, load, pool) is { } opened)
        {
            Put(opened);
        }
    }

    /// <summary>
    /// Called by the transport: enqueues a message. Returns false and drops it if the sender's limit is reached.
    /// Answers to forwarded proposals and within snapshot transfers are always taken: they are small, their number is
    /// limited by the requests, and a lost one would delay its request for long. Small messages have a higher limit
    /// than those with data, and messages that can be refused have a lower one, so that a busy group does not displace
    /// the heartbeats of others.
    /// </summary>
    public bool Receive(StoreConnection from, StoreMessage message, long bytes)
    {
        lock (_gate)
        {
            if (_closed)
            {
                return false;
            }

            _peerBytes.TryGetValue(from.Store, out var waiting);
            if (waiting > 0 && waiting + bytes > BudgetFor(message))
            {
                _droppedMessages++;
                return false;
            }

            _peerBytes[from.Store] = waiting + bytes;
            _messages.Add(new PeerInput(from, message, bytes));
        }

        _handle?.Wake();
        return true;
    }

    /// <summary>
    /// Why <see cref="Receive"/> did not take a forwarded request: too much is waiting, or the worker has ended. Then
    /// the group gets another leader, and the sender repeats the request there.
    /// </summary>
    public RaftErrorCode Refusal
    {
        get
        {
            lock (_gate)
            {
                return _closed ? RaftErrorCode.LeaderChanged : RaftErrorCode.Busy;
            }
        }
    }

    /// <summary>Called by the transport: a connection was closed.</summary>
    public void PeerLost(StoreConnection connection)
    {
        lock (_gate)
        {
            // Each connection is reported once, so the transport limits this list.
            _lost.Add(connection);
        }

        _handle?.Wake();
    }

    /// <summary>Called by the transport: the process that had this connection has probably ended.</summary>
    public void PeerStopped(StoreConnection connection)
    {
        lock (_gate)
        {
            // At most one report for each closed connection.
            _stopped.Add(connection);
        }

        _handle?.Wake();
    }

    /// <summary>Called by the transport: appends of a group to a store were dropped.</summary>
    public void PeerUnreachable(StoreId store, GroupId group)
    {
        var report = new Unreachable(store, group);
        lock (_gate)
        {
            if (_unreachable.Contains(report))
            {
                return;
            }

            _unreachable.Add(report);
        }

        _handle?.Wake();
    }

    /// <summary>Called by the log writer: a record is durable.</summary>
    public void RecordDurable(StoreRecord record)
    {
        if (_handle is { IsDeferred: true })
        {
            Defer(_handle, record);
        }
        else
        {
            Put(record);
        }
    }

    /// <summary>Called by the log writer: a record was refused because of missing space.</summary>
    public void RecordRefused(StoreRecord record, string reason)
    {
        if (_handle is { IsDeferred: true })
        {
            Defer(_handle, record, reason);
        }
        else
        {
            Put(record, reason);
        }
    }

    /// <summary>Called by other workers: merges a completion into a replica's slot.</summary>
    public void Complete<T>(CompletionSlot slot, T value, Action<CompletionSlot, T> merge)
    {
        if (_handle is { IsDeferred: true })
        {
            Defer(_handle, slot, value, merge);
        }
        else
        {
            Merge(slot, value, merge);
        }
    }

    /// <summary>
    /// Called by the group worker: takes all mail and leaves the lists of <paramref name="into"/> in exchange. Messages
    /// that wait for a later round still count.
    /// </summary>
    public void Drain(DrainedMail into)
    {
        into.Clear();
        lock (_gate)
        {
            if (!IsGathering || _collected < _requests.Count)
            {
                (_requests, into.Requests, _collected) = (into.Requests, _requests, 0);
            }

            (_messages, into.Messages) = (into.Messages, _messages);
            (_lost, into.Lost) = (into.Lost, _lost);
            (_stopped, into.Stopped) = (into.Stopped, _stopped);
            (_unreachable, into.Unreachable) = (into.Unreachable, _unreachable);
            (_durableRecords, into.DurableRecords) = (into.DurableRecords, _durableRecords);
            (_refusedRecords, into.RefusedRecords) = (into.RefusedRecords, _refusedRecords);
            _peerBytes.Clear();
            foreach (var (store, bytes) in into.LeftBytes)
            {
                _peerBytes.Add(store, bytes);
            }

            foreach (var slot in _ready)
            {
                slot.IsReady = false;
                into.Completions.Add(slot.Take());
            }

            _ready.Clear();
        }
    }

    /// <summary>
    /// Called by the group worker at the end of a round; returns when its next round must begin at the latest. While
    /// the log writes, new proposals could not be written anyway. So they do not wake the worker, but form one batch,
    /// which needs one sync and one message for each follower. The end of the write wakes the worker.
    /// </summary>
    public Instant Collect(bool isWriting, bool tookRequests, Instant now)
    {
        lock (_gate)
        {
            _collectingEnd = tookRequests ? now.After(_collectingMax) : _collectingEnd;
            _isCollecting = isWriting && now < _collectingEnd;
            if (_gatherings > 0)
            {
                _gatheringUntil = Instant.Min(_gatheringUntil, now.After(_collectingMax));
                _gatherings = now < _gatheringUntil ? _gatherings : 0;
            }

            if (IsGathering)
            {
                return _gatheringUntil;
            }

            return _isCollecting ? _collectingEnd : _collected > 0 ? now : Instant.Never;
        }
    }

    /// <summary>
    /// Called by an apply worker before it completes several proposals. Their callers often send the next ones at once.
    /// These wait until all callers have continued, so that they share one sync. Enqueue the result behind the callers.
    /// </summary>
    public ICompletion BeginGathering()
    {
        lock (_gate)
        {
            _gatheringUntil = _gatherings++ == 0 ? Instant.Never : _gatheringUntil;
            return _gatheringEnd;
        }
    }

    /// <summary>Whether there is mail that must not wait.</summary>
    public bool HasMail
    {
        get
        {
            lock (_gate)
            {
                return _requests.Count + _messages.Count + _lost.Count + _stopped.Count + _unreachable.Count
                    + _ready.Count + _durableRecords.Count + _refusedRecords.Count > _collected;
            }
        }
    }

    /// <summary>
    /// Closes the mailbox when no worker reads it anymore. <see cref="OpenRequests"/> answers the waiting requests.
    /// </summary>
    public void Close()
    {
        lock (_gate)
        {
            _closed = true;
            _requests = [];
            _messages = [];
        }
    }

    // The caller holds the lock. A long batch does not wait for the rest, so that the disk works while callers run.
    private bool IsGathering => _gatherings > 0 && _collected < GatheredMax;

    private void EndGathering()
    {
        lock (_gate)
        {
            _gatherings = Math.Max(_gatherings - 1, 0);
            if (IsGathering || _isCollecting || _collected == 0)
            {
                return;
            }
        }

        _handle?.Wake();
    }

    private long BudgetFor(StoreMessage message) => message switch
    {
        _ when IsAnswer(message) => long.MaxValue,
        { Raft.Entries.Count: 0 } => _options.PeerBytesMax + (_options.PeerBytesMax / 8),
        { Forward.IsAnswer: false } => _options.PeerBytesMax - (_options.PeerBytesMax / 4),
        _ => _options.PeerBytesMax,
    };

    private static bool IsAnswer(StoreMessage message) => message.Forward is { IsAnswer: true }
        || message.Snapshot is
        {
            Kind: SnapshotFrameKind.Credit or SnapshotFrameKind.Done or SnapshotFrameKind.Abort
                or SnapshotFrameKind.Request,
        };

    private void Defer(IWorkerHandle handle, StoreRecord record) => handle.Deliver(() => Put(record));

    private void Defer(IWorkerHandle handle, StoreRecord record, string reason) =>
        handle.Deliver(() => Put(record, reason));

    private void Put(PendingRequest request)
    {
        lock (_gate)
        {
            _requests.Add(request);
            if ((_isCollecting || IsGathering) && request.Kind == RequestKind.Propose)
            {
                _collected++;
                return;
            }
        }

        _handle?.Wake();
    }

    private void Put(StoreRecord record, string reason)
    {
        lock (_gate)
        {
            // One per record that this worker sent, which limits the list.
            _refusedRecords.Add((record, reason));
        }

        _handle?.Wake();
    }

    private void Put(StoreRecord record)
    {
        lock (_gate)
        {
            // One per record that this worker or the peer table sent, which limits the list.
            _durableRecords.Add(record);
        }

        _handle?.Wake();
    }

    private void Defer<T>(IWorkerHandle handle, CompletionSlot slot, T value, Action<CompletionSlot, T> merge) =>
        handle.Deliver(() => Merge(slot, value, merge));

    private void Merge<T>(CompletionSlot slot, T value, Action<CompletionSlot, T> merge)
    {
        lock (_gate)
        {
            merge(slot, value);
            if (!slot.IsReady)
            {
                slot.IsReady = true;
                _ready.Add(slot);
            }
        }

        _handle?.Wake();
    }

    private sealed class GatheringEnd(GroupMailbox mailbox) : ICompletion
    {
        public void Complete() => mailbox.EndGathering();
    }
}
