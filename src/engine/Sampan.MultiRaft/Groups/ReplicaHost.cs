using System.Diagnostics.CodeAnalysis;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Requests;
using Sampan.MultiRaft.Logs;
using Sampan.MultiRaft.Membership;
using Sampan.MultiRaft.Peers;
using Sampan.Raft;
using Sampan.Raft.Events;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// One replica on this store: the core and the state that a group worker keeps for it. Group worker only, except for
/// <see cref="Slot"/>, <see cref="Mailbox"/> and <see cref="Handle"/>.
/// </summary>
/// <remarks>
/// The inputs of a round are collected first and reach the core in a fixed order: messages, completions, time,
/// proposals, requests for the leader, reads. Then one <see cref="Ready"/> is taken and distributed. This file contains
/// the inputs; the part Readys contains the output and the status, and the part Ends stops the replica.
/// </remarks>
internal sealed partial class ReplicaHost
{
    private readonly StoreWorkers _store;
    private readonly RaftReplica _core;
    private readonly ReplicaId _replica;
    private readonly EntryCache _cache;
    private readonly WorkerShare _share;
    private readonly ProposalTable _proposals;
    private readonly GroupPeers _peers;
    private readonly RoundProposals _roundProposals;
    private readonly ReplicaReads _reads;
    private readonly LeaderRequests _leaderRequests;
    private readonly CommitNotices _notices = new();
    private readonly Ready _ready = new();
    private readonly ApplyFeed _applies;
    private readonly ReplicaSnapshots _snapshots;
    private readonly StatusWatchers _watchers;
    private readonly MemberDescriptions _descriptions;

    private long _undurableBytes;
    private bool _isActive;
    private ReplicaId _lastLeader;
    private bool _statusDirty = true;

    // While this replica waits for its activation: the term in which a member confirmed that the committed
    // configuration contains this store's incarnation.
    private ulong _namedIn;

    // It never became active, and a leader has given its store a later replica.
    private bool _isSuperseded;

    // It is being deleted, perhaps on request, although it is still a member.
    private bool _isDestroyed;
    private string? _failure;
    private bool _isFailed;
    private Configuration? _committedConfiguration;
    private Configuration? _newestConfiguration;

    /// <summary>
    /// Creates the host of a replica with this initial state; <paramref name="share"/> belongs to its group worker.
    /// </summary>
    public ReplicaHost(
        StoreWorkers store,
        GroupMailbox mailbox,
        WorkerShare share,
        ReplicaOptions options,
        ReplicaState state,
        Prng prng)
    {
        _store = store;
        _replica = options.Replica;
        _share = share;
        Group = options.Group;
        Mailbox = mailbox;
        Slot = new CompletionSlot(this);
        _cache = new EntryCache(share.Caches);
        _proposals = new ProposalTable(store.Completions, share.Sequences);
        _core = new RaftReplica(options, state, _cache, prng, store.Clock.Now);
        _snapshots = new ReplicaSnapshots(store, share, this, _core);
        _applies = new ApplyFeed(store, this, _core, _proposals, share.ApplyBudget, state.AppliedIndex + 1);
        _peers = new GroupPeers(_core);
        _roundProposals = new RoundProposals(store, share, this, _core, _proposals, _peers, _applies);
        _reads = new ReplicaReads(store, this, _core, _applies, state);
        _leaderRequests = new LeaderRequests(store, share, this, _core, _proposals, _peers, _reads);
        Hibernation = new GroupHibernation(store, share.Contacts, this, _core, _peers);
        Pause = new ReplicaPause(store, this, _core);
        _watchers = new StatusWatchers(store.Completions);
        _descriptions = new MemberDescriptions(store, _core, Hibernation);
        Handle = new RaftGroup(
            Group, store.Options, mailbox, share.Pool, store.ProposalStages, DescribeStatus())
        { Core = _core, Slot = Slot };
    }

    /// <summary>The group.</summary>
    public GroupId Group { get; }

    /// <summary>This store's replica.</summary>
    public ReplicaId Replica => _replica;

