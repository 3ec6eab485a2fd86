using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;
using Sampan.MultiRaft.Logs;
using Sampan.MultiRaft.Peers;
using Sampan.MultiRaft.Stores;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Runs many replicas on one thread. In a round it takes all mail, passes a limited part to each replica, advances
/// time, takes the <see cref="Raft.Events.Ready"/> of each active replica and distributes its parts. It waits only for
/// its mailbox.
/// </summary>
internal sealed class GroupWorker : IWorker
{
    private static readonly Comparer<ReplicaHost> _byId =
        Comparer<ReplicaHost>.Create(static (left, right) => left.Group.CompareTo(right.Group));

    // What a group may add to the log's queue at once while it is nearly full.
    private const long LowBudgetBytes = 1024 * 1024;

    private readonly StoreWorkers _store;
    private readonly GroupMailbox _mailbox;
    private readonly ReplicaFactory _factory;
    private readonly IdentityWorker _identity;
    private readonly DrainedMail _mail = new();
    private readonly Dictionary<GroupId, ReplicaHost> _byGroup = [];

    // By ascending group ID.
    private readonly List<ReplicaHost> _hosts = [];

    // Replicas with mail for a later round.
    private readonly List<ReplicaHost> _behind = [];
    private readonly TimeSpan _scanInterval;
    private readonly TimeSpan _checkInterval;
    private readonly GroupLifecycle _lifecycle;
    private Instant _scanAt = Instant.Zero;
    private Instant _checkAt = Instant.Zero;

    // When the next round begins at the latest, unless the process is paused or gets no CPU time.
    private Instant _roundAt = Instant.Never;

    // The state of the store with which all replicas were checked last.
    private GroupFacts _checkedWith = GroupFacts.None;
    private bool _wasOutOfSpace;

    // Whether a replica that a caller wants to delete waits for the news of its removal.
    private bool _mayBeRemoved;
    private IReadOnlyList<StoreId> _connected = [];
    private ulong _round;

    // The group that found the log's queue full. It is first in the next round.
    private GroupId _shortOfBudget;

    /// <summary>Creates a worker with the recovered replicas.</summary>
    public GroupWorker(
        string name,
        StoreWorkers store,
        GroupMailbox mailbox,
        WorkerShare share,
        ReplicaFactory factory,
        IdentityWorker identity,
        IEnumerable<ReplicaHost> hosts,
        IReadOnlyDictionary<GroupId, ReplicaId> tombstones)
    {
        Name = name;
        _store = store;
        _mailbox = mailbox;
        Share = share;
        _factory = factory;
        _identity = identity;
        _scanInterval = store.Options.ElectionTimeout / 256;
        _checkInterval = store.Options.ElectionTimeout / 16;
        _lifecycle = new GroupLifecycle(store, mailbox, identity, tombstones);
        foreach (var host in hosts)
        {
            Insert(host);
        }
    }

    /// <inheritdoc/>
    public string Name { get; }

    /// <summary>State that its replicas share.</summary>
    public WorkerShare Share { get; }

