using Sampan.Base;
using Sampan.Model;
using Sampan.Raft;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Decides when the group of a replica may hibernate (docs/internals/consensus.md), and wakes it for requests, and if a
/// store is lost or returns. Group worker only.
/// </summary>
internal sealed class GroupHibernation
{
    private readonly StoreWorkers _store;
    private readonly StoreContacts _contacts;
    private readonly ReplicaHost _host;
    private readonly RaftReplica _core;
    private readonly GroupPeers _peers;

    /// <summary>For one replica.</summary>
    public GroupHibernation(
        StoreWorkers store, StoreContacts contacts, ReplicaHost host, RaftReplica core, GroupPeers peers)
    {
        _store = store;
        _contacts = contacts;
        _host = host;
        _core = core;
        _peers = peers;
    }

    /// <summary>When the group was last used, or got its leader. It hibernates only some time later.</summary>
    public Instant UsedAt { get; set; }

    /// <summary>
    /// Contact with a store has ended. A hibernating group needs a new leader if that one led it. A leader continues to
    /// hibernate as long as a quorum is in contact: nothing is lost before the next request.
    /// </summary>
    public void StoreLost(StoreId store, Instant now)
    {
        if (!_core.Hibernation.IsActive)
        {
            return;
        }

        var isAffected = _core.Role == Role.Leader
            ? !HasQuorumInContact(now)
            : _peers.TryGetStore(_core.Leader, out var leader) && leader == store;
        if (isAffected)
        {
            Wake(now);
        }
    }

    /// <summary>
    /// Contact with a store has begun, possibly after a restart. Its replicas may know no leader, so the leaders of
    /// hibernating groups send them heartbeats.
    /// </summary>
    public void StoreReturned(StoreId store, Instant now)
    {
        if (_core is { Hibernation.IsActive: true, Role: Role.Leader } && _peers.On(store).Length > 0)
        {
            Wake(now);
        }
    }

    /// <summary>
    /// A connection to a store was opened. A leader that hibernates without the members there sends them heartbeats.
    /// </summary>
    public void StoreConnected(StoreId store, Instant now)
    {
        if (_core.Hibernation.IsActive && _peers.On(store).Any(_core.Hibernation.IsAbsent))
        {
            Wake(now);
        }
    }

    /// <summary>The group is used: by a request, or by a sign that one may follow.</summary>
    public void Use(Instant now)
    {
        UsedAt = now;
        _host.IsActive = true;
        Wake(now);
    }

    /// <summary>
    /// Every message except those of the hibernation itself ends it. If the leader asks for votes, it no longer leads,
    /// so contact with its store is no reason to refuse.
    /// </summary>
    public void WakeFor(StoreId from, Message message, Instant now)
    {
        if (message is { Kind: MessageKind.Heartbeat, IsHibernation: true })
        {
            _core.Hibernation.IsAllowed = _contacts.IsInContact(from, now);
        }
        else if (message.Kind is MessageKind.PreVote or MessageKind.Vote && message.From == _core.Leader)
        {
            _core.Hibernation.Wake(now);
        }
        else if (message.Kind is not (MessageKind.HeartbeatResponse or MessageKind.AppendResponse))
        {
            UsedAt = message.Kind == MessageKind.ReadIndex ? now : UsedAt;
            Wake(now);
        }
    }

    /// <summary>Ends hibernation, with the last contact between the stores.</summary>
    public void Wake(Instant now)
    {
        if (!_core.Hibernation.IsActive)
        {
            return;
        }

        foreach (var member in _core.ConfigurationAt(ulong.MaxValue).Configuration.Members)
        {
            _core.Hibernation.StoreContact(
                member.Replica,
                _core.Role == Role.Leader
                    ? _contacts.ArrivedAt(member.Store)
                    : _contacts.ReceivedAt(member.Store));
        }

        _core.Hibernation.Wake(now);
        _host.IsActive = true;
    }

    /// <summary>
    /// Lets the core ask for hibernation if the group was not used for some time, and all its stores exchange
    /// heartbeats or are lost. The members' incarnations and addresses must be in the configuration, because a
    /// hibernating leader does not add them.
    /// </summary>
    /// <param name="isComplete">Whether the configuration contains them, and no change is pending.</param>
    /// <param name="now">The time of the next heartbeat.</param>
    public void MayBegin(bool isComplete, Instant now)
    {
        if (_core.Role != Role.Leader || _core.Hibernation.IsActive || !_contacts.IsOn)
        {
            return;
        }

        var newest = _core.ConfigurationAt(ulong.MaxValue).Configuration;
        var isQuiet = isComplete && UsedAt.After(_store.Options.HibernateAfter) <= now;
        List<ReplicaId>? absent = null;
        var view = _store.Membership.View;
        foreach (var member in newest.Members)
        {
            if (!isQuiet || member.Replica == _host.Replica || _contacts.IsInContact(member.Store, now))
            {
                continue;
            }

            // With a connected store that has sent no heartbeat, contact has just begun.
            isQuiet = !(view.Accepts(member.Store, out var peer) && peer.IsConnected);
            absent ??= [];
            absent.Add(member.Replica);
        }

        if (isQuiet)
        {
            _core.AskToHibernate(absent ?? (IReadOnlyList<ReplicaId>)[], now);
        }
        else
        {
            // Ends an earlier request.
            _core.Hibernation.Wake(now);
        }
    }

    private bool HasQuorumInContact(Instant now)
    {
        var configuration = _core.ConfigurationAt(ulong.MaxValue).Configuration;
        var voters = 0;
        foreach (var member in configuration.Members)
        {
            var isInContact = member.Replica == _host.Replica || _contacts.IsInContact(member.Store, now);
            voters += isInContact && configuration.IsVoter(member.Replica) ? 1 : 0;
        }

        return voters * 2 > configuration.Voters.Length;
    }
}