    /// <summary>The mailbox of its group worker.</summary>
    public GroupMailbox Mailbox { get; }

    /// <summary>Completions of other workers for it.</summary>
    public CompletionSlot Slot { get; }

    /// <summary>The public handle of the group.</summary>
    public RaftGroup Handle { get; }

    /// <summary>The hibernation of the group.</summary>
    public GroupHibernation Hibernation { get; }

    /// <summary>What it does while its state machine is paused.</summary>
    public ReplicaPause Pause { get; }

    /// <summary>Its cached entries.</summary>
    public EntryCache Cache => _cache;

    /// <summary>The queue of its state machine. The creator of the host sets it once.</summary>
    public ApplyQueue? Queue { get; set; }

    private bool IsClosing => Queue?.Guarded?.IsClosing == true;

    /// <summary>Whether it has stopped and accepts nothing.</summary>
    public bool HasFailed => _failure is not null;

    /// <summary>
    /// Sets the intact snapshots after recovery, in ascending order. The identity worker has read the log up to
    /// <paramref name="storedCommit"/>, so it must learn of a later configuration that recovery has proven committed.
    /// </summary>
    public void Recovered(IReadOnlyList<SnapshotMeta> snapshots, ulong storedCommit)
    {
        _snapshots.Recovered(snapshots);
        var committed = _core.ConfigurationAt(_core.CommitIndex);
        if (committed.Index > storedCommit)
        {
            _committedConfiguration = committed.Configuration;
            IsActive = true;
        }
    }

    /// <summary>The snapshot with which the core has started did not fit, so it is installed again later.</summary>
    public void InstallLater(SnapshotMeta snapshot, StorageFullException cause)
    {
        Invariant.Holds(Queue is not null);
        _store.SnapshotWorker.KeptLog(Group, snapshot.Last);
        _applies.Uninstalled(snapshot);
        Queue.Pause.InstallFailed(cause);
        Queue.Pause.Update();
    }

    /// <summary>Whether it was removed from its group and must be deleted.</summary>
    public bool IsRemoved => _core.IsRemoved || _isSuperseded;

    /// <summary>Snapshot worker only: its tombstone is being written, and no record may follow it.</summary>
    public bool IsDeleted { get; set; }

    /// <summary>Whether an input of this round may have produced output.</summary>
    public bool IsActive
    {
        get => _isActive;
        set
        {
            _isActive = value;
            if (value)
            {
                _share.Schedule.Activate(this);
            }
        }
    }

    /// <summary>Set by <see cref="ReplicaSchedule"/>: whether it is in the list of active replicas.</summary>
    public bool IsListed { get; set; }

    /// <summary>Set by <see cref="ReplicaSchedule"/>: whether it was active since the last check.</summary>
    public bool IsUnchecked { get; set; }

    /// <summary>Set by <see cref="ReplicaSchedule"/>: when it is visited for its timer.</summary>
    public Instant TimerAt { get; set; } = Instant.Never;

    /// <summary>When its next timer is due.</summary>
    public Instant NextDeadline =>
        _failure is null
            ? Instant.Min(
                Instant.Min(Instant.Min(_core.NextDeadline, _notices.Due), _reads.Due),
                Instant.Min(
                    Instant.Min(_leaderRequests.Due, _proposals.Due),
                    Instant.Min(Pause.Due, _snapshots.Compaction.Due)))
            : Instant.Never;

    /// <summary>Entries up to here can be read from the log and may be removed from the cache.</summary>
    public ulong DurableIndex => _core.DurableIndex;

    /// <summary>Whether some of its mail waits for a later round.</summary>
    public bool IsBehind { get; set; }

    /// <summary>Its share of a round's messages.</summary>
    public RoundShare<PeerInput> Messages { get; } = new();

    /// <summary>Its share of a round's requests.</summary>
    public RoundShare<PendingRequest> Requests { get; } = new();

