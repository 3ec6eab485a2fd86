using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Events;
using Sampan.Raft.Log;

namespace Sampan.Raft.Membership;

/// <summary>
/// Tells a replica that it was removed while it was disconnected. No single message is enough to delete it (A11, C14,
/// C17). The terms of these messages do not matter.
/// </summary>
internal sealed class Removals
{
    private readonly ReplicaOptions _options;
    private readonly RoleState _state;
    private readonly RaftLog _log;
    private readonly Outbox _outbox;
    private readonly ConfigurationHistory _history;
    private RemovalQuery? _query;
    private Instant _askedAt = Instant.Zero;
    private Instant _suspectedAt = Instant.Zero;
    private bool _wasCommittedMember;

    // A message for a later replica on this store arrived, or this replica waits for its activation.
    private bool _isSuspected;

    /// <summary>Creates the state for a replica with this log and these configurations.</summary>
    public Removals(
        ReplicaOptions options, RoleState state, RaftLog log, Outbox outbox, ConfigurationHistory history)
    {
        _options = options;
        _state = state;
        _log = log;
        _outbox = outbox;
        _history = history;
        foreach (var entry in history.Entries)
        {
            _wasCommittedMember |= entry.Index <= log.Commit && entry.Configuration.Contains(options.Replica);
        }

        WasMember = history.EverContained(options.Replica);
    }

    /// <summary>Whether the removal of this replica is confirmed.</summary>
    public bool IsRemoved { get; private set; }

    /// <summary>
    /// Whether a configuration in the log has named this replica. Before that, it grants no votes (A14).
    /// </summary>
    public bool WasMember { get; private set; }

    /// <summary>When the members must be asked again.</summary>
    public Instant Deadline => _query is null || IsRemoved
        ? Instant.Never
        : _query.AskedAt.After(_options.ElectionTimeout);

    /// <summary>A configuration became the newest of the log.</summary>
    public void Appended(Configuration configuration) => WasMember |= configuration.Contains(_options.Replica);

    /// <summary>
    /// Processes a new commit index. A member whose own log contains its committed removal needs no confirmation; a
    /// leader handles it when it steps down.
    /// </summary>
    public void Committed(ulong previousCommit, ulong commit)
    {
        foreach (var entry in _history.Entries)
        {
            if (entry.Index > previousCommit && entry.Index <= commit)
            {
                _wasCommittedMember |= entry.Configuration.Contains(_options.Replica);
                _outbox.Emit(RaftEventKind.ConfigurationCommitted, entry.Index, entry.Configuration);
            }
        }

        var committed = _history.At(commit);
        _wasCommittedMember |= committed.Configuration.Contains(_options.Replica);
        if (!_state.IsLeader && !IsRemoved && _wasCommittedMember
            && !committed.Configuration.Contains(_options.Replica))
        {
            End(committed.Index, committed.Configuration);
        }
    }

    /// <summary>
    /// Tells a sender that it was removed, if the committed configuration lacks it and the committed log here decides
    /// about its log; returns whether it did. The sender may have that configuration without knowing that it is
    /// committed, because no member sends it anything anymore. A bootstrap marker (index 0) removes no replica.
    /// </summary>
    public bool Answer(Message message)
    {
        var committed = _history.At(_log.Commit);
        if (committed.Index == 0 || committed.Configuration.Contains(message.From)
            || !Decides(LastCommitted, message.ConfigurationIndex, message.LogTerm))
        {
            return false;
        }

        Reply(MessageKind.Removed, message.From, committed);
        return true;
    }

    /// <summary>
    /// Answers a replica that asks whether it is a member. Without a committed configuration in the log, there is no
    /// answer.
    /// </summary>
    public void AnswerQuery(Message message)
    {
        var committed = _history.At(_log.Commit);
        if (!Answer(message) && committed.Index > 0 && committed.Configuration.Contains(message.From))
        {
            Reply(MessageKind.Member, message.From, committed);
        }
    }

    /// <summary>
    /// Processes a report that this replica was removed: asks the members of the reported configuration.
    /// </summary>
    public void OnMessage(Message message)
    {
        Invariant.Holds(message.Configuration is not null);
        if (IsRemoved || MayPrecedeAddition(message) || IsOutweighed(message)
            || message.Configuration.Contains(_options.Replica))
        {
            return;
        }

        if (_query is null || message.Index > _query.Index)
        {
            _query = new RemovalQuery(message.Index, message.Configuration, _state.Now);
            Ask();
        }

        // A member that committed a newer configuration committed the older one, too.
        _query.Confirm(message.From);
        if (IsConfirmed(_query))
        {
            End(_query.Index, _query.Configuration);
        }
    }

    /// <summary>Repeats the query after an election timeout.</summary>
    public void Tick()
    {
        if (Deadline <= _state.Now)
        {
            Ask();
        }
    }

    /// <summary>
    /// Asks the known members, at most once per election timeout, if the replica has no leader and may not campaign. A
    /// removed replica that campaigns learns of its removal by the answers (C14). Returns whether it asked.
    /// </summary>
    public bool AskWhenIsolated()
    {
        if (IsRemoved || _history.Newest.Configuration.Members.Length == 0 || _query is not null
            || _askedAt.After(_options.ElectionTimeout) > _state.Now)
        {
            return false;
        }

        _askedAt = _state.Now;
        Ask(_history.Newest.Configuration);
        return true;
    }

