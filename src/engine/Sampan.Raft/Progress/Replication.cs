using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Events;
using Sampan.Raft.Log;

namespace Sampan.Raft.Progress;

/// <summary>
/// Replicates the leader's log to the members (dissertation, 3.5, 3.6) by appends, heartbeats, commit notices and
/// snapshots. It does not decide what is committed.
/// </summary>
/// <remarks>
/// The leader's term is durable since its election, so these messages claim only durable state. The leader's own
/// entries may still be in a write; they count for it only when they are durable (B14).
/// </remarks>
internal sealed partial class Replication
{
    private readonly ReplicaOptions _options;
    private readonly RoleState _state;
    private readonly RaftLog _log;
    private readonly Outbox _outbox;
    private readonly List<WantedEntries> _wanted = [];
    private readonly List<Entry> _scratch = [];

    // The last index up to which the state machine is known to keep its state on disk; 0 if it does not.
    private ulong _durableStateIndex;

    // What the last heartbeat of another leader has reported as needed; null before the first one.
    private ulong? _reportedIndex;

    // The first entry that a member may need, as far as this replica has not heard from that member itself.
    private ulong _neededIndex;

    /// <summary>A replication without members.</summary>
    public Replication(ReplicaOptions options, RoleState state, RaftLog log, Outbox outbox)
    {
        _options = options;
        _state = state;
        _log = log;
        _outbox = outbox;
        Tracker = new ProgressTracker(options.InflightMessagesMax, options.InflightBytesMax);
    }

    /// <summary>The members.</summary>
    public ProgressTracker Tracker { get; }

    /// <summary>When heartbeats are due.</summary>
    public Instant HeartbeatDue { get; private set; }

    /// <summary>The newest snapshot that can be sent; null if there is none.</summary>
    public SnapshotMeta? Snapshot { get; set; }

    /// <summary>The last index that a snapshot or a durable state covers, so that the log does not need it.</summary>
    public ulong CoveredIndex => Math.Max(Snapshot?.Last.Index ?? 0, _durableStateIndex);

    /// <summary>
    /// Starts a term as leader: the members' logs are unknown, and contact is assumed from now on. For members that
    /// only <paramref name="committed"/> names, see <see cref="Adopt"/>.
    /// </summary>
    public void BecomeLeader(Configuration configuration, Configuration committed)
    {
        _neededIndex = Math.Max(_neededIndex, _log.FirstIndex);
        _reportedIndex = null;
        Tracker.Clear();
        Tracker.Adopt(configuration, _log.LastIndex + 1, _state.Now, leaving: committed);
        HeartbeatDue = _state.Now.After(_options.HeartbeatInterval);
        OwnEntriesDurable();
        Tracker.Find(_options.Replica)?.BecomeReplicate();
    }

    /// <summary>
    /// Adopts a new configuration. Members that only <paramref name="committed"/> names no longer count, but receive
    /// the log until their removal is committed. So they find it in their own log and need not ask later (A11).
    /// </summary>
    public void Adopt(Configuration configuration, Configuration committed)
    {
        Tracker.Adopt(configuration, Math.Max(_log.LastIndex, 1), _state.Now, leaving: committed);
        OwnEntriesDurable();
    }

    /// <summary>
    /// If the newest configuration is committed, members that it does not name get the last commit index once, and are
    /// removed. A member that may still hibernate must answer first: if all messages to it were lost, it would wait
    /// forever. Called again at each heartbeat.
    /// </summary>
    public void Dismiss(ConfigurationEntry newest)
    {
        if (!Tracker.HasLeaving || newest.Index > _log.Commit)
        {
            return;
        }

        var mayHibernate = false;
        foreach (var member in Tracker.Members)
        {
            if (!newest.Configuration.Contains(member.Replica))
            {
                SendLastCommit(member);
                mayHibernate |= member.HibernationStamp > Instant.Zero
                    && member.LastContact.After(_options.ElectionTimeout) > _state.Now;
            }
        }

        if (!mayHibernate)
        {
            Tracker.Adopt(newest.Configuration, Math.Max(_log.LastIndex, 1), _state.Now);
        }
    }

    /// <summary>
    /// Sends the last commit index to all members before this leader steps down for good. No later leader may do so.
    /// </summary>
    public void SendLastCommits()
    {
        foreach (var member in Tracker.Members)
        {
            SendLastCommit(member);
        }
    }

