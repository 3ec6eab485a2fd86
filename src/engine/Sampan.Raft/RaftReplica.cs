using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Elections;
using Sampan.Raft.Events;
using Sampan.Raft.Log;
using Sampan.Raft.Membership;
using Sampan.Raft.Progress;
using Sampan.Raft.Reads;

namespace Sampan.Raft;

/// <summary>
/// One replica of one group: Raft (Ongaro, "Consensus: Bridging Theory and Practice", 2014) as a pure state machine.
/// Methods are its inputs, <see cref="TakeReady"/> is its only output. It has no clock, threads, I/O or randomness of
/// its own, so a seed repeats a run exactly. One thread at a time may call it; the owner may move it between threads.
/// </summary>
/// <remarks>
/// Expected outcomes are values. After an <see cref="InvariantViolationException"/> the replica's state is not
/// reliable: its owner sends and writes nothing more for it. This file contains the state, the inputs and the dispatch;
/// the other parts contain elections, leading, following and membership.
/// </remarks>
internal sealed partial class RaftReplica
{
    private readonly ReplicaOptions _options;
    private readonly ProtocolOptions _protocol;
    private readonly RoleState _state = new();
    private readonly RaftLog _log;
    private readonly PersistQueue _persist;
    private readonly Outbox _outbox;
    private readonly ConfigurationHistory _history;
    private readonly Replication _replication;
    private readonly ReadIndexes _reads;
    private readonly Removals _removals;
    private readonly ChangeValidation _changes;
    private readonly FollowerLog _follower;
    private readonly LeadershipTransfer _transfer;
    private readonly MessageObjections _objections;
    private readonly ElectionTimer _timer;
    private readonly LeaderContact _contact;
    private readonly VoteTally _tally = new();
    private readonly UncommittedBytes _uncommitted = new();

    /// <summary>
    /// Creates a replica from the state that its store recovered. The replica owns <paramref name="prng"/> from now on.
    /// <paramref name="now"/> is its start time; after it, the replica refuses votes for one election timeout.
    /// </summary>
    /// <exception cref="ArgumentException">An option is out of range; the message names it.</exception>
    public RaftReplica(ReplicaOptions options, ReplicaState state, ILogView log, Prng prng, Instant now)
        : this(options, new ProtocolOptions(), state, log, prng, now)
    {
    }

    internal RaftReplica(
        ReplicaOptions options, ProtocolOptions protocol, ReplicaState state, ILogView log, Prng prng, Instant now)
    {
        options.Validate();
        _options = options;
        _protocol = protocol;
        _log = new RaftLog(state, log);
        Invariant.Holds(_log.LastTerm <= state.HardState.Term || state.HardState.Term == 0);
        Invariant.Holds(state.NeedSnapshotIndex == 0 || state.NeedSnapshotIndex >= _log.Base.Index);
        _state.Advance(now);
        _state.Term = Math.Max(state.HardState.Term, _log.LastTerm);
        _state.Vote = state.HardState.Vote;
        _history = new ConfigurationHistory(state.Configurations);
        _persist = new PersistQueue(options.Group, _log, state.HardState);
        _outbox = new Outbox(options, _state, _log, _persist);
        _replication = new Replication(options, _state, _log, _outbox) { Snapshot = state.Snapshot };
        _changes = new ChangeValidation(options, protocol, _state, _log, _replication.Tracker);
        _transfer = new LeadershipTransfer(options, _state, _history, _replication.Tracker);
        _reads = new ReadIndexes(options, _state, _outbox, _log, _history, _replication);
        _removals = new Removals(options, _state, _log, _outbox, _history);
        _follower = new FollowerLog(options, _state, _log, _persist, _outbox, _history, _removals)
        {
            NeedSnapshotIndex = state.NeedSnapshotIndex,
        };
        _objections = new MessageObjections(options, _state, _log, _reads, _replication.Tracker);
        _timer = new ElectionTimer(options.ElectionTimeout, prng);
        _contact = new LeaderContact(options, startedWithTerm: _state.Term > 0, now);
        Hibernation = new Hibernation(options, _state, _log, _persist, _history, _replication, _timer, _contact);
        Rank();
        StartTimer(now);
        // The process may have stopped between the commit of this replica's removal and its deletion (C14).
        _removals.Committed(_log.Commit, _log.Commit);
    }