    /// <summary>Asks the members whether this replica is one, if a query is due; returns whether it did.</summary>
    public bool QueryRemoval()
    {
        if (Deadline > _state.Now)
        {
            return AskWhenIsolated();
        }

        Ask();
        return true;
    }

    /// <summary>
    /// Asks the sender of a message whether this replica is still a member. It may not have joined yet, or the sender
    /// may know a later replica on its store. If the sender denies the membership, the members that it names are asked.
    /// </summary>
    public bool SuspectRemoval(ReplicaId by)
    {
        _isSuspected = true;
        if (_query is not null)
        {
            // The query may be due. A replica whose state machine failed gets no ticks, so this call repeats it.
            return QueryRemoval();
        }

        if (IsRemoved || _suspectedAt.After(_options.ElectionTimeout) > _state.Now)
        {
            return false;
        }

        _suspectedAt = _state.Now;
        Query(by);
        return true;
    }

    private LogId LastCommitted => new(_log.TryGetTerm(_log.Commit, out var term) ? term : 0, _log.Commit);

    /// <summary>
    /// Whether a log that is committed up to <paramref name="committed"/> decides about an entry at
    /// <paramref name="index"/> of another log whose last entry has the term <paramref name="lastTerm"/> (I-74): its
    /// commit index reaches the entry, or its committed term is later. In the second case the entry can never be
    /// committed.
    /// </summary>
    private static bool Decides(LogId committed, ulong index, ulong lastTerm) =>
        index <= committed.Index || lastTerm < committed.Term;

    /// <summary>
    /// Whether a reported configuration may lack this replica because it is older than the change that adds it. This
    /// replica's log does not contain that change yet. If it was removed before it got the whole log, it must still
    /// learn that. So a report counts if its sender has committed an entry of a later term than this replica's:
    /// 1. Only leaders whose log contains the addition send entries to this replica. So the term of the addition is at
    /// most this replica's term, which is durable with the first entries.
    /// 2. The sender's committed log therefore contains the addition, or it can never be committed (I-74).
    /// 3. The sender's committed configuration lacks this replica, so it was removed, or is never added.
    /// </summary>
    private bool MayPrecedeAddition(Message message) =>
        !WasMember && !_isSuspected && message.LogTerm <= _state.Term;

    /// <summary>
    /// Whether the local configuration overrides a reported one that lacks this replica: it is newer, or it is at the
    /// same index and names this replica, because another leader overwrote the addition. This does not apply to a
    /// former committed member if the sender's log decides about the local one, because replica IDs are never reused.
    /// </summary>
    private bool IsOutweighed(Message message)
    {
        var newest = _history.Newest;
        var isNewer = message.Index < newest.Index
            || (message.Index == newest.Index && newest.Configuration.Contains(_options.Replica));
        return isNewer && !(_wasCommittedMember
            && Decides(new LogId(message.LogTerm, message.Commit), newest.Index, _log.LastTerm));
    }

    /// <summary>
    /// Whether the removal is confirmed: by a quorum of the configuration that lacks this replica, or by half of the
    /// voters of the committed configuration that contains it. The second is needed because members added after the
    /// removal may not process its messages (I-37). Each member reports what it has committed, so both prove the same.
    /// Half is enough because this replica is one of those voters, and does not answer itself.
    /// </summary>
    private bool IsConfirmed(RemovalQuery query)
    {
        var known = _history.At(_log.Commit).Configuration;
        return query.IsConfirmedBy(query.Configuration)
            || (known.Contains(_options.Replica) && query.IsConfirmedByHalfOf(known));
    }

    private void Ask()
    {
        Invariant.Holds(_query is not null);
        _query.AskedAt = _state.Now;
        Ask(_query.Configuration);
    }

    private void Ask(Configuration configuration)
    {
        foreach (var member in configuration.Members)
        {
            if (member.Replica != _options.Replica)
            {
                Query(member.Replica);
            }
        }
    }

    private void Query(ReplicaId target) => _outbox.SendClaim(new Message
    {
        Kind = MessageKind.MembershipQuery,
        Group = _options.Group,
        From = _options.Replica,
        To = target,
        Term = _state.Term,
        Index = _log.LastIndex,
        LogTerm = _log.LastTerm,
        ConfigurationIndex = _history.Newest.Index,
    });

    private void Reply(MessageKind kind, ReplicaId target, ConfigurationEntry committed) =>
        _outbox.SendClaim(new Message
        {
            Kind = kind,
            Group = _options.Group,
            From = _options.Replica,
            To = target,
            Term = _state.Term,
            Index = committed.Index,
            LogTerm = LastCommitted.Term,
            Commit = LastCommitted.Index,
            Configuration = committed.Configuration,
        });

    private void End(ulong index, Configuration configuration)
    {
        IsRemoved = true;
        _outbox.Emit(RaftEventKind.Removed, index, configuration);
    }
}