    /// <summary>Records the leader's own durable entries.</summary>
    public void OwnEntriesDurable() => Tracker.Find(_options.Replica)?.MatchTo(_log.DurableIndex);

    /// <summary>Makes heartbeats due at the next tick.</summary>
    public void HeartbeatNow() => HeartbeatDue = _state.Now;

    /// <summary>Sends the heartbeats that are due, possibly with the request to hibernate.</summary>
    public void Heartbeat(ulong round, bool isHibernation)
    {
        HeartbeatDue = _state.Now.After(_options.HeartbeatInterval);
        SendHeartbeats(round, isHibernation);
    }

    /// <summary>
    /// Sends a heartbeat with the newest read round to all members. A round for reads does not delay the next regular
    /// heartbeat, at which the leader checks its deadlines.
    /// </summary>
    public void SendHeartbeats(ulong round, bool isHibernation = false)
    {
        var neededIndex = FindNeeded(_log.FirstIndex)?.FirstIndex ?? _log.LastIndex + 1;
        foreach (var member in Tracker.Members)
        {
            if (member.Replica == _options.Replica)
            {
                continue;
            }

            // A member may commit only entries that it is known to have (B2, B7).
            var committed = CommittedAt(member);
            _outbox.Send(new Message
            {
                Kind = MessageKind.Heartbeat,
                Group = _options.Group,
                From = _options.Replica,
                To = member.Replica,
                Term = _state.Term,
                Index = neededIndex,
                Commit = committed.Index,
                LogTerm = committed.Term,
                Round = round,
                Stamp = _state.Now,
                IsHibernation = isHibernation,
            });
        }
    }

    /// <summary>Sends the next appends to all members.</summary>
    public void SendAppends()
    {
        foreach (var member in Tracker.Members)
        {
            var mayContinue = member.Replica != _options.Replica;
            while (mayContinue)
            {
                mayContinue = SendNext(member);
            }
        }
    }

    /// <summary>
    /// Sends the commit index to members that have committed entries and do not know it. This needs no answer and no
    /// sync (O24).
    /// </summary>
    public void SendCommitNotices()
    {
        foreach (var member in Tracker.Members)
        {
            SendCommitNotice(member);
        }
    }

    /// <summary>Moves the requests for entries on disk into a <see cref="Ready"/>.</summary>
    public void MoveTo(Ready into)
    {
        into.Wanted.AddRange(_wanted);
        _wanted.Clear();
    }

    /// <summary>
    /// Delivers entries that <see cref="Ready.Wanted"/> requested, without a gap; empty if they could not be read (for
    /// example after a compaction). Late calls change nothing.
    /// </summary>
    public void EntriesAvailable(MemberProgress member, IndexRange range, ReadOnlySpan<Entry> entries)
    {
        if (member.Waiting.IsEmpty || member.Waiting != range)
        {
            return;
        }

        member.Waiting = default;
        if (range.FirstIndex != member.Next || member.State == ProgressState.Snapshot)
        {
            // The next index of the member changed in the meantime, or it needs a snapshot now.
            return;
        }

        if (entries.Length == 0)
        {
            // The entries were compacted in the meantime, or are unreadable. The next answered heartbeat triggers
            // another attempt.
            member.BecomeProbe(member.Next);
            member.Pause();
            return;
        }

        _scratch.Clear();
        var bytes = 0L;
        foreach (var entry in entries)
        {
            if (!_log.Matches(entry.Id) || (_scratch.Count > 0 && bytes + entry.SizeBytes > _options.AppendBytesMax))
            {
                break;
            }

            Invariant.Holds(entry.Index == range.FirstIndex + (ulong)_scratch.Count);
            _scratch.Add(entry);
            bytes += entry.SizeBytes;
        }

        if (_scratch.Count > 0 && !member.IsPaused && _log.TryGetTerm(member.Next - 1, out _))
        {
            SendAppend(member, bytes);
        }
    }

    /// <summary>Messages to a member may be lost.</summary>
    public static void Unreachable(MemberProgress member)
    {
        if (member.State == ProgressState.Replicate)
        {
            member.BecomeProbe(member.Match + 1);
        }
    }

