using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Peers;

/// <summary>An immutable copy of the table's facts, for other workers.</summary>
internal sealed class PeerView
{
    private readonly Handshake _self;
    private readonly IReadOnlyDictionary<StoreId, PeerState> _peers;
    private readonly IReadOnlyList<RecordedStore> _pending;
    private readonly IReadOnlyDictionary<StoreId, Incarnation[]> _known;

    /// <summary>Creates a view of these facts. The caller does not change them afterward.</summary>
    public PeerView(
        Handshake self,
        GroupFacts facts,
        IReadOnlyDictionary<StoreId, PeerState> peers,
        IReadOnlyList<RecordedStore> pending,
        IReadOnlyDictionary<StoreId, Incarnation[]> known)
    {
        _self = self;
        Facts = facts;
        _peers = peers;
        _pending = pending;
        _known = known;
    }

    /// <summary>
    /// The facts that decide what the replicas of this store may do. While they do not change, views share them.
    /// </summary>
    public GroupFacts Facts { get; }

    /// <summary>Why the store is fenced: a recovery excluded it (I-36), or it is an impostor; otherwise null.</summary>
    public string? Fenced => Facts.Fenced;

    /// <summary>
    /// Whether the store is fenced because it is not the store that it claims to be: it has lost its disk, or it is a
    /// copy. A restart does not change that.
    /// </summary>
    public bool IsImpostor { get; init; }

    /// <summary>For each store: the lowest group that has committed its incarnation, and that incarnation.</summary>
    public IReadOnlyDictionary<StoreId, (GroupId Group, Incarnation Incarnation)> Committed { get; init; } =
        new SortedDictionary<StoreId, (GroupId, Incarnation)>();

    /// <summary>Stores that other members may not know yet; see <see cref="Handshake.Contacts"/>.</summary>
    public IReadOnlyList<StoreContact> Contacts { get; init; } = [];

    /// <summary>Connected stores, in ascending order.</summary>
    public IReadOnlyList<StoreId> Connected { get; init; } = [];

    /// <inheritdoc cref="StoreOptions.MayBeReadmitted"/>
    public bool MayBeReadmitted { get; init; }

    /// <summary>Whether a store tried to connect and was refused, here or elsewhere.</summary>
    public bool HasRefused => _pending.Count > 0;

    /// <summary>
    /// The commands of this program that other stores do not know, according to what they told last. Usually there are
    /// none.
    /// </summary>
    public IReadOnlyDictionary<StoreId, IReadOnlyList<CommandNames>> UnknownCommands { get; init; } =
        new SortedDictionary<StoreId, IReadOnlyList<CommandNames>>();

    /// <summary>
    /// The commands of the stores that have told other ones than this program has. Usually none have.
    /// </summary>
    public IReadOnlyDictionary<StoreId, IReadOnlyList<CommandNames>> OtherCommands { get; init; } =
        new SortedDictionary<StoreId, IReadOnlyList<CommandNames>>();

    /// <summary>The addresses of other stores for the transport, the newest first.</summary>
    public IReadOnlyDictionary<StoreId, string[]> Addresses { get; init; } = new SortedDictionary<StoreId, string[]>();

    /// <summary>The recovery generation of this store. Every group that is created on it has the same one.</summary>
    public ulong RecoveryGeneration => _self.RecoveryGeneration;

    /// <summary>
    /// Whether a leader's message may create a replica here. A store without data first joins a recovery generation,
    /// because the leader's generation does not follow from its log (I-36).
    /// </summary>
    public bool MayCreate => Fenced is null && !_self.HoldsNothing;

    /// <summary>The incarnations that a leader may add to a configuration, including this store's, by store.</summary>
    public IReadOnlyList<RecordedStore> Recorded => Facts.Recorded;

    /// <summary>
    /// The facts that this store sends to an accepted store. The hello can have had the proof for a lost incarnation of
    /// it. Without the right one, its replicas would ignore a replica here that asks whether it was removed.
    /// </summary>
    public Handshake Introduce(StoreId receiver) => _self with
    {
        Acquaintance = _peers.TryGetValue(receiver, out var peer)
            && _known.TryGetValue(receiver, out var known) && known.Contains(peer.Incarnation)
                ? MembershipProof.Of(_self, peer.Incarnation)
                : 0,
        RecordedReceiver = Recorded.FirstOrDefault(known => known.Store == receiver).Incarnation,
        Contacts = Contacts,
    };

