using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Events;
using Sampan.Raft.Membership;

namespace Sampan.Raft.Log;

/// <summary>
/// Applies a leader's messages to the log of a follower, and answers them (dissertation, 3.5, 3.6, 5).
/// </summary>
internal sealed class FollowerLog
{
    private readonly ReplicaOptions _options;
    private readonly RoleState _state;
    private readonly RaftLog _log;
    private readonly PersistQueue _persist;
    private readonly Outbox _outbox;
    private readonly ConfigurationHistory _history;
    private readonly Removals _removals;

    // The replica acknowledged entries up to this index, but the log lacks them because of disk damage (I-27). 0:
    // nothing is missing.
    private ulong _forgottenIndex;

    // Whether the replica waits for a snapshot on request of its state machine, and could continue without one.
    private bool _hasAsked;

    /// <summary>The follower's side of <paramref name="log"/>.</summary>
    public FollowerLog(
        ReplicaOptions options,
        RoleState state,
        RaftLog log,
        PersistQueue persist,
        Outbox outbox,
        ConfigurationHistory history,
        Removals removals)
    {
        _options = options;
        _state = state;
        _log = log;
        _persist = persist;
        _outbox = outbox;
        _history = history;
        _removals = removals;
    }

    /// <summary>
    /// The replica has no usable state and waits for a snapshot at or above this index; 0 if it does not.
    /// </summary>
    public ulong NeedSnapshotIndex { get; set; }

    /// <summary>Waits for a snapshot that is newer than the state. The replica still votes and acknowledges.</summary>
    public void AskForSnapshot()
    {
        if (_state.Role == Role.Follower && NeedSnapshotIndex == 0 && _persist.Snapshot is null)
        {
            NeedSnapshotIndex = _log.HandedIndex + 1;
            _hasAsked = true;
        }
    }

    /// <summary>
    /// Ends the wait of <see cref="AskForSnapshot"/>, because the leader is lost. The replica may have the only
    /// complete log of a majority, so it must be able to campaign.
    /// </summary>
    public void WithdrawRequest()
    {
        if (_hasAsked)
        {
            NeedSnapshotIndex = 0;
            _hasAsked = false;
        }
    }

    /// <summary>Processes an append; returns whether the newest configuration changed.</summary>
    public bool Append(Message message)
    {
        if (!HoldsPrevious(message))
        {
            Reject(message);
            return false;
        }

        var first = _log.FindFirstNew(message.Entries);
        var changed = first > 0 && TakeEntries(message.Entries, first);

        // Only up to the last index of this append. Entries behind it may be of another leader (B2, B6).
        var verified = message.Index + (ulong)message.Entries.Count;
        CommitTo(Math.Min(message.Commit, verified));
        Answer(message, MessageKind.AppendResponse, verified);
        return changed;
    }

    /// <summary>Raises the commit index to <paramref name="commit"/>, which the log contains.</summary>
    public void CommitTo(ulong commit)
    {
        var previous = _log.Commit;
        if (_log.CommitTo(commit))
        {
            _removals.Committed(previous, _log.Commit);
        }
    }

    /// <summary>
    /// Processes the commit index and the term of its entry, as the leader sends them with heartbeats and commit
    /// notices. If the log contains this entry, all entries before it equal the leader's (I-03). If not, acknowledged
    /// data was lost, and only a snapshot can restore it, because a leader sends no acknowledged entry again in a term
    /// (B4).
    /// </summary>
    public void CommitAcknowledged(Message message)
    {
        var isHere = message.Commit <= _log.Commit || _log.Matches(new LogId(message.LogTerm, message.Commit));
        if (!isHere && _forgottenIndex == 0)
        {
            _outbox.Emit(RaftEventKind.AcknowledgedEntriesLost, message.Commit);
        }

        _forgottenIndex = isHere ? 0 : message.Commit;
        if (isHere)
        {
            CommitTo(message.Commit);
        }
    }

    /// <summary>Answers a leader's message and acknowledges the log up to <paramref name="index"/>.</summary>
    public void Answer(Message message, MessageKind kind, ulong index, bool isHibernation = false) =>
        _outbox.SendClaim(AnswerTo(message, kind, index, isHibernation), index);