    /// <summary>The hibernation of the group at this replica.</summary>
    public Hibernation Hibernation { get; }

    // Whether something is pending that the log does not show.
    private bool IsBusy => _transfer.IsActive || _transfer.IsLeaving || _reads.HasAny || IsRemoved
        || _removals.Deadline != Instant.Never || _follower.NeedSnapshotIndex > 0;

    /// <summary>Whether reads wait for their index.</summary>
    public bool HasOpenReads => _reads.HasAny;

    /// <summary>Whether this replica is removed from the group. Its owner must delete it.</summary>
    public bool IsRemoved => _removals.IsRemoved;

    /// <summary>
    /// A received snapshot that <see cref="Step"/> accepted and that is not installed in the state machine yet. If a
    /// stepped <see cref="MessageKind.Snapshot"/> is not here, the caller may delete the received files.
    /// </summary>
    public SnapshotMeta? AcceptedSnapshot => _persist.Snapshot;

    /// <summary>When <see cref="Tick"/> must be called next; <see cref="Instant.Never"/> if nothing is due.</summary>
    public Instant NextDeadline
    {
        get
        {
            var due = Instant.Min(Instant.Min(_timer.Deadline, _reads.Deadline), _removals.Deadline);
            return _state.IsLeader && !Hibernation.IsActive
                ? Instant.Min(due, Instant.Min(_replication.HeartbeatDue, _transfer.Deadline))
                : due;
        }
    }

    /// <summary>A copy of the replica's current state.</summary>
    public RaftStatus Status => new()
    {
        Replica = _options.Replica,
        Role = _state.Role,
        Leader = _state.Leader,
        HardState = new HardState(_state.Term, _state.Vote, _log.Commit),
        FirstIndex = _log.FirstIndex,
        LastIndex = _log.LastIndex,
        TimeTicks = _log.TimeTicks,
        DurableIndex = _log.DurableIndex,
        AppliedIndex = _log.AppliedIndex,
        Configuration = _history.Newest,
        TransferTarget = _transfer.Target,
        LeaseEnd = _state.IsLeader && MayUseLease ? _reads.LeaseEnd : Instant.Zero,
        Progress = _state.IsLeader ? _replication.Describe() : [],
    };

    private bool MayUseLease => _protocol.CheckQuorum && !_transfer.EndsLease;

    /// <summary>The current role.</summary>
    public Role Role => _state.Role;

    /// <summary>The current term.</summary>
    public ulong Term => _state.Term;

    /// <summary>The term that is on disk.</summary>
    public ulong DurableTerm => _persist.DurableTerm;

    /// <summary>The known leader, if any.</summary>
    public ReplicaId Leader => _state.Leader;

    /// <summary>The index of the first entry in the log.</summary>
    public ulong FirstIndex => _log.FirstIndex;

    /// <summary>The current commit index.</summary>
    public ulong CommitIndex => _log.Commit;

    /// <summary>Everything up to here is durable at this store.</summary>
    public ulong DurableIndex => _log.DurableIndex;

    /// <summary>The last durable entry that no member needs soon. A follower sends none.</summary>
    public ulong ReplicatedIndex => Math.Min(_log.DurableIndex, _replication.Tracker.ReplicatedIndex);

    /// <summary>Bytes of the entries that are not durable at this store; they are kept in memory here.</summary>
    public long UndurableBytes => _log.TailBytes;

    /// <summary>The last index that was reported applied.</summary>
    public ulong AppliedIndex => _log.AppliedIndex;

    /// <summary>The term of the entry at an index of the log; false outside of it.</summary>
    public bool TryGetTerm(ulong index, out ulong term) => _log.TryGetTerm(index, out term);

    /// <summary>The newest configuration at or below an index that the log or its base still knows.</summary>
    public ConfigurationEntry ConfigurationAt(ulong index) => _history.At(index);

    /// <summary>Why no correct member can send this message to a replica in this state; null if one can.</summary>
    public string? ObjectionTo(Message message, Instant now) => _objections.To(message, now);