    /// <inheritdoc/>
    /// <remarks>
    /// What a replica does with its inputs has this order, over several workers:
    /// 1. Step. The core gets the inputs of the round: <see cref="TakeMail"/>, <see cref="Scan"/> and
    /// <see cref="ReplicaHost.FlushRequests"/>.
    /// 2. Send. <see cref="ReplicaHost.Route"/> takes the core's output and sends the messages that claim nothing about
    /// this store's disk. So followers write a leader's entries at the same time as the leader.
    /// 3. Save. It passes entries, term and vote to <see cref="LogWriter"/>, together with the messages that claim
    /// them. The writer makes a batch of all groups durable. This worker does not wait, and begins its next round.
    /// 4. Release. Only then does the writer send these messages, which are votes and acknowledgments (I-11, I-12), and
    /// report the write to the mailbox. A later round passes this to the core, which then counts the entries as durable
    /// on this store.
    /// 5. Apply. When a majority has an entry, the core releases it, and <see cref="ApplyFeed"/> passes it to the apply
    /// worker, which answers the caller.
    /// </remarks>
    public Instant RunOnce()
    {
        _mailbox.Drain(_mail);
        // Read after the mailbox was drained, so that a pause of the process counts as time before the waiting messages
        // (D5).
        var now = _store.Clock.Now;
        _round++;
        NotePause(now);
        TakeLeft(now);
        TakeMail(now);
        if (_scanAt <= now)
        {
            Scan(now);
        }

        var endOfRound = _behind.Count == 0 && !_mailbox.HasMail;
        var isShortOfBudget = RouteAll(endOfRound, now);
        _store.Transport.Flush();
        Share.Caches.Evict(_hosts);
        _roundAt = !endOfRound ? now : isShortOfBudget ? now.After(_scanInterval) : NextWake(now);
        var collected = _mailbox.Collect(Share.IsWriting, tookRequests: _mail.Requests.Count > 0, now);
        return endOfRound ? Instant.Min(_roundAt, collected) : Instant.Zero;
    }

    /// <summary>Ends all groups after the workers stopped. Clients get the reason.</summary>
    public void End(string reason)
    {
        _mailbox.Close();
        foreach (var host in _hosts)
        {
            host.End(reason);
        }
    }

    // A round that is late by less than a heartbeat interval has missed no heartbeat.
    private void NotePause(Instant now)
    {
        if (_roundAt.After(_store.Options.HeartbeatInterval) < now)
        {
            Share.Contacts.Paused(now.Since(_roundAt), now);
            foreach (var host in _hosts)
            {
                host.Paused(now.Since(_roundAt), now);
            }
        }
    }

    private void TakeLeft(Instant now)
    {
        foreach (var host in _behind)
        {
            while (host.Messages.TryTakeLeft(_round, out var input))
            {
                _mail.LeftBytes[input.From.Store] -= input.Bytes;
                TakeMessage(input, host, now);
            }

            while (host.Requests.TryTakeLeft(_round, out var request))
            {
                TakeRequest(request, host, now);
            }

            host.IsBehind = host.Messages.HasLeft || host.Requests.HasLeft;
        }

        _behind.RemoveAll(static host => !host.IsBehind);
        if (_behind.Count == 0)
        {
            _mail.LeftBytes.Clear();
        }
    }

    /// <summary>
    /// Processes all waiting mail of a group regardless of its share: messages before the end of their connection, and
    /// requests to a deleted replica, which must be answered.
    /// </summary>
    private void TakeAllLeft(ReplicaHost host, Instant now)
    {
        var isThere = _byGroup.ContainsKey(host.Group);
        while (host.Messages.TryTakeLeft(out var input))
        {
            _mail.LeftBytes[input.From.Store] -= input.Bytes;
            TakeMessage(input, isThere ? host : null, now);
        }

        while (host.Requests.TryTakeLeft(out var request))
        {
            TakeRequest(request, isThere ? host : null, now);
        }
    }

    private void Leave(ReplicaHost host)
    {
        if (!host.IsBehind)
        {
            host.IsBehind = true;
            _behind.Add(host);
        }
    }

