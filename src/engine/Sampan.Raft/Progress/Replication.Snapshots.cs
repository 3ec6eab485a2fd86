using Sampan.Base;
using Sampan.Model;

namespace Sampan.Raft.Progress;

/// <content>The snapshots that members need, and the entries behind them (dissertation, 5).</content>
internal sealed partial class Replication
{
    /// <summary>
    /// The lowest index of a snapshot that a member needs and that does not exist; 0 if none is needed.
    /// </summary>
    public ulong WantedSnapshotIndex
    {
        get
        {
            var wanted = 0UL;
            foreach (var member in Tracker.Members)
            {
                var isStuck = member is { State: ProgressState.Snapshot, PendingSnapshotIndex: 0 };
                if (isStuck || member.NeedSnapshotIndex > 0)
                {
                    wanted = Math.Max(wanted, LeastSnapshotIndexOf(member));
                }
            }

            return wanted > (Snapshot?.Last.Index ?? 0) ? wanted : 0;
        }
    }

    /// <summary>Takes the <see cref="Message.Index"/> of a heartbeat.</summary>
    public void NeededReported(ulong index)
    {
        if (index != _reportedIndex)
        {
            // A new leader reports the start of its own log for an absent member, which may need only later entries.
            _reportedIndex = index;
            _neededIndex = index == 0 ? 0 : Math.Max(index, _log.FirstIndex);
        }
    }

    /// <summary>
    /// Finds the member that is furthest behind, among those that need no entry before <paramref name="firstIndex"/>;
    /// null if there is none. A follower knows only the one that its leader has reported.
    /// </summary>
    public NeededEntries? FindNeeded(ulong firstIndex)
    {
        if (!_state.IsLeader)
        {
            // Until a leader reports, any entry may be needed.
            var reported = _reportedIndex is null ? _log.FirstIndex : _neededIndex;
            return reported >= firstIndex ? new NeededEntries(reported, FollowSnapshot: false) : null;
        }

        NeededEntries? lowest = null;
        foreach (var member in Tracker.Members)
        {
            var index = FirstNeededBy(member);
            var isLowest = index >= firstIndex && index < (lowest?.FirstIndex ?? ulong.MaxValue);
            if (isLowest && member.Replica != _options.Replica)
            {
                lowest = new NeededEntries(index, FollowSnapshot: member.CatchUpIndex > 0);
            }
        }

        return lowest;
    }

    /// <summary>A snapshot of this store's state machine can be sent.</summary>
    public void SnapshotTaken(SnapshotMeta meta)
    {
        Invariant.Holds(meta.Last.Index <= _log.AppliedIndex, meta.Last.Index, _log.AppliedIndex);
        if (Snapshot is null || meta.Last.Index > Snapshot.Last.Index)
        {
            Snapshot = meta;
        }
    }

    /// <summary>
    /// The state machine keeps its state up to an index on disk, so the log can be compacted up to it. Snapshots
    /// below <paramref name="firstSnapshotIndex"/> no longer exist.
    /// </summary>
    public void StateDurable(ulong index, ulong firstSnapshotIndex)
    {
        Invariant.Holds(index <= _log.AppliedIndex, index, _log.AppliedIndex);
        _durableStateIndex = Math.Max(_durableStateIndex, index);
        if (Snapshot?.Last.Index < firstSnapshotIndex)
        {
            Snapshot = null;
        }
    }

    /// <summary>Processes the result of a snapshot transfer. Its member may have left meanwhile.</summary>
    public static void SnapshotSent(MemberProgress? member, bool succeeded)
    {
        if (member?.State != ProgressState.Snapshot)
        {
            return;
        }

        member.CatchUpIndex = succeeded ? member.CatchUpIndex : 0;
        member.BecomeProbe(succeeded ? member.PendingSnapshotIndex + 1 : member.Match + 1);
        // After a success, the acknowledgment follows; after a failure, the next answered heartbeat triggers another
        // attempt.
        member.Pause();
    }

    /// <summary>
    /// The state machine can take no snapshot now. New learners get the newest one that exists, or else the log.
    /// Returns whether one was waiting.
    /// </summary>
    public bool SnapshotImpossible()
    {
        var newest = Snapshot?.Last.Index ?? 0;
        var wasAwaited = false;
        foreach (var member in Tracker.Members)
        {
            if (member is { State: ProgressState.Snapshot, PendingSnapshotIndex: 0 } && member.JoinIndex > newest)
            {
                member.JoinIndex = newest;
                member.BecomeProbe(member.Match + 1);
                wasAwaited = true;
            }
        }

        return wasAwaited;
    }

    /// <summary>Sends the newest snapshot to a member that needs one, if it covers what the member lacks.</summary>
    private void MaybeSendSnapshot(MemberProgress member)
    {
        Invariant.Holds(member.State == ProgressState.Snapshot);
        if (member.PendingSnapshotIndex > 0 || Snapshot is null || !HasSnapshotFor(member))
        {
            return;
        }

        member.BecomeSnapshot(Snapshot.Last.Index);
        _outbox.Send(new Message
        {
            Kind = MessageKind.Snapshot,
            Group = _options.Group,
            From = _options.Replica,
            To = member.Replica,
            Term = _state.Term,
            Snapshot = Snapshot,
            Stamp = _state.Now,
        });
    }

    private ulong FirstNeededBy(MemberProgress member)
    {
        var known = Math.Max(Math.Max(member.Match, member.CatchUpIndex), member.JoinIndex ?? 0);

        // A member that has acknowledged nothing in this term needs at least the entries behind its last probe.
        return known > 0 ? known + 1 : Math.Min(member.Next, _neededIndex);
    }

    private bool HasSnapshotFor(MemberProgress member) =>
        Snapshot is not null && Snapshot.Last.Index >= LeastSnapshotIndexOf(member);

    private ulong LeastSnapshotIndexOf(MemberProgress member) =>
        Math.Max(Math.Max(_log.Base.Index, member.NeedSnapshotIndex), member.JoinIndex ?? 0);
}