    /// <summary>
    /// Processes a message of another replica. Messages may be lost, repeated and reordered. The store must have
    /// verified the sender, and <see cref="ObjectionTo"/> must return null. A <see cref="MessageKind.Snapshot"/> is
    /// passed after its files are durable on this store.
    /// </summary>
    public void Step(Message message, Instant now)
    {
        Invariant.Holds(message.Group == _options.Group && message.To == _options.Replica);
        Invariant.Holds(message.From != _options.Replica);
        _state.Advance(now);
        if (!Hibernation.Admits(message, now))
        {
            return;
        }

        switch (message.Kind)
        {
            case MessageKind.Removed:
                _removals.OnMessage(message);
                break;
            case MessageKind.MembershipQuery:
                _removals.AnswerQuery(message);
                break;
            case MessageKind.PreVote:
                HandlePreVote(message);
                break;
            case var _ when message.Term < _state.Term && message.Kind != MessageKind.ReadIndex:
                _outbox.AnswerLowerTerm(message);
                break;
            case var _ when message.Term <= _state.Term || AdoptTerm(message):
                Dispatch(message);
                break;
        }
    }

    /// <summary>
    /// Advances time to <paramref name="now"/>. Call it after the waiting messages; one call covers any number of
    /// missed ticks. It is cheap and does not allocate if nothing is due.
    /// </summary>
    public void Tick(Instant now)
    {
        _state.Advance(now);
        _reads.Tick();
        _removals.Tick();
        if (_state.IsLeader && !Hibernation.IsActive)
        {
            TickLeader();
        }
        else if (_timer.Deadline <= _state.Now && !_timer.MaybeWaitLonger(_contact, _state))
        {
            ElectionDue();
        }
    }

    /// <summary>
    /// All writes up to <paramref name="readyNumber"/> are durable. The number prevents a late report from confirming
    /// newer entries (B12). Reports may be merged to their maximum.
    /// </summary>
    public void Persisted(ulong readyNumber, Instant now)
    {
        _state.Advance(now);
        _persist.Persisted(readyNumber);
        var moved = _log.Persisted(readyNumber);
        if (_persist.IsDurable(_state.Term, _state.Vote))
        {
            OnVoteDurable();
        }

        if (_state.IsLeader && moved)
        {
            _replication.OwnEntriesDurable();
            MaybeCommit();
            MaybeFinishTransfer();
        }
    }

    /// <summary>The state machine has applied everything up to <paramref name="index"/>.</summary>
    public void Applied(ulong index) => _log.Applied(index);

    /// <summary>The entries before this index were deleted. A snapshot or a durable state covers them.</summary>
    public void Compacted(ulong firstIndex)
    {
        Invariant.Holds(firstIndex <= _log.FirstIndex || firstIndex <= _replication.CoveredIndex + 1);
        _log.Compact(firstIndex);
        _history.CompactTo(_log.Base.Index);
    }

    /// <inheritdoc cref="Replication.FindNeeded"/>
    public NeededEntries? FindNeededEntries(ulong firstIndex) => _replication.FindNeeded(firstIndex);

    /// <summary>A snapshot of this store's state machine is durable and may be sent to followers.</summary>
    public void SnapshotTaken(SnapshotMeta meta) => _replication.SnapshotTaken(meta);

    /// <inheritdoc cref="Replication.StateDurable"/>
    public void StateDurable(ulong index, ulong firstSnapshotIndex) =>
        _replication.StateDurable(index, firstSnapshotIndex);

    /// <summary>
    /// Collects the output. Call it at the end of every round, after all inputs: messages are built here, so that
    /// proposals share an append. Returns false and leaves <paramref name="into"/> empty if there is nothing to do.
    /// </summary>
    public bool TakeReady(Ready into, ReadyBudget budget, Instant now)
    {
        _state.Advance(now);
        into.Clear();
        if (_state.IsLeader)
        {
            _reads.SendRound(MayUseLease, IsOnlyVoter());
            _replication.SendAppends();
            if (budget.EndOfRound)
            {
                _replication.SendCommitNotices();
            }
        }

        if (budget.PersistBytes > 0)
        {
            var hardState = new HardState(_state.Term, _state.Vote, _log.Commit);
            into.Persist = _persist.Take(hardState, budget.IsWithoutEntries ? 0 : budget.PersistBytes);
        }

        into.Apply = TakeApply(budget.ApplyEntriesMax);
        _outbox.MoveTo(into);
        _replication.MoveTo(into);
        return into.Outgoing.Count > 0 || into.Persist is not null || into.Apply is not null
            || into.Wanted.Count > 0 || into.Events.Count > 0;
    }