    /// <summary>Processes the answer to an append or snapshot; returns whether the member's known log grew.</summary>
    public bool AppendAnswered(MemberProgress member, Message message)
    {
        NoteAnswer(member, message);
        member.HibernationStamp = Instant.Zero;
        if (message.Reject)
        {
            // A refused append names a conflict. Without one, the message was an answer to an earlier leader and says
            // nothing about the log.
            if (message.ConflictIndex > 0)
            {
                AppendRejected(member, message);
            }

            return false;
        }

        // Members acknowledge only indexes of this term's appends or of a committed snapshot (B6).
        Invariant.Holds(message.Index <= _log.LastIndex, message.Index, _log.LastIndex);
        var isNewer = member.MatchTo(message.Index);
        if (member.Match >= _log.Commit)
        {
            member.CatchUpIndex = 0;
        }

        if (member.Match == _log.LastIndex)
        {
            // No entries are missing, so an empty append is not needed.
            member.AppendDue = false;
        }

        switch (member.State)
        {
            case ProgressState.Probe when isNewer || message.Index == member.Match:
                member.BecomeReplicate();
                break;
            case ProgressState.Snapshot when member.Match + 1 >= _log.FirstIndex && member.NeedSnapshotIndex == 0:
                // The member caught up by the snapshot or by earlier appends, so no report is needed (E9).
                member.BecomeReplicate();
                break;
            case ProgressState.Replicate:
                member.Inflights.FreeTo(message.Index);
                break;
            default:
                break;
        }

        return isNewer;
    }

    /// <summary>Processes the answer to a heartbeat. It is the only trigger that repeats lost messages.</summary>
    public void HeartbeatAnswered(MemberProgress member, Message message)
    {
        NoteAnswer(member, message);
        member.Resume();
        member.HibernationStamp = message.IsHibernation ? message.Stamp : Instant.Zero;
        if (member.State == ProgressState.Probe || member.Match < _log.LastIndex)
        {
            // An append or its answer may be lost. Even an empty append reveals missing entries.
            member.AppendDue = true;
        }
    }

    /// <summary>The state of the members, for operators.</summary>
    public ProgressStatus[] Describe()
    {
        var members = Tracker.Members;
        var described = new ProgressStatus[members.Length];
        for (var i = 0; i < members.Length; i++)
        {
            var member = members[i];
            var isSelf = member.Replica == _options.Replica;
            described[i] = new ProgressStatus(
                member.Replica,
                member.NeedSnapshotIndex > 0 ? ProgressState.Snapshot : member.State,
                member.Match,
                member.Next,
                member.IsLearner,
                !isSelf && member.IsPaused,
                member.Inflights.Count,
                member.Inflights.IsFull,
                member.PendingSnapshotIndex,
                isSelf || (member.HasAnswered && _state.Now < member.LastContact.After(_options.ElectionTimeout)));
        }

        return described;
    }

    private void SendCommitNotice(MemberProgress member)
    {
        var committed = CommittedAt(member);
        if (member.Replica == _options.Replica || committed.Index <= member.CommitSent)
        {
            return;
        }

        member.CommitSent = committed.Index;
        _outbox.Send(new Message
        {
            Kind = MessageKind.Commit,
            Group = _options.Group,
            From = _options.Replica,
            To = member.Replica,
            Term = _state.Term,
            Commit = committed.Index,
            LogTerm = committed.Term,
        });
    }

    /// <summary>
    /// The last committed entry that a member is known to have; none if it is compacted here. Such a member gets a
    /// snapshot.
    /// </summary>
    private LogId CommittedAt(MemberProgress member)
    {
        var index = Math.Min(member.Match, _log.Commit);
        return _log.TryGetTerm(index, out var term) ? new LogId(term, index) : default;
    }

    /// <summary>
    /// A commit notice covers only entries that the member is known to have. If its answers are still missing, the
    /// leader sends an empty append behind the last entry instead: the member checks whether it has that entry, and
    /// refuses otherwise.
    /// </summary>
    private void SendLastCommit(MemberProgress member)
    {
        if (member.Match >= _log.Commit || member.Replica == _options.Replica)
        {
            SendCommitNotice(member);
            return;
        }

        _outbox.Send(new Message
        {
            Kind = MessageKind.Append,
            Group = _options.Group,
            From = _options.Replica,
            To = member.Replica,
            Term = _state.Term,
            Index = _log.LastIndex,
            LogTerm = _log.LastTerm,
            Commit = _log.Commit,
            Stamp = _state.Now,
        });
    }