    /// <summary>
    /// Why the group has no leader here, for the end of a message; empty if that is not known. A caller sees no other
    /// output of the store.
    /// </summary>
    public string WhyWaiting => _core.Leader == ReplicaId.None && !_store.Membership.View.MayAct(Group)
        ? $", because {_store.Membership.Waiting ?? "this store is not active in the group yet"}"
        : string.Empty;

    /// <summary>If this replica leads, completes the descriptions of the members.</summary>
    public void BindKnown(PeerView view)
    {
        if (_failure is null)
        {
            _descriptions.Update(view);
        }
    }

    /// <summary>
    /// Whether this replica may process a message: its store is active in the group, or waits for its activation and
    /// learns from messages; and the sender is accepted.
    /// </summary>
    public bool MayTakePart(PeerInput input, PeerView view) =>
        (view.MayAct(Group) || (view.IsWaiting(Group) && input.Message.Raft is not null))
        && _peers.IsAccepted(input, view);

    /// <summary>
    /// Asks the members while this replica waits for its activation. Returns true when a member has confirmed the
    /// membership and this replica has durably reached that member's term. In an earlier term, a former incarnation of
    /// this store may have voted (I-45).
    /// </summary>
    public bool IsNamed(Instant now)
    {
        AskMembers(now);
        return _namedIn > 0 && _core.DurableTerm >= _namedIn;
    }

    /// <summary>
    /// Asks the members whether this replica is one, and for their configuration, at most once per election timeout.
    /// </summary>
    public void AskMembers(Instant now) => IsActive |= _core.QueryRemoval(ReplicaId.None, now);

    /// <summary>
    /// Whether this replica has no leader while a store is refused. That store may have replaced its lost disk, and
    /// lead: the newest configuration here need not name it.
    /// </summary>
    public bool MayHaveMissedReplacement(PeerView view) =>
        _core.Leader == ReplicaId.None && _failure is null && view.HasRefused;

    /// <summary>Why no correct member can send this message; null if one can (I-39).</summary>
    public string? ObjectionTo(StoreMessage message, Instant now)
    {
        var raft = message.Raft ?? message.Snapshot?.Message;
        return raft is not null && raft.To == _replica && _failure is null ? _core.ObjectionTo(raft, now) : null;
    }

    /// <summary>Takes the newest committed configuration, if it changed since the last call.</summary>
    public bool TryTakeCommittedConfiguration([NotNullWhen(true)] out Configuration? committed)
    {
        committed = _committedConfiguration;
        _committedConfiguration = null;
        return committed is not null;
    }

    /// <summary>
    /// Takes the newest configuration of the log, committed or not, if it changed since the last call.
    /// </summary>
    public bool TryTakeNewestConfiguration([NotNullWhen(true)] out Configuration? newest)
    {
        newest = _newestConfiguration;
        _newestConfiguration = null;
        return newest is not null;
    }

    /// <summary>
    /// Processes a message of another replica; <paramref name="isWaiting"/> if this one waits for its activation and
    /// only learns whether it is a member.
    /// </summary>
    public void Step(StoreId from, Message message, bool isWaiting, Instant now)
    {
        var isForLater = message.To.CompareTo(_replica) > 0
            && message.Kind is MessageKind.Append or MessageKind.Heartbeat;
        // A replica whose state machine failed sends nothing, but still learns of its removal, so that its store can
        // get another replica of the group.
        var isTaken = _failure is null || (_isFailed && (isForLater || message.Kind == MessageKind.Removed));
        if (!isTaken || (message.To != _replica && !isForLater))
        {
            return;
        }

        Hibernation.WakeFor(from, message, now);
        _peers.Heard(message.From, from);
        IsActive = true;
        if (isForLater || (isWaiting && message.Kind is not (MessageKind.Removed or MessageKind.Member)))
        {
            _isSuperseded |= isForLater && isWaiting;
            _core.QueryRemoval(message.From, now);
            return;
        }

        if (message is { Kind: MessageKind.Member, Configuration: { } members } && BindsThis(members))
        {
            _namedIn = message.Term;
        }

        if (message.Configuration is not null)
        {
            _peers.LearnNew(message.Configuration);
            // The leader may be on a store that replaced its lost disk. It cannot send the log before it is accepted.
            var isNewer = message.Index > _core.Status.Configuration.Index;
            _newestConfiguration = message.Kind == MessageKind.Member && isNewer
                ? message.Configuration
                : _newestConfiguration;
        }

        if (message.Kind == MessageKind.ReadIndex)
        {
            _notices.Needed(now);
        }

        if (message.Kind == MessageKind.TimeoutNow && Pause.Refusal is not null)
        {
            // Otherwise paused replicas would pass the leadership to each other without end.
            return;
        }

        if (message.Entries.Count == 0 || !(_share.IsLogBehind || IsClosing))
        {
            _core.Step(message, now);
        }
    }