    private ApplyTask? TakeApply(int entriesMax)
    {
        var hasSnapshot = _persist.TryTakeInstalled(out var snapshot);
        if (hasSnapshot)
        {
            Invariant.Holds(snapshot is not null);
            _log.SnapshotHanded(snapshot.Last.Index);
            _replication.Snapshot = snapshot;
        }

        // Entries behind a snapshot must not reach the state machine before it.
        var isBlocked = _follower.NeedSnapshotIndex > 0 || _persist.Snapshot is not null || entriesMax <= 0;
        var committed = isBlocked ? default : _log.TakeForApply(entriesMax);
        if (!hasSnapshot && committed.IsEmpty && !_outbox.HasReadStates)
        {
            return null;
        }

        var task = new ApplyTask(_options.Group) { Snapshot = snapshot, Committed = committed };
        _outbox.MoveTo(task);
        return task;
    }

    // Handles the newer term of a message. Returns whether the message itself must still be processed.
    private bool AdoptTerm(Message message)
    {
        Invariant.Holds(message.Term > _state.Term);
        switch (message.Kind)
        {
            case MessageKind.PreVoteResponse when !message.Reject:
                // The response carries the term of the planned campaign. No replica is in that term yet.
                return true;
            case MessageKind.Vote:
                if (!MayVote() || _removals.Answer(message))
                {
                    return false;
                }

                if (RefusesVote(message))
                {
                    _outbox.SendClaim(_outbox.Plain(MessageKind.VoteResponse, message.From, 0, reject: true));
                    return false;
                }

                BecomeFollower(message.Term, ReplicaId.None);
                return true;
            default:
                var isOfLeader = message.Kind is MessageKind.Append or MessageKind.Heartbeat or MessageKind.Snapshot
                    or MessageKind.Commit;
                BecomeFollower(message.Term, isOfLeader ? message.From : ReplicaId.None);
                return true;
        }
    }

    private void Dispatch(Message message)
    {
        _timer.Votes.Received(message.Kind, _state.Now);
        var handling = MessageTable.For(_state.Role, message.Kind);
        if (handling == MessageHandling.Handle)
        {
            Handle(message);
        }
        else if (handling == MessageHandling.Refuse)
        {
            _reads.Refuse(message);
        }
        else if (handling == MessageHandling.Impossible)
        {
            Invariant.Unreachable($"{_state.Role} of term {_state.Term} received {message}");
        }
    }

    private void Handle(Message message)
    {
        switch (message.Kind)
        {
            case MessageKind.PreVoteResponse:
                HandlePreVoteResponse(message);
                break;
            case MessageKind.Vote:
                HandleVote(message);
                break;
            case MessageKind.VoteResponse:
                HandleVoteResponse(message);
                break;
            case MessageKind.Append:
                HandleAppend(message);
                break;
            case MessageKind.AppendResponse:
                HandleAppendResponse(message);
                break;
            case MessageKind.Heartbeat:
                HandleHeartbeat(message);
                break;
            case MessageKind.HeartbeatResponse:
                HandleHeartbeatResponse(message);
                break;
            case MessageKind.Commit:
                OnLeaderContact(message.From);
                _follower.CommitAcknowledged(message);
                break;
            case MessageKind.Snapshot:
                HandleSnapshot(message);
                break;
            case MessageKind.TimeoutNow:
                HandleTimeoutNow();
                break;
            case MessageKind.ReadIndex:
                _reads.Take(message);
                break;
            case MessageKind.ReadIndexResponse:
                _reads.Answered(message);
                break;
            default:
                Invariant.Unreachable($"no handler for {message.Kind}");
                break;
        }
    }
}