    /// <summary>
    /// Sends the next append or requests the entries for it; returns whether another one may follow at once.
    /// </summary>
    private bool SendNext(MemberProgress member)
    {
        // A learner waits until this term has committed an entry. Otherwise it could outlive the leader with a newer
        // log than all voters. A voter that still has an uncommitted promotion of that learner would need its vote and
        // never get it, and the learner would not campaign itself.
        if (member.IsLearner && _log.Commit < _state.TermStartIndex)
        {
            return false;
        }

        if (member.State == ProgressState.Snapshot)
        {
            MaybeSendSnapshot(member);
            return false;
        }

        if (!member.Waiting.IsEmpty || (member.State == ProgressState.Probe && member.IsProbeSent))
        {
            return false;
        }

        var hasEntries = member.Next <= _log.LastIndex && !member.IsPaused;
        var isAsked = member.NeedSnapshotIndex > 0 && HasSnapshotFor(member);
        if (!hasEntries && !member.AppendDue && !isAsked)
        {
            return false;
        }

        if (member is { IsLearner: true, Next: 1, JoinIndex: null } && _options.SendsStateToLearners)
        {
            member.JoinIndex = _log.Commit;
        }

        if (isAsked || member.Next < _log.FirstIndex || member.Next <= member.JoinIndex)
        {
            member.BecomeSnapshot(0);
            MaybeSendSnapshot(member);
            return false;
        }

        _scratch.Clear();
        if (hasEntries)
        {
            var range = new IndexRange(member.Next, _log.LastIndex + 1);
            if (_log.Read(range, _options.AppendBytesMax, _scratch) == 0)
            {
                member.Waiting = range;
                _wanted.Add(new WantedEntries(member.Replica, range));
                return false;
            }
        }

        var bytes = 0L;
        foreach (var entry in _scratch)
        {
            bytes += entry.SizeBytes;
        }

        SendAppend(member, bytes);
        return true;
    }

    /// <summary>Sends the entries in the scratch list, which begin at the member's next index.</summary>
    private void SendAppend(MemberProgress member, long bytes)
    {
        var previous = member.Next - 1;
        Invariant.Holds(_log.TryGetTerm(previous, out var previousTerm));
        var last = previous + (ulong)_scratch.Count;
        _outbox.Send(new Message
        {
            Kind = MessageKind.Append,
            Group = _options.Group,
            From = _options.Replica,
            To = member.Replica,
            Term = _state.Term,
            Index = previous,
            LogTerm = previousTerm,
            Commit = _log.Commit,
            Entries = _scratch.Count == 0 ? [] : _scratch.ToArray(),
            Stamp = _state.Now,
        });
        member.AppendSent(last, bytes);
        member.CommitSent = Math.Max(member.CommitSent, Math.Min(_log.Commit, last));
    }

    private void AppendRejected(MemberProgress member, Message message)
    {
        switch (member.State)
        {
            case ProgressState.Replicate when message.Index > member.Match:
                member.BecomeProbe(member.Match + 1);
                member.AppendDue = true;
                break;
            case ProgressState.Probe when message.Index == member.Next - 1:
                var conflict = new LogId(message.ConflictTerm, message.ConflictIndex);
                member.BecomeProbe(_log.NextAfterReject(member.Next, conflict));
                member.AppendDue = true;
                break;
            default:
                // The answer is late or repeated: the refused entry is known to match by now, or another one is being
                // probed (B4, B8).
                break;
        }
    }

    private void NoteAnswer(MemberProgress member, Message message)
    {
        Invariant.Holds(message.Stamp <= _state.Now);
        member.Answered(message.Stamp, message.ElectionTimeout, message.Round);
        if (message.NeedSnapshotIndex > 0)
        {
            // Until such a snapshot exists, the member gets appends as usual: a commit, and so the snapshot, may depend
            // on its acknowledgments.
            member.NeedSnapshotIndex = message.NeedSnapshotIndex;
        }
        else if (member.NeedSnapshotIndex > 0)
        {
            member.NeedSnapshotIndex = 0;
            member.BecomeProbe(member.Match + 1);
        }
    }
}