    /// <summary>Processes the completions of other workers.</summary>
    public void Take(Completed completed, Instant now)
    {
        IsActive = true;
        _applies.Applied(completed.AppliedIndex, completed.AppliedEntriesReturned, completed.AppliedBytesReturned);
        if (completed.Failure is var (reason, cause))
        {
            Fail(reason, cause);
        }

        if (completed.PersistedNumber > 0)
        {
            _core.Persisted(completed.PersistedNumber, now);
        }

        if (_failure is not null)
        {
            _snapshots.Refuse(completed, _failure);
            return;
        }

        if (completed.AppliedIndex > _core.AppliedIndex)
        {
            _core.Applied(completed.AppliedIndex);
            _statusDirty = true;
        }

        TakePause(completed, now);
        foreach (var read in completed.Reads)
        {
            if (read.Peer == ReplicaId.None)
            {
                _applies.Take(read);
            }
            else
            {
                _core.EntriesAvailable(read.Peer, read.Range, read.Entries);
            }
        }

        if (completed.HasSnapshotProgressed)
        {
            _leaderRequests.SnapshotProgressed(now);
        }

        if (completed.CompactedFirstIndex > 0)
        {
            _core.Compacted(completed.CompactedFirstIndex);
            _statusDirty = true;
        }

        _snapshots.Take(completed, now);
    }

    /// <summary>Advances time.</summary>
    public void Tick(Instant now)
    {
        if (_failure is null)
        {
            IsActive = true;
            Hibernation.MayBegin(_descriptions.AreComplete && _leaderRequests.Due == Instant.Never, now);
            _proposals.Tick(now);
            Pause.Tick(now);
            _core.Tick(now);
        }
    }

    /// <summary>The worker did not run for this long, until now.</summary>
    public void Paused(TimeSpan length, Instant now) => _core.Paused(length, now);

    /// <summary>The connection to a store was lost.</summary>
    public void PeerLost(StoreConnection connection, Instant now)
    {
        foreach (var replica in _peers.On(connection.Store))
        {
            _core.PeerUnreachable(replica);
            _proposals.LeaderLost(replica, RaftErrorCode.ConnectionLost);
            _peers.Lost(replica);
            IsActive |= !_core.Hibernation.IsActive;
        }

        Hibernation.StoreLost(connection.Store, now);
    }

    /// <summary>
    /// The process of a store has probably ended. This matters if the group's leader was there and has sent nothing
    /// since its connection was lost.
    /// </summary>
    public void PeerStopped(StoreId store, Instant now)
    {
        var leader = _core.Leader;
        if (_failure is null && _peers.IsCutOff(leader) && _peers.TryGetStore(leader, out var from) && from == store)
        {
            IsActive = true;
            Hibernation.Wake(now);
            _core.LeaderStopped(leader, now);
        }
    }

    /// <summary>Appends to a store were dropped.</summary>
    public void PeerUnreachable(StoreId store)
    {
        foreach (var replica in _peers.On(store))
        {
            _core.PeerUnreachable(replica);
            IsActive = true;
        }
    }