    /// <summary>
    /// Accepts a snapshot whose files are complete and durable; returns whether the newest configuration changed.
    /// </summary>
    public bool Install(Message message)
    {
        Invariant.Holds(message.Snapshot is not null);
        var snapshot = message.Snapshot;
        var index = snapshot.Last.Index;
        var isAwaited = NeedSnapshotIndex > 0 && index >= NeedSnapshotIndex;
        var replaces = false;
        if (_log.Matches(snapshot.Last) && (isAwaited || index >= _log.Commit))
        {
            // The log contains the entry, so it stays. Only the state machine may need the snapshot.
            CommitTo(index);
            if (isAwaited)
            {
                Accept(snapshot, keepsLog: true);
            }
        }
        else if (index > _log.Commit)
        {
            // If the log is too short or conflicts, the snapshot replaces all of it (E2).
            var previous = _log.Commit;
            _log.Replace(snapshot);
            _history.Replace(snapshot.Configuration);
            _removals.Committed(previous, _log.Commit);
            Accept(snapshot, keepsLog: false);
            replaces = true;
        }

        // Otherwise the snapshot is older than the commit index: it is acknowledged and changes nothing (E1).
        var answer = AnswerTo(message, MessageKind.AppendResponse, index);
        if (_persist.Snapshot is null)
        {
            _outbox.SendClaim(answer, index);
        }
        else
        {
            _outbox.SendAfterSnapshot(answer, index);
        }

        return replaces;
    }

    private void Accept(SnapshotMeta snapshot, bool keepsLog)
    {
        NeedSnapshotIndex = 0;
        _hasAsked = false;
        _forgottenIndex = 0;
        _persist.Install(snapshot, keepsLog);
        _outbox.Emit(RaftEventKind.SnapshotAccepted, snapshot.Last.Index);
    }

    /// <summary>
    /// Committed entries equal the leader's (leader completeness), even if they are compacted here. Above the commit
    /// index, the terms decide.
    /// </summary>
    private bool HoldsPrevious(Message message)
    {
        if (message.Index > _log.Commit)
        {
            return _log.Matches(new LogId(message.LogTerm, message.Index));
        }

        Invariant.Holds(
            !_log.TryGetTerm(message.Index, out var term) || term == message.LogTerm, message.Index, message.LogTerm);
        return true;
    }

    private Message AnswerTo(Message message, MessageKind kind, ulong index, bool isHibernation = false) => new()
    {
        Kind = kind,
        Group = _options.Group,
        From = _options.Replica,
        To = message.From,
        Term = _state.Term,
        Index = index,
        Round = message.Round,
        Stamp = message.Stamp,
        ElectionTimeout = _options.GrantedLease,
        NeedSnapshotIndex = Math.Max(NeedSnapshotIndex, _forgottenIndex),
        IsHibernation = isHibernation,
    };

    private void Reject(Message message)
    {
        var conflict = _log.ConflictAt(message.Index);
        _outbox.SendClaim(new Message
        {
            Kind = MessageKind.AppendResponse,
            Group = _options.Group,
            From = _options.Replica,
            To = message.From,
            Term = _state.Term,
            Index = message.Index,
            Reject = true,
            ConflictTerm = conflict.Term,
            ConflictIndex = conflict.Index,
            Stamp = message.Stamp,
            ElectionTimeout = _options.GrantedLease,
            NeedSnapshotIndex = Math.Max(NeedSnapshotIndex, _forgottenIndex),
        });
    }

    private bool TakeEntries(IReadOnlyList<Entry> entries, ulong first)
    {
        var changed = false;
        if (first <= _log.LastIndex)
        {
            _log.TruncateFrom(first);
            _outbox.Emit(RaftEventKind.LogTruncated, first);
            if (_history.TruncateFrom(first))
            {
                ReportNewest();
                changed = true;
            }
        }

        foreach (var entry in entries)
        {
            if (entry.Index < first)
            {
                continue;
            }

            Invariant.Holds(entry.Term <= _state.Term, entry.Term, _state.Term);
            _log.Append(entry);
            if (entry.Kind == EntryKind.Configuration)
            {
                Invariant.Holds(ConfigurationCodec.TryDecode(entry.Payload.Span, out var configuration));
                _history.Append(new ConfigurationEntry(entry.Index, configuration));
                ReportNewest();
                changed = true;
            }
        }

        return changed;
    }

    private void ReportNewest()
    {
        var newest = _history.Newest;
        _removals.Appended(newest.Configuration);
        _outbox.Emit(RaftEventKind.ConfigurationChanged, newest.Index, newest.Configuration);
    }
}
