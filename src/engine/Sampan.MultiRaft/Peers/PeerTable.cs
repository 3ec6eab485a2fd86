using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Peers;

/// <summary>
/// Knows the identity of the other stores: decides about handshakes, records an incarnation durably before it answers
/// the first handshake of a store, and tracks which stores have recorded this one. docs/internals/identity.md has the
/// rules, and the reason why a store that lost its disk does no harm (A16, I-26). Not thread-safe: one worker owns it,
/// others read its <see cref="View"/>.
/// </summary>
/// <remarks>
/// Invariant: a store in <c>_live</c> that a local configuration names was accepted with an incarnation that is
/// committed or durably recorded, or whose record is being written. Nothing is recorded about a store that no
/// configuration names (I-39).
/// </remarks>
internal sealed partial class PeerTable
{
    /// <summary>Maximum number of recorded stores.</summary>
    public const int StoresMax = 1024;

    // More than an election timeout, in case that a configuration is appended just before.
    private const int InvitationTicks = 4;

    private readonly Handshake _self;
    private readonly IRecordLog _log;
    private readonly Activation _activation = new();
    private readonly SortedDictionary<StoreId, PeerRecord> _records = [];
    private readonly SortedDictionary<StoreId, LivePeer> _live = [];

    // The newest committed configuration of each group (before the first one, that of the bootstrap marker), and the
    // newest one in its log.
    private readonly GroupMembers _groups = new();

    // Groups that have committed another incarnation of this store.
    private readonly SortedSet<GroupId> _fenced = [];

    // Groups whose local replica began with a bootstrap marker.
    private readonly HashSet<GroupId> _founded = [];

    // Handshakes that wait until it is known whether the connected process of their store still runs.
    private readonly SortedDictionary<StoreId, (Handshake Hello, IHandshakeReply Reply)> _secondProcesses = [];

    // Stores that the settings name.
    private readonly HashSet<StoreId> _listed;
    private readonly PendingPeers _pending = new();

    // Stores that a membership change is about to add, with the address that it names, and for how many ticks.
    private readonly SortedDictionary<StoreId, (string Address, int Ticks)> _invited = [];
    private readonly Dictionary<GroupId, ReplicaId> _own = [];
    private readonly Queue<HelloUpdate> _helloUpdates = new();
    private readonly Queue<Disconnection> _disconnections = new();

    // Groups that were created here before the store joined a recovery, and why they take no part.
    private readonly SortedDictionary<GroupId, string> _overtaken = [];
    private readonly RecoveryState _recovery;

    // Why this store is not the one that it claims to be; null if no peer has proved that.
    private string? _impostor;
    private PeerView? _view;
    private GroupFacts? _facts;

    /// <summary>
    /// Creates a table from the recovered records. The owner then reports the groups (<see cref="Bootstrapped"/>,
    /// <see cref="Committed"/>) before the first handshake.
    /// </summary>
    public PeerTable(
        Handshake self, IRecordLog log, IReadOnlyList<StoreRecord> records, IReadOnlyList<StoreId> listed)
    {
        Invariant.Holds(self.Incarnation.IsBound && self.Store.Value != 0);
        _self = self;
        _log = log;
        _recovery = new RecoveryState(records);
        _listed = [.. listed];
        foreach (var record in records)
        {
            if (record.Kind == StoreRecordKind.PeerIncarnation && record.Incarnation.IsBound)
            {
                _records[record.Peer] = new PeerRecord(record.Incarnation, underWay: 0);
            }
            else if (record.Kind == StoreRecordKind.PeerIncarnation)
            {
                // A recovery excluded the store. Its recorded incarnation no longer protects anything.
                _records.Remove(record.Peer);
            }
        }
    }

    /// <summary>The current facts for other workers.</summary>
    public PeerView View => _view ??= BuildView();

    /// <summary>The facts that this store sends to an accepted store.</summary>
    public Handshake Introduce(StoreId receiver) => View.Introduce(receiver);

    /// <summary>Why a group waits or is fenced, as a sentence; null if none is.</summary>
    public string? Explain()
    {
        if (Fenced is { } fenced)
        {
            return fenced;
        }

        if (_overtaken.Count > 0)
        {
            return _overtaken.First().Value;
        }

        if (_fenced.Count > 0)
        {
            return $"store {_self.Store} is not active in group {_fenced.Min}: the group has recorded another "
                + "incarnation of it, so this store was replaced or lost its data directory";
        }

        if (!_activation.IsWaiting)
        {
            return null;
        }

        return _activation.Explain(_self.Store, RecordedBy())
            ?? $"store {_self.Store} is not active yet: it is writing its activation record";
    }