    /// <summary>Processes a client's request. The view has the incarnations for new members.</summary>
    public void Take(PendingRequest request, PeerView view, Instant now)
    {
        if (request.Kind == RequestKind.Watch)
        {
            _watchers.Add(request, Handle.Status);
            return;
        }

        if (_failure is not null)
        {
            // Other stores have replicas of a group that has removed this one.
            var code = IsRemoved || _isDestroyed ? RaftErrorCode.UnknownGroup : RaftErrorCode.Poisoned;
            request.Fail(code, RequestOutcome.NotApplied, _failure, _store.Completions);
            return;
        }

        IsActive = true;
        if (request.Kind is not (RequestKind.ReadLocal or RequestKind.Snapshot))
        {
            Hibernation.Use(now);
        }

        switch (request.Kind)
        {
            case RequestKind.Propose:
                _roundProposals.Add(request);
                break;
            case RequestKind.Read:
                _reads.Add(request);
                break;
            case RequestKind.ReadLocal:
                _reads.ReadLocal(request, view);
                break;
            case RequestKind.ChangeMembership:
            case RequestKind.Transfer:
            case RequestKind.ReadFromLeader:
                _leaderRequests.Add(new ControlCall(_store, request));
                break;
            case RequestKind.ContinueAlone:
                ForcedConfiguration.Execute(_store, _core, request, now);
                break;
            case RequestKind.ApplyWholeLog:
                ForcedConfiguration.ApplyWholeLog(_store, _core, request, now);
                break;
            case RequestKind.Snapshot:
                Invariant.Holds(Queue is not null);
                _store.ApplyWorkers.Enqueue(new ApplyWork(Queue) { SnapshotRequest = request });
                break;
            default:
                Invariant.Unreachable($"a {request.Kind} is no request of a replica");
                break;
        }
    }

    /// <summary>Processes a request that another store forwarded, or the leader's answer to a local one.</summary>
    public void TakeForward(StoreId from, ForwardedProposal forward, Instant now)
    {
        Hibernation.Use(now);
        if (forward.IsAnswer)
        {
            _roundProposals.TakeAnswer(from, forward);
            return;
        }

        if (!_roundProposals.IsNew(forward))
        {
            return;
        }

        _notices.Needed(now);
        if (_failure is not null || _core.Role != Role.Leader || IsClosing)
        {
            _store.Transport.Enqueue(from, StoreMessage.Of(forward.Refuse(RaftErrorCode.LeaderChanged)));
        }
        else if (forward.Control is { } request)
        {
            _leaderRequests.Add(new ControlCall(_store, forward, request));
        }
        else
        {
            _roundProposals.Add(from, forward);
        }
    }

    /// <summary>
    /// Passes the round's requests to the core or to the leader. Proposals are first, because their sequence numbers
    /// are lower than those that forwarded requests for the leader get; reads are last, because queries become reads.
    /// </summary>
    public void FlushRequests(Instant now)
    {
        var view = _store.Membership.View;
        if (_snapshots.IsTakingWanted)
        {
            _leaderRequests.SnapshotProgressed(now);
        }

        _leaderRequests.Continue(view, now);
        if (_roundProposals.MaybeAppend(view) && Queue?.Machine is IDurableStateMachine)
        {
            // The followers of other state machines apply at once, for their watchers and local reads.
            _notices.Appended(now);
        }

        _leaderRequests.Flush(view, now);
        _reads.Flush(now);
    }

    /// <summary>Updates the bytes of its log that are not durable; 0 after it has stopped.</summary>
    public void CountUndurable()
    {
        var bytes = _failure is null ? _core.UndurableBytes : 0;
        _share.GrowUndurable(bytes - _undurableBytes);
        _undurableBytes = bytes;
    }

    private void TakePause(Completed completed, Instant now)
    {
        if (completed.Paused is { } paused)
        {
            _applies.Pause(paused);
            _roundProposals.FailLocal(paused.Refusal);
        }

        if (completed.HasResumed)
        {
            _applies.Resume();
            Pause.End();
        }
        else if (completed.Paused is { Refusal: var refusal })
        {
            Pause.Begin(refusal, now);
        }
    }

    private bool BindsThis(Configuration configuration) => configuration.TryGetMember(_replica, out var member)
        && member.Store == _store.Options.Store && member.Incarnation == _store.Options.Incarnation;
}