    /// <summary>
    /// The handshake for a store that is not verified yet. It proves knowledge of the expected incarnation without
    /// revealing it.
    /// </summary>
    /// <param name="receiver">The receiver.</param>
    /// <param name="attempt">
    /// The number of the attempt. If groups expect different incarnations of a store, because not all have replaced
    /// their replica on it yet, each attempt uses one of them.
    /// </param>
    public Handshake Greet(StoreId receiver, ulong attempt = 0) => _self with
    {
        Acquaintance = _known.TryGetValue(receiver, out var known)
            ? MembershipProof.Of(_self, known[new Prng(attempt).NextBelow(known.Length)])
            : 0,
        Expected = Committed.TryGetValue(receiver, out var disk)
            ? new ExpectedDisk(receiver, disk.Group, MembershipProof.Of(_self, disk.Incarnation))
            : default,
        Commands = [],
    };

    /// <summary>
    /// The handshake for a store that a recovery excluded: it contains the generation, and nothing with which the store
    /// could pass for a member (I-39).
    /// </summary>
    public Handshake FencingHandshake => _self with
    {
        Incarnation = new Incarnation(ulong.MaxValue, ulong.MaxValue),
        Boot = new BootId(ulong.MaxValue),
        RecoveredBy = Incarnation.Unbound,
        Commands = [],
    };

    /// <summary>
    /// The incarnation and the address with which a membership change adds a store: of its open connection, else of its
    /// last attempt to connect, else the recorded ones.
    /// </summary>
    public RecordedStore NewcomerAt(StoreId store)
    {
        _peers.TryGetValue(store, out var peer);
        var accepted = new RecordedStore(store, peer.Incarnation) { Address = peer.Address };
        var pendingPeer = _pending.FirstOrDefault(known => known.Store == store);
        return peer.IsConnected ? accepted
            : pendingPeer.Incarnation.IsBound ? pendingPeer
            : accepted.Incarnation.IsBound ? accepted
            : Recorded.FirstOrDefault(known => known.Store == store);
    }

    /// <summary>
    /// Whether a store is connected or has tried to connect. Otherwise <see cref="NewcomerAt"/> may be the incarnation
    /// of a disk that the store has lost.
    /// </summary>
    public bool HasConnected(StoreId store) =>
        (_peers.TryGetValue(store, out var peer) && peer.IsConnected)
        || _pending.Any(known => known.Store == store && known.Incarnation.IsBound);

    /// <summary>Whether a store is connected.</summary>
    public bool IsConnected(StoreId store) => _peers.TryGetValue(store, out var peer) && peer.IsConnected;

    /// <summary>Whether a store is currently accepted, and its state.</summary>
    public bool Accepts(StoreId store, out PeerState state) => _peers.TryGetValue(store, out state);

    /// <summary>
    /// Whether this store's replica of a group votes, campaigns and acknowledges. True if the replica is active or the
    /// committed configuration contains the store's incarnation. Also true for a replica that a leader's message
    /// created, because that leader had verified the store (<see cref="Groups.ReplicaHost"/>). False if the group has
    /// committed another incarnation of this store.
    /// </summary>
    public bool MayAct(GroupId group) =>
        FencedOf(group) is null && !Facts.FencedGroups.Contains(group) && !Facts.Waiting.Contains(group);

    /// <summary>
    /// Whether this store's replica of a group waits for its activation. It then only asks whether it is a member. A
    /// replica from before the store joined a recovery never becomes active. It waits if a readmission can replace it.
    /// </summary>
    public bool IsWaiting(GroupId group) => Fenced is null && !Facts.FencedGroups.Contains(group)
        && (Facts.Waiting.Contains(group) || (MayBeReadmitted && Facts.Overtaken.ContainsKey(group)));

    /// <summary>
    /// Why the store is fenced in a group, as a sentence: a recovery excluded it, or it created the group before it
    /// joined the recovery (I-36); null if it is not fenced.
    /// </summary>
    public string? FencedOf(GroupId group) => Fenced ?? Facts.Overtaken.GetValueOrDefault(group);

    /// <summary>
    /// Whether a connection belongs to the current process run of an accepted store. Acceptance ends when a group
    /// commits another incarnation of the store.
    /// </summary>
    public bool IsAccepted(StoreConnection stream) =>
        _peers.TryGetValue(stream.Store, out var peer) && peer.Boot == stream.Boot;

    /// <summary>
    /// Whether messages of a group may be exchanged with a member: its store is connected with the expected
    /// incarnation. If the configuration contains an incarnation, it must be this one; otherwise the recorded one. A
    /// member that sends messages is active (<see cref="MayAct"/>); one that waits only asks (A16).
    /// </summary>
    /// <param name="member">
    /// The member as in the group's committed configuration, if it is there, otherwise as in the newest one. An
    /// uncommitted incarnation proves nothing for an existing member.
    /// </param>
    public bool MayTalk(in Member member) =>
        _peers.TryGetValue(member.Store, out var peer)
        && (member.Incarnation.IsBound ? peer.Incarnation == member.Incarnation : peer.IsRecorded);
}