    /// <summary>Reports a recovered replica. No configuration in its log has a higher generation.</summary>
    public void Found(ulong recoveryGeneration) => Hold(recoveryGeneration);

    /// <summary>
    /// Reports a durable bootstrap marker, written now or recovered; <paramref name="isActive"/> if the activation
    /// record was recovered, too.
    /// </summary>
    public void Bootstrapped(GroupId group, Configuration initial, bool isActive = false)
    {
        if (_groups.CommittedOf(group) is not null)
        {
            return;
        }

        RecordNamedStores(initial);
        _founded.Add(group);
        _own[group] = OwnReplica(initial);
        SetCommitted(group, initial);
        Hold(initial.RecoveryGeneration);
        var others = OtherVoters(initial);
        var needsOthers = !isActive && others.Length > 0;
        if (needsOthers && initial.RecoveryGeneration < _recovery.Generation)
        {
            Overtake(group, initial.RecoveryGeneration, _recovery.Generation);
        }
        else if (needsOthers && !IsCommittedHere(initial))
        {
            _activation.Require(group, OwnReplica(initial), others);
        }

        Reconsider();
    }

    /// <summary>
    /// Reports a committed configuration of a group, new or recovered. Its incarnations override records.
    /// </summary>
    public void Committed(GroupId group, Configuration configuration, ReplicaId own)
    {
        RecordNamedStores(configuration);
        _own[group] = own;
        SetCommitted(group, configuration);
        Hold(configuration.RecoveryGeneration);
        if (IsCommittedHere(configuration))
        {
            _activation.Settle(group);
            _overtaken.Remove(group);
        }

        Reconsider();
    }

    /// <summary>
    /// Reports the newest configuration in a group's log, committed or not. Its members may be needed to commit it.
    /// </summary>
    public void Appended(GroupId group, Configuration newest)
    {
        RecordNamedStores(newest);
        _groups.SetNewest(group, newest);
        Reconsider();
    }

    /// <summary>
    /// A member confirmed that the committed configuration contains this store's incarnation, and the local replica has
    /// durably reached that member's term. The replica becomes active regardless of records (I-45).
    /// </summary>
    public void OnNamed(GroupId group)
    {
        if (_activation.TryTake(group, out var replica))
        {
            Activate(group, replica);
        }
    }

    /// <summary>The settings now name these stores.</summary>
    public void SetListed(IEnumerable<StoreId> stores)
    {
        _listed.Clear();
        _listed.UnionWith(stores);
        _view = null;
    }

    /// <summary>
    /// A membership change that adds a store waits for a connection to it. Until the configuration names the store, it
    /// is accepted like one from the settings. The caller repeats the call while it waits.
    /// </summary>
    public void Invite(StoreId store, string address)
    {
        var isKnown = _invited.TryGetValue(store, out var known);
        if (isKnown || _invited.Count < PendingPeers.Max)
        {
            _invited[store] = (address, InvitationTicks);
            _view = string.Equals(known.Address, address, StringComparison.Ordinal) ? _view : null;
        }
    }

    /// <summary>This store's replica of a group was deleted.</summary>
    public void Removed(GroupId group)
    {
        _groups.Remove(group);
        _fenced.Remove(group);
        _founded.Remove(group);
        _own.Remove(group);
        _activation.Settle(group);
        _overtaken.Remove(group);
        Reconsider();
    }

    /// <summary>
    /// Decides about a handshake: now, or when the store's incarnation is durably recorded. The reply may be called
    /// within this call.
    /// </summary>
    public void Decide(Handshake handshake, IHandshakeReply reply)
    {
        if (handshake.IsQuestion)
        {
            AnswerQuestion(handshake, reply);
            return;
        }

        if (handshake.HasForeignCertificate && !IsProven(handshake))
        {
            reply.Refuse(Refusals.ForeignCertificate(_self, handshake));
            return;
        }

        NoteIfImpostor(handshake);
        if (RefusalOf(handshake) is { } refusal)
        {
            // A store that a recovery excluded must learn it, also if it opened the connection and sent its handshake
            // first.
            var isBehind = handshake.ClusterId == _self.ClusterId && HasCommonProtocol(handshake)
                && handshake.RecoveryGeneration < _recovery.Generation;
            reply.Refuse(refusal, isBehind ? View.FencingHandshake : null);
            return;
        }

        var (store, incarnation) = (handshake.Store, handshake.Incarnation);
        var knowsUs = MembershipProof.IsShown(handshake, _self.Incarnation);
        var decision = DecisionOn(store, incarnation, knowsUs, KnewAnotherDisk(handshake));
        if (decision == PeerDecision.GiveUp)
        {
            GiveUp(Refusals.AnotherDisk(_self.Store, handshake));
        }

        if (RefusalOf(decision, store, incarnation) is { } sentence)
        {
            // The data directory that had recorded this store is lost.
            _live.GetValueOrDefault(store)?.Forgets();
            NotePending(decision, handshake);
            reply.Refuse(sentence);
            return;
        }

        if (MaybeKeepOut(handshake, reply))
        {
            return;
        }

        if (IsNamed(store))
        {
            Record(store, incarnation);
        }

        if (decision == PeerDecision.Accept || IsRecorded(store, incarnation))
        {
            Accept(handshake, reply);
        }
        else
        {
            _records[store].Wait(handshake, reply);
        }
    }

