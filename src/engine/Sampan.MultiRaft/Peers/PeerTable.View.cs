using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Peers;

/// <content>Queries, and the view for other workers.</content>
internal sealed partial class PeerTable
{
    private PeerView BuildView()
    {
        var peers = new SortedDictionary<StoreId, PeerState>();
        foreach (var (store, peer) in _live)
        {
            peers.Add(
                store,
                new PeerState(
                    peer.Incarnation,
                    peer.Boot,
                    IsRecorded(store, peer.Incarnation),
                    peer.KnowsUs,
                    IsConnected: peer.OpenStream > 0)
                {
                    Address = peer.Address,
                });
        }

        var recorded = _records.Where(pair => pair.Value.IsDurable)
            .Select(pair => new RecordedStore(pair.Key, pair.Value.Incarnation)
            {
                Address = AddressOf(pair.Key, pair.Value.Incarnation),
            })
            .Append(new RecordedStore(_self.Store, _self.Incarnation) { Address = _self.Address })
            .OrderBy(known => known.Store);
        _facts = (_facts ?? GroupFacts.None).Update(
            Fenced, _overtaken, _activation.Groups, _fenced, [.. recorded]);
        return new PeerView(_recovery.Sign(_self), _facts, peers, [.. _pending.All], KnownIncarnations())
        {
            Addresses = KnownAddresses(out var contacts),
            Contacts = contacts,
            MayBeReadmitted = MayBeReadmitted,
            IsImpostor = _impostor is not null,
            Committed = CommittedDisks(),
            UnknownCommands = _live.Where(pair => pair.Value.UnknownCommands.Count > 0)
                .ToDictionary(pair => pair.Key, pair => pair.Value.UnknownCommands),
            OtherCommands = _live.Where(pair => pair.Value.OtherCommands.Count > 0)
                .ToDictionary(pair => pair.Key, pair => pair.Value.OtherCommands),
            Connected = [.. _live.Where(pair => pair.Value.OpenStream > 0).Select(pair => pair.Key)],
        };
    }

    private void AnswerQuestion(Handshake question, IHandshakeReply reply)
    {
        if (HasCommonProtocol(question))
        {
            reply.Refuse(string.Empty, DescribeMembers());
        }
        else
        {
            reply.Refuse(Refusals.ProtocolOfNewcomer(_self, question));
        }
    }

    /// <summary>
    /// The answer to a new store: the members of the groups on this store. It contains no incarnation, with which the
    /// other side could pass for a member.
    /// </summary>
    private Handshake DescribeMembers()
    {
        var started = View.FencingHandshake.Incarnation;
        return View.FencingHandshake with
        {
            Contacts =
            [
                .. _groups.Stores.Select(store => new StoreContact(
                    store,
                    store == _self.Store || _records.ContainsKey(store) || CommittedIncarnations(store).Count > 0
                        ? started
                        : Incarnation.Unbound,
                    store == _self.Store ? _self.Address : View.Addresses[store].FirstOrDefault())),
            ],
        };
    }

    private string? AddressOf(StoreId store, Incarnation incarnation) =>
        _live.TryGetValue(store, out var peer) && peer.Incarnation == incarnation ? peer.Address : null;

    // The address that a store reported itself is the newest one. A store without a replica has no configurations. So
    // it keeps the addresses of all stores that it accepts, and tells them about each other: a new member may know only
    // this one. Otherwise the contacts are stores that tried to connect, and connected ones that no configuration
    // describes completely yet, because a leader may have to add one that does not know it. Usually there are none.
    private SortedDictionary<StoreId, string[]> KnownAddresses(out StoreContact[] contacts)
    {
        var known = new SortedDictionary<StoreId, string[]>();
        var incomplete = new List<StoreContact>(_pending.Current);
        var pending = _pending.All.ToDictionary(one => one.Store, one => one.Address);
        foreach (var store in _groups.Stores.Where(store => store != _self.Store))
        {
            var members = _groups.On(store);
            var peer = _live.GetValueOrDefault(store);
            var reported = peer?.Address;
            string?[] addresses = [reported, .. ConfiguredAddresses(store), pending.GetValueOrDefault(store)];
            known[store] = [.. addresses.OfType<string>().Distinct(StringComparer.Ordinal)];
            if (peer is { OpenStream: > 0 } && members.Any(member => !member.Incarnation.IsBound
                || !string.Equals(member.Address, reported ?? member.Address, StringComparison.Ordinal)))
            {
                incomplete.Add(new StoreContact(store, peer.Incarnation, peer.Address));
            }
        }

        foreach (var (store, (address, _)) in _invited)
        {
            known[store] = [.. known.GetValueOrDefault(store, []).Prepend(address).Distinct(StringComparer.Ordinal)];
        }

        foreach (var (store, peer) in _live.Where(pair => !HasReplica || !IsNamed(pair.Key)))
        {
            if (!HasReplica)
            {
                known[store] = peer.Address is { } address ? [address] : [];
            }

            if (peer.OpenStream > 0)
            {
                incomplete.Add(new StoreContact(store, peer.Incarnation, peer.Address));
            }
        }

        contacts = [.. incomplete.Take(PendingPeers.Max)];
        return known;
    }

    // Other groups can still have an address that the list of members has corrected.
    private IEnumerable<string?> ConfiguredAddresses(StoreId store) =>
        MemberList is { } list && _groups.AddressIn(list, store) is { } listed
            ? [listed]
            : _groups.On(store).Select(member => member.Address);