    private void TakeMail(Instant now)
    {
        foreach (var input in _mail.Messages)
        {
            if (input.Message.Heartbeat is { } heartbeat)
            {
                TakeHeartbeat(input.From, heartbeat, now);
                continue;
            }

            if (!_byGroup.TryGetValue(input.Message.Group, out var host)
                || !input.IsData || host.Messages.MayTake(input, input.Bytes, _round))
            {
                TakeMessage(input, host, now);
            }
            else
            {
                _mail.LeftBytes[input.From.Store] = _mail.LeftBytes.GetValueOrDefault(input.From.Store) + input.Bytes;
                Leave(host);
            }
        }

        TakeLost(now);
        foreach (var report in _mail.Unreachable)
        {
            if (_byGroup.TryGetValue(report.Group, out var host))
            {
                host.PeerUnreachable(report.Store);
            }
        }

        foreach (var completed in _mail.Completions)
        {
            completed.Host.Take(completed, now);
            if (completed.MachineDeleted is not null)
            {
                _lifecycle.ReplicaDeleted(completed.Host, completed.MachineDeleted);
            }
        }

        foreach (var record in _mail.DurableRecords)
        {
            TakeRecord(record, now);
        }

        foreach (var (record, reason) in _mail.RefusedRecords)
        {
            _lifecycle.Refused(record, reason);
        }

        TakeRequests(now);
    }

    private void TakeLost(Instant now)
    {
        foreach (var connection in _mail.Lost)
        {
            foreach (var host in _behind)
            {
                TakeAllLeft(host, now);
            }

            Share.Contacts.Lost(connection);
            foreach (var host in _hosts)
            {
                host.PeerLost(connection, now);
            }

            _store.SnapshotWorker.PeerLost(connection);
        }

        foreach (var connection in _mail.Stopped)
        {
            foreach (var host in _hosts)
            {
                host.PeerStopped(connection.Store, now);
            }
        }
    }

    private void TakeHeartbeat(StoreConnection from, StoreHeartbeat heartbeat, Instant now)
    {
        var change = _identity.Membership.View.IsAccepted(from)
            ? Share.Contacts.Take(from, heartbeat, now)
            : ContactChange.None;
        foreach (var host in change == ContactChange.None ? [] : _hosts)
        {
            if (change == ContactChange.Returned)
            {
                host.Hibernation.StoreReturned(from.Store, now);
            }
            else
            {
                host.Hibernation.StoreLost(from.Store, now);
            }
        }
    }

    private void TakeRequests(Instant now)
    {
        foreach (var request in _mail.Requests)
        {
            if (!_byGroup.TryGetValue(request.Group, out var host)
                || host.Requests.MayTake(request, request.Bytes, _round))
            {
                TakeRequest(request, host, now);
            }
            else
            {
                Leave(host);
            }
        }
    }

    private void TakeMessage(PeerInput input, ReplicaHost? host, Instant now)
    {
        var message = input.Message;
        var view = _identity.Membership.View;
        if (host is null || !host.MayTakePart(input, view))
        {
            Decline(input, isThere: host is not null);
            return;
        }

        if (host.ObjectionTo(message, now) is { } objection)
        {
            // A message from outside never stops the store: the connection of its sender is closed (I-39).
            _store.Transport.Expel(input.From, objection);
            return;
        }

        switch (message.Kind)
        {
            case StoreMessageKind.Raft when message.Raft is not null:
                host.Step(input.From.Store, message.Raft, view.IsWaiting(host.Group), now);
                break;
            case var _ when message.Forward is not null:
                host.TakeForward(input.From.Store, message.Forward, now);
                break;
            case StoreMessageKind.Snapshot when message.Snapshot is not null && host.HasFailed:
                _store.SnapshotWorker.Refuse(input.From, message.Snapshot, "the group has stopped on this store");
                break;
            case StoreMessageKind.Snapshot when message.Snapshot is not null:
                _store.SnapshotWorker.Receive(input.From, host, message.Snapshot);
                break;
            default:
                break;
        }
    }