    /// <summary>
    /// Reports an open connection. If its store is no longer accepted, it is closed; otherwise it gets the facts that
    /// only a verified store may know.
    /// </summary>
    public void Opened(StoreConnection connection)
    {
        if (_live.TryGetValue(connection.Store, out var peer) && peer.Boot == connection.Boot)
        {
            peer.OpenStream = connection.Number;
            QueueUpdate(connection.Store);
            _view = null;
        }
        else
        {
            _disconnections.Enqueue(
                new Disconnection(connection.Store, connection.Boot, "the store is no longer accepted"));
        }
    }

    /// <summary>Reports a closed connection.</summary>
    public void Lost(StoreConnection connection)
    {
        if (_live.TryGetValue(connection.Store, out var peer) && peer.Boot == connection.Boot
            && peer.OpenStream == connection.Number)
        {
            peer.OpenStream = 0;
            _view = null;
            DecideOnSecondProcesses();
        }
    }

    /// <summary>Reports a durable record.</summary>
    public void RecordDurable(StoreRecord record)
    {
        if (record.Kind == StoreRecordKind.Admitted)
        {
            _activation.Settle(record.Group);
            _view = null;
            return;
        }

        if (record.Kind == StoreRecordKind.RecoveryGeneration)
        {
            return;
        }

        Invariant.Holds(record.Kind == StoreRecordKind.PeerIncarnation);
        Invariant.Holds(_records.ContainsKey(record.Peer));
        var known = _records[record.Peer];
        Invariant.Holds(known.UnderWay > 0);
        known.UnderWay--;
        if (!known.IsDurable)
        {
            return;
        }

        QueueUpdate(record.Peer);
        _view = null;
        foreach (var (handshake, reply) in known.TakeWaiting())
        {
            // Decide again: a configuration may have been committed in the meantime.
            Decide(handshake, reply);
        }
    }

    /// <summary>
    /// Compares the connection of a received message with the newest one of its store: by process run, then by number.
    /// </summary>
    public StreamOrder Received(StoreConnection from)
    {
        if (!_live.TryGetValue(from.Store, out var peer) || peer.Boot != from.Boot || from.Number < peer.Stream)
        {
            return StreamOrder.Stale;
        }

        var isNewer = from.Number > peer.Stream && peer.Stream != 0;
        peer.Stream = from.Number;
        return isNewer ? StreamOrder.Newer : StreamOrder.Current;
    }

    /// <summary>Processes updated handshake facts of another store.</summary>
    public void Introduced(StoreConnection from, Handshake facts)
    {
        if (facts.Store != from.Store || facts.Boot != from.Boot)
        {
            return;
        }

        if (FencingRefusalOf(facts) is not null)
        {
            // One of the two stores has changed its recovery generation since the handshake. The connection stays open,
            // so the refusal is sent on it, and repeated: a store that the recovery excluded must not continue beside
            // this one.
            _live.Remove(from.Store);
            if (Fenced is null && _recovery.Generation > facts.RecoveryGeneration)
            {
                _helloUpdates.Enqueue(new HelloUpdate(from.Store, Introduce(from.Store)));
            }

            return;
        }

        if (_live.TryGetValue(from.Store, out var peer)
            && peer.Incarnation == facts.Incarnation && peer.Boot == facts.Boot)
        {
            peer.Learn(facts);
            Join(facts);
            NoteContacts(facts);
            Reconsider();
        }
    }

    /// <summary>
    /// Repeats this store's facts to all connected stores, about once per election timeout. A connection loses nothing,
    /// but facts sent between a handshake and its acceptance may be lost.
    /// </summary>
    public void Tick()
    {
        _helloUpdates.Clear();
        _pending.Tick();
        foreach (var peer in _live.Values)
        {
            peer.Tick();
        }

        DecideOnSecondProcesses();
        foreach (var (store, (address, ticks)) in _invited.ToArray())
        {
            _invited[store] = (address, ticks - 1);
            if (ticks <= 1)
            {
                _invited.Remove(store);
                Reconsider();
            }
        }

        QueueUpdates();
    }