    private SortedDictionary<StoreId, (GroupId, Incarnation)> CommittedDisks()
    {
        var disks = new SortedDictionary<StoreId, (GroupId, Incarnation)>();
        foreach (var store in _groups.Stores)
        {
            if (_groups.FindCommitted(store) is { } disk)
            {
                disks[store] = disk;
            }
        }

        return disks;
    }

    // Committed incarnations override the recorded one.
    private SortedDictionary<StoreId, Incarnation[]> KnownIncarnations()
    {
        var known = new SortedDictionary<StoreId, Incarnation[]>();
        foreach (var (store, record) in _records)
        {
            known[store] = [record.Incarnation];
        }

        foreach (var store in _groups.Stores)
        {
            var committed = CommittedIncarnations(store);
            if (committed.Count > 0)
            {
                known[store] = [.. committed];
            }
        }

        return known;
    }

    private bool HasCommonProtocol(Handshake other) =>
        other.Protocol >= _self.ProtocolMin && other.ProtocolMin <= _self.Protocol;

    private HashSet<StoreId> RecordedBy() =>
        [.. _live.Where(pair => pair.Value.HasRecordedUs).Select(pair => pair.Key)];

    private bool IsRecorded(StoreId store, Incarnation incarnation) =>
        _records.TryGetValue(store, out var record) && record.IsDurable && record.Incarnation == incarnation;

    // Only a member knows its own incarnation or that of this store. So it can move to a new host while this store is
    // down, and still connect as its leader.
    private bool IsProven(Handshake other) => IsRecorded(other.Store, other.Incarnation)
        || CommittedIncarnations(other.Store).Contains(other.Incarnation)
        || MembershipProof.IsShown(other, _self.Incarnation);

    // True if all groups that name the store have committed this incarnation, or no group names it.
    private bool MayReplaceRecord(StoreId store, Incarnation incarnation) =>
        _groups.On(store).All(member => member.Incarnation == incarnation);

    private PeerDecision DecisionOn(StoreId store, Incarnation came, bool knowsUs, bool knewAnotherDisk = false)
    {
        var known = KnownOf(store);
        var isSame = known switch
        {
            PeerKnowledge.Committed => CommittedIncarnations(store).Contains(came),
            PeerKnowledge.Named or PeerKnowledge.Unknown => false,
            _ => _records.TryGetValue(store, out var record) && record.Incarnation == came,
        };
        if (isSame)
        {
            return PeerRules.For(known, PeerClaim.Same);
        }

        if (knewAnotherDisk)
        {
            return PeerRules.For(known, PeerClaim.KnewAnotherDisk);
        }

        if (knowsUs && known is PeerKnowledge.Committed or PeerKnowledge.Recorded && HasOnlyHistory)
        {
            known = PeerKnowledge.Listed;
        }

        return PeerRules.For(known, knowsUs ? PeerClaim.KnowsUs : PeerClaim.Other);
    }

    private PeerKnowledge KnownOf(StoreId store)
    {
        var record = _records.GetValueOrDefault(store);
        if (!IsNamed(store))
        {
            return _listed.Contains(store) || _invited.ContainsKey(store) || !HasReplica ? PeerKnowledge.Listed
                : record?.IsDurable == true ? PeerKnowledge.Former
                : PeerKnowledge.Unknown;
        }

        return CommittedIncarnations(store).Count > 0 ? PeerKnowledge.Committed
            : record is not null ? PeerKnowledge.Recorded
            : PeerKnowledge.Named;
    }

    private List<Incarnation> CommittedIncarnations(StoreId store) =>
        [.. _groups.On(store).Select(member => member.Incarnation).Where(one => one.IsBound).Distinct()];

    // All configurations are from before this store was added, so its leader may have been readmitted since.
    private bool HasOnlyHistory =>
        _groups.On(_self.Store).All(member => member.Incarnation.IsBound && member.Incarnation != _self.Incarnation);

    private bool HasReplica => _groups.Count > 0;

    private bool IsNamed(StoreId store) => _groups.IsNamed(store);

    private StoreId[] OtherVoters(Configuration initial) =>
    [
        .. initial.Members.ToArray()
            .Where(member => initial.IsVoter(member.Replica) && member.Store != _self.Store)
            .Select(member => member.Store)
            .Distinct()
            .Order(),
    ];

    private ReplicaId OwnReplica(Configuration configuration)
    {
        foreach (var member in configuration.Members)
        {
            if (member.Store == _self.Store)
            {
                return member.Replica;
            }
        }

        return ReplicaId.None;
    }

    private bool IsCommittedHere(Configuration configuration) => Contains(
        configuration,
        member => member.Store == _self.Store && member.Incarnation == _self.Incarnation);

    /// <summary>
    /// Whether the group has committed another incarnation of this store, for the local replica or a later one. An
    /// earlier replica was the store's former self: a replica that replaces it reads about it in the log.
    /// </summary>
    private bool IsFenced(GroupId group, Configuration configuration)
    {
        var own = _own.GetValueOrDefault(group);
        return !IsCommittedHere(configuration) && Contains(
            configuration,
            member => member.Store == _self.Store && member.Incarnation.IsBound && member.Replica.CompareTo(own) >= 0);
    }

    private bool HasCommittedMember =>
        _groups.Stores.Any(store => _groups.On(store).Any(member => member.Incarnation.IsBound));

    private static bool Contains(Configuration configuration, Predicate<Member> wanted)
    {
        foreach (var member in configuration.Members)
        {
            if (wanted(member))
            {
                return true;
            }
        }

        return false;
    }
}
