using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Raft;
using Sampan.Raft.Events;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Checks;

/// <summary>
/// Checks the invariants of one group over its whole history. It is notified of everything that its replicas write,
/// send, apply and report, checks them after each event that affects them, and fails the run at the first
/// contradiction.
/// </summary>
internal sealed class GroupChecker
{
    private readonly ElectionChecker _elections;
    private readonly LogChecker _logs;
    private readonly CommitChecker _commits;
    private readonly MessageChecker _messages;
    private readonly MembershipChecker _memberships;
    private readonly LeaseChecker _leases;
    private readonly ReadChecker _reads;

    /// <summary>Creates the checker of a group with its first configuration.</summary>
    public GroupChecker(GroupId group, Configuration initial, bool hasLeases)
    {
        History = new GroupHistory(group, initial);
        _elections = new ElectionChecker(History);
        _logs = new LogChecker(History);
        _commits = new CommitChecker(History);
        _messages = new MessageChecker(History);
        _memberships = new MembershipChecker(History);
        _leases = new LeaseChecker(History);
        _reads = new ReadChecker(History, hasLeases);
        Applies = new ApplyChecker(History);
        Machines = new MachineChecker(History);
    }

    /// <summary>The rare situations of the whole run.</summary>
    public required ISet<RareSituation> Situations { get; init; }

    /// <summary>The known facts.</summary>
    public GroupHistory History { get; }

    /// <summary>Checks what state machines apply and clients are answered.</summary>
    public ApplyChecker Applies { get; }

    /// <summary>Checks a user's state machine.</summary>
    public MachineChecker Machines { get; }

    /// <summary>
    /// A batch with writes of a replica is about to be made durable: one write, or several in their order.
    /// </summary>
    public void Writing(StoreImage store, StoreId id, IReadOnlyList<PersistTask> tasks)
    {
        if (Find(store, id) is not { } track)
        {
            return;
        }

        var image = track.Image;
        for (var i = 0; i < tasks.Count; i++)
        {
            _elections.Writing(track, tasks[i]);
            _logs.Writing(track, image, tasks[i]);
            if (i + 1 < tasks.Count)
            {
                image = i == 0 ? image.Clone() : image;
                image.Take(tasks[i]);
            }
        }
    }

    /// <summary>A snapshot or compaction marker of a replica is durable.</summary>
    public void Marked(StoreImage store, StoreId id, StoreRecord mark)
    {
        if (Find(store, id) is { } track)
        {
            _logs.Marked(track, mark);
        }
    }

    /// <summary>A write of a replica is durable.</summary>
    public void Written(StoreImage store, StoreId id, PersistTask task)
    {
        if (Find(store, id) is not { } track)
        {
            return;
        }

        if (task.HardState is { } state)
        {
            History.Vote(state.Term, track.Replica, state.Vote);
        }

        if (task.Entries.Count == 0)
        {
            return;
        }

        foreach (var entry in task.Entries)
        {
            if (entry.Kind == EntryKind.Configuration && track.Core is { } core)
            {
                _memberships.Written(track, core, entry.Index);
            }
        }

        if (task.Entries[^1].Term > History.Committed.Term)
        {
            _commits.CheckElectable();
        }
    }

    /// <summary>A store recovered a replica with these entries.</summary>
    public void Recovered(StoreImage store, StoreId id, RecoveredGroup found, IReadOnlyList<Entry> entries)
    {
        if (Find(store, id) is { } track)
        {
            History.Vote(found.HardState.Term, track.Replica, found.HardState.Vote);
            _logs.Read(track, found.Base, entries);
        }
    }

    /// <summary>A store created a replica from its disk.</summary>
    public void Started(StoreImage store, StoreId id, RaftReplica core, bool isDamaged)
    {
        if (Find(store, id) is { } track)
        {
            _logs.Started(track, core, isDamaged);
        }
    }

    /// <summary>An event of a replica, in global time.</summary>
    public void Happened(StoreImage store, StoreId id, RaftEvent happened, Instant at)
    {
        if (Find(store, id) is not { } track)
        {
            return;
        }

        if (happened.Kind == RaftEventKind.LogTruncated)
        {
            track.Truncations.Add(happened.Index);
        }

        if (happened.Kind == RaftEventKind.AcknowledgedEntriesLost)
        {
            // Simulated disks never lose data in a way that looks like a torn write.
            History.Fail("I-12", $"{track} does not hold {happened.Index}, which its leader counts on");
        }

        _elections.Happened(track, happened, at);
        if (happened is { Kind: RaftEventKind.RoleChanged, Role: Role.Leader })
        {
            _leases.Elected(happened.Term, at);
        }
    }

    /// <summary>A store sends a message, in global time.</summary>
    public void Leaving(StoreImage store, StoreId id, Message message, Instant at)
    {
        if (Find(store, id) is { } track && track.Replica == message.From)
        {
            _messages.Leaving(track, message);
            _leases.Leaving(message);
            _reads.Leaving(track, message, at);
        }
    }

    /// <summary>A store answered a read that was requested at <paramref name="asked"/>.</summary>
    public void Answered(StoreImage store, StoreId id, Instant asked)
    {
        if (Find(store, id) is { IsLeading: true, Core: { } core } track)
        {
            _reads.AnsweredAt(track, core, asked);
        }
    }

    /// <summary>Checks a replica that the last event may have changed.</summary>
    public void Look(StoreImage store, StoreId id, RaftReplica core, SimulatedProcess process)
    {
        if (Find(store, id) is not { } track)
        {
            return;
        }

        if (track.Core != core)
        {
            track.Begin(core, process);
        }

        var status = core.Status;
        History.WasCommitted(status.HardState.Commit, process.BusyUntil);
        _memberships.Counted(track, status);
        _commits.Seen(track, core, status);
        _memberships.Seen(track, core, status);
        if (track.Truncations is [var index])
        {
            _logs.Truncated(track, core, index);
        }

        if (status.Role == Role.Leader)
        {
            _elections.SeenLeading(track, core, status);
            _commits.SeenProgress(track, core, status);
            _memberships.SeenLeading(track, core, status);
            _leases.SeenLeading(track, status);
        }

        track.Truncations.Clear();
        track.See(status);
    }

    /// <summary>A process run of a store ended; with <paramref name="isLost"/> its disk is lost, too.</summary>
    public void Ended(StoreImage store, bool isLost)
    {
        foreach (var track in History.AllTracks)
        {
            if (track.Image == store.Find(History.Group))
            {
                track.End();
                track.IsLost |= isLost;
            }
        }
    }

    private ReplicaTrack? Find(StoreImage store, StoreId id)
    {
        var image = store.Find(History.Group);
        return image is null || image.Replica == ReplicaId.None
            ? null
            : History.TrackOf(id, image.Replica, image);
    }
}