    /// <summary>
    /// Takes the next update to send. The owner calls it after every other call until it returns false.
    /// </summary>
    public bool TryTakeHelloUpdate(out HelloUpdate update) => _helloUpdates.TryDequeue(out update);

    /// <summary>
    /// Takes the next connection to close. The owner calls it after every other call until it returns false.
    /// </summary>
    public bool TryTakeDisconnection(out Disconnection disconnection) => _disconnections.TryDequeue(out disconnection);

    // Nothing is recorded about a store that no configuration names (I-39).
    private void NotePending(PeerDecision decision, Handshake other)
    {
        if (decision is PeerDecision.Unknown or PeerDecision.Lost)
        {
            _pending.Note(new StoreContact(other.Store, other.Incarnation, other.Address), isDirect: true);
            _view = null;
        }
    }

    // What another member knows of stores that this one has no connection to. This store decides about their handshakes
    // as about any other.
    private void NoteContacts(Handshake facts)
    {
        foreach (var contact in facts.Contacts)
        {
            var isConnected = _live.TryGetValue(contact.Store, out var peer) && peer.OpenStream > 0;
            if (!isConnected && contact.Store != _self.Store && contact.Incarnation.IsBound)
            {
                _pending.Note(contact, isDirect: false);
            }
        }
    }

    // Records the incarnations of connected stores that the next configuration adds.
    private void RecordNamedStores(Configuration next)
    {
        foreach (var (store, peer) in _live)
        {
            if (Contains(next, member => member.Store == store) && !IsNamed(store))
            {
                Record(store, peer.Incarnation);
            }
        }
    }

    private void SetCommitted(GroupId group, Configuration configuration)
    {
        _groups.SetCommitted(group, configuration);
        if (IsFenced(group, configuration))
        {
            _fenced.Add(group);
        }
        else
        {
            _fenced.Remove(group);
        }
    }

    // Writes a missing record. A record is replaced if no group expects its incarnation any longer. It stays if it
    // protects a member whose incarnation is not committed, even if another group has committed a new one.
    private void Record(StoreId store, Incarnation incarnation)
    {
        var known = _records.GetValueOrDefault(store);
        var isWanted = known is null
            ? _records.Count < StoresMax
            : known.Incarnation != incarnation && MayReplaceRecord(store, incarnation);
        if (!isWanted)
        {
            return;
        }

        foreach (var (_, reply) in known?.TakeWaiting() ?? [])
        {
            reply.Refuse(Refusals.Superseded(store));
        }

        _records[store] = new PeerRecord(incarnation, (known?.UnderWay ?? 0) + 1);
        _view = null;
        _log.Enqueue(new StoreRecord
        {
            Kind = StoreRecordKind.PeerIncarnation,
            Peer = store,
            Incarnation = incarnation,
        });
    }

    private void Accept(Handshake handshake, IHandshakeReply reply)
    {
        var store = handshake.Store;
        if (_live.TryGetValue(store, out var peer) && peer.Incarnation == handshake.Incarnation)
        {
            peer.Begin(handshake);
        }
        else
        {
            _live[store] = new LivePeer(_self, handshake);
        }

        _pending.Forget(store);
        reply.Accept();
        Reconsider();
    }

    private void QueueUpdates()
    {
        // The updates below must contain the current facts.
        _view = null;
        foreach (var store in _live.Keys)
        {
            QueueUpdate(store);
        }
    }

    private void QueueUpdate(StoreId store)
    {
        if (_live.ContainsKey(store))
        {
            _helloUpdates.Enqueue(new HelloUpdate(store, Introduce(store)));
        }
    }

    // Checks accepted stores again, and activates groups whose requirement is met.
    private void Reconsider()
    {
        foreach (var (store, peer) in _live.ToArray())
        {
            var decision = DecisionOn(store, peer.Incarnation, peer.KnowsUs);
            if (RefusalOf(decision, store, peer.Incarnation) is { } refusal)
            {
                _live.Remove(store);
                _disconnections.Enqueue(new Disconnection(store, peer.Boot, refusal));
            }
            else if (_records.ContainsKey(store) && IsNamed(store))
            {
                // The last group may have readmitted the store. New groups need the record of its new incarnation.
                Record(store, peer.Incarnation);
            }
        }

        foreach (var (group, replica) in _activation.IsWaiting ? _activation.TakeMet(RecordedBy()) : [])
        {
            Activate(group, replica);
        }

        _view = null;
    }

    private void Activate(GroupId group, ReplicaId replica) => _log.Enqueue(new StoreRecord
    {
        Kind = StoreRecordKind.Admitted,
        Group = group,
        Replica = replica,
    });
}