    /// <summary>
    /// Refuses a message. A store that may have lost votes or acknowledgments takes no part until it is activated
    /// (A16). A leader's message may create a missing group. Senders that wait for an answer get a refusal.
    /// </summary>
    private void Decline(PeerInput input, bool isThere)
    {
        if (input.Message.Forward is { IsAnswer: false })
        {
            var refusal = input.Message.Forward.Refuse(RaftErrorCode.Unavailable);
            _store.Transport.Enqueue(input.From.Store, StoreMessage.Of(refusal));
        }

        if (input.Message.Snapshot is { } frame)
        {
            _store.SnapshotWorker.Refuse(
                input.From, frame, isThere ? "the store is not active in the group" : "the group does not exist yet");
        }

        var view = _identity.Membership.View;
        if (!isThere && view.MayCreate && view.Accepts(input.From.Store, out _))
        {
            _lifecycle.MayCreate(input, view);
        }
    }

    private void TakeRequest(PendingRequest request, ReplicaHost? host, Instant now)
    {
        request.IsBegun = true;
        _store.ProposalStages.Begun(request);
        if (request.Kind == RequestKind.Create)
        {
            _lifecycle.Create(request, exists: host is not null);
        }
        else if (request.Kind is RequestKind.Remove or RequestKind.Abandon)
        {
            _lifecycle.Remove(request, host, now);
            _scanAt = Instant.Zero;
        }
        else if (host is null)
        {
            _lifecycle.FailUnknown(request);
        }
        else
        {
            host.Take(request, _identity.Membership.View, now);
        }
    }

    private void TakeRecord(StoreRecord record, Instant now)
    {
        switch (record.Kind)
        {
            case StoreRecordKind.BootstrapMark when record.Configuration is not null:
                Add(_factory.Bootstrap(
                    record.Group, record.Replica, record.Configuration, _lifecycle.HadReplica(record.Group), _mailbox));
                break;
            case StoreRecordKind.ReplicaCreated:
                Add(_factory.Blank(record.Group, record.Replica, _lifecycle.HadReplica(record.Group), _mailbox));
                break;
            case StoreRecordKind.Tombstone:
                // The deletion ends only when its state machine is deleted, too.
                Remove(record.Group, now);
                _identity.Removed(record.Group);
                return;
            default:
                break;
        }

        _lifecycle.Done(record);
    }

    private void Add(ReplicaHost host)
    {
        Insert(host);
        host.IsActive = true;
        _scanAt = Instant.Zero;
    }

    private void Insert(ReplicaHost host)
    {
        _byGroup.Add(host.Group, host);
        var place = _hosts.BinarySearch(host, _byId);
        Invariant.Holds(place < 0);
        _hosts.Insert(~place, host);
        Share.Schedule.Plan(host);
    }

    private void Remove(GroupId group, Instant now)
    {
        if (_byGroup.Remove(group, out var host))
        {
            _hosts.Remove(host);
            _behind.Remove(host);
            TakeAllLeft(host, now);
            host.Cache.Clear();
            host.Forget();
            _factory.Forget(host);
            Share.Schedule.Remove(host);
        }
    }

    /// <summary>
    /// Checks the replicas that were active or whose timer is due; all of them if the state of the store has changed,
    /// and regularly while replicas wait for their activation.
    /// </summary>
    private void Scan(Instant now)
    {
        _scanAt = now.After(_scanInterval);
        var view = _identity.Membership.View;
        Share.Contacts.Send(view, _store.Transport, now);
        Share.Contacts.DisconnectSilent(_store.Transport, now);
        foreach (var lost in Share.Contacts.TakeLost(now))
        {
            _hosts.ForEach(host => host.Hibernation.StoreLost(lost, now));
        }

        foreach (var store in ReferenceEquals(view.Connected, _connected) ? [] : view.Connected.Except(_connected))
        {
            _hosts.ForEach(host => host.Hibernation.StoreConnected(store, now));
        }

        _connected = view.Connected;
        var isOutOfSpace = _store.IsOutOfSpace;
        var due = Share.Schedule.TakeDue(now);
        var isForAll = !ReferenceEquals(view.Facts, _checkedWith) || isOutOfSpace != _wasOutOfSpace
            || (view.Facts.Waiting.Count > 0 && _checkAt <= now);
        if (isForAll)
        {
            _checkAt = now.After(_checkInterval);
        }

        (_checkedWith, _wasOutOfSpace) = (view.Facts, isOutOfSpace);
        foreach (var host in isForAll ? _hosts : due)
        {
            Check(host, view, isOutOfSpace, now);
        }

        _mayBeRemoved = _lifecycle.AskForRemovals(_byGroup, now);
    }

    /// <summary>
    /// Advances time for a replica if its deadline has passed, and adds known incarnations to its configuration.
    /// </summary>
    private void Check(ReplicaHost host, PeerView view, bool isOutOfSpace, Instant now)
    {
        if (view.Fenced is { } fenced)
        {
            host.GiveUp(fenced);
        }

        if (view.IsWaiting(host.Group))
        {
            if (host.IsNamed(now))
            {
                _identity.Called(host.Group);
            }
        }
        else if (view.MayAct(host.Group))
        {
            if (host.NextDeadline <= now)
            {
                host.Tick(now);
            }

            if (host.MayHaveMissedReplacement(view))
            {
                host.AskMembers(now);
            }

            Share.Schedule.Plan(host);
        }

        if (host.Handle.Status.IsOutOfSpace != isOutOfSpace)
        {
            host.IsActive = true;
        }

        if (host.IsRemoved)
        {
            _lifecycle.Destroy(host);
        }

        host.BindKnown(view);
    }

    /// <summary>
    /// Takes the output of active replicas; returns whether the log's queue was full for any. While it is nearly full,
    /// each gets a part, and the group that got none is first in the next round. Otherwise the first groups would
    /// always take all of it (I-52).
    /// </summary>
    private bool RouteAll(bool endOfRound, Instant now)
    {
        var wasShortOfBudget = _shortOfBudget.Value > 0;
        var active = Share.Schedule.TakeActive(first: _shortOfBudget);
        _shortOfBudget = default;
        foreach (var host in active)
        {
            var capacity = _store.LogWriter.BudgetBytes;
            var hasCapacity = capacity > 0 && !_store.LogWriter.MustSaveSpace;
            // For a replica without work in this round, the previous round was the last.
            var isAtEnd = endOfRound || !host.IsActive;
            Route(host, wasShortOfBudget ? Math.Min(capacity, LowBudgetBytes) : capacity, isAtEnd, now);
            host.IsActive = !hasCapacity;
            if (!isAtEnd)
            {
                Share.Schedule.Activate(host);
            }

            _shortOfBudget = hasCapacity || _shortOfBudget.Value > 0 ? _shortOfBudget : host.Group;
        }

        return _shortOfBudget.Value > 0;
    }

    private void Route(ReplicaHost host, long capacity, bool endOfRound, Instant now)
    {
        host.FlushRequests(now);
        host.Route(capacity, endOfRound, now);
        if (host.TryTakeCommittedConfiguration(out var committed))
        {
            _identity.Committed(host.Group, committed, host.Replica);
        }

        if (host.TryTakeNewestConfiguration(out var newest))
        {
            _identity.Appended(host.Group, newest);
        }

        host.CountUndurable();
        host.PublishStatus();
        Share.Schedule.Plan(host);
    }

    private Instant NextWake(Instant now)
    {
        var check = _checkedWith.Waiting.Count > 0 ? _checkAt
            : _mayBeRemoved ? now.After(_checkInterval)
            : Share.Schedule.HasUnchecked ? now.After(_store.Options.ElectionTimeout / 4)
            : Instant.Never;
        var heartbeat = Share.Contacts.NextDue(_identity.Membership.View);
        // Nothing notifies the worker of a new state of the store, and all its groups may hibernate.
        check = Instant.Min(check, now.After(_store.Options.ElectionTimeout));
        var wake = Instant.Min(Instant.Min(Share.Schedule.NextDue, heartbeat), check);
        return Instant.Max(wake, Instant.Max(_scanAt, now));
    }
}
