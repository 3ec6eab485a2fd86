using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Simulation.Checks;

/// <summary>
/// A model of one group in a store's log: everything that was reported durable, and nothing else. It is built from the
/// input of the log, not from what the log returns.
/// </summary>
internal sealed class ReplicaImage
{
    private readonly List<LoggedEntry> _entries = [];
    private readonly List<SnapshotMeta> _marks = [];
    private ulong _receivedIndex;

    /// <summary>Creates the model of an unknown group.</summary>
    public ReplicaImage(GroupId group) => Group = group;

    /// <summary>The group.</summary>
    public GroupId Group { get; }

    /// <summary>The replica, or none.</summary>
    public ReplicaId Replica { get; private set; }

    /// <summary>The tombstone: the highest deleted replica ID.</summary>
    public ReplicaId Tombstone { get; private set; }

    /// <summary>Term, vote, commit.</summary>
    public HardState HardState { get; private set; }

    /// <summary>The entry before the first one.</summary>
    public LogId Base { get; private set; }

    /// <summary>The last entry, or the base.</summary>
    public LogId Last =>
        _entries.Count == 0 ? Base : new LogId(_entries[^1].Term, Base.Index + (ulong)_entries.Count);

    /// <summary>The initial configuration, if the group was bootstrapped here.</summary>
    public Configuration? Bootstrap { get; private set; }

    /// <summary>Whether the replica is active.</summary>
    public bool IsActivated { get; private set; }

    /// <summary>The newest recorded snapshot, if any.</summary>
    public SnapshotMeta? NewestMarker => _marks.MaxBy(mark => mark.Last.Index);

    /// <summary>
    /// The newer of the last two snapshot markers, which are all that the log keeps. If a newer snapshot was damaged,
    /// the older one is recorded again, and the next one may be below the lost one.
    /// </summary>
    public SnapshotMeta? NewestKeptMarker => _marks.TakeLast(2).MaxBy(mark => mark.Last.Index);

    /// <summary>The index of the last snapshot that was recorded a second time, or 0.</summary>
    public ulong RepeatedMarkerIndex { get; private set; }

    /// <summary>The recorded snapshot before that one, if it is still recorded.</summary>
    public SnapshotMeta? OlderMarker => _marks.OrderBy(mark => mark.Last.Index).SkipLast(1).LastOrDefault();

    /// <summary>
    /// The newer of two recorded snapshots if a start can use the older one; otherwise null. A received snapshot
    /// replaces those before it.
    /// </summary>
    public SnapshotMeta? SupersededMarker
    {
        get
        {
            var last = _marks.TakeLast(2).OrderBy(mark => mark.Last.Index).ToArray();
            return last.Length == 2 && last[0].Last.Index >= Math.Max(_receivedIndex, Base.Index) ? last[1] : null;
        }
    }

    /// <summary>A separate copy.</summary>
    public ReplicaImage Clone()
    {
        var copy = new ReplicaImage(Group)
        {
            Replica = Replica,
            Tombstone = Tombstone,
            HardState = HardState,
            Base = Base,
            Bootstrap = Bootstrap,
            IsActivated = IsActivated,
        };
        copy._receivedIndex = _receivedIndex;
        copy._entries.AddRange(_entries);
        copy._marks.AddRange(_marks);
        return copy;
    }

    /// <summary>Gets an entry; false if there is none at this index or it is the base.</summary>
    public bool TryGet(ulong index, out LoggedEntry entry)
    {
        var isHeld = index > Base.Index && index <= Last.Index;
        entry = isHeld ? _entries[(int)(index - Base.Index - 1)] : default;
        return isHeld;
    }

    /// <summary>The newest configuration on the disk; null if there is none.</summary>
    public Configuration? NewestConfiguration(GroupHistory history)
    {
        for (var i = _entries.Count - 1; i >= 0; i--)
        {
            if (_entries[i].Kind == EntryKind.Configuration && history.TryGetConfiguration(
                new LogId(_entries[i].Term, Base.Index + (ulong)i + 1), out var configuration))
            {
                return configuration;
            }
        }

        return NewestMarker?.Configuration.Configuration ?? Bootstrap;
    }

    /// <summary>Index of the newest configuration in the log; 0 if there is none.</summary>
    public ulong NewestConfigurationIndex()
    {
        for (var i = _entries.Count - 1; i >= 0; i--)
        {
            if (_entries[i].Kind == EntryKind.Configuration)
            {
                return Base.Index + (ulong)i + 1;
            }
        }

        return 0;
    }

    /// <summary>Whether the log, or the state at its base, contains exactly this entry.</summary>
    public bool Covers(LogId id) => Replica != ReplicaId.None
        && (id.Index < Base.Index || id == Base || (TryGet(id.Index, out var entry) && entry.Term == id.Term));

    /// <summary>Applies a write of the replica.</summary>
    public void Take(PersistTask task)
    {
        HardState = task.HardState ?? HardState;
        _receivedIndex = task.Snapshot?.Last.Index ?? _receivedIndex;
        if (task.Snapshot is not null && task.KeepsLog)
        {
            Mark(task.Snapshot);
        }
        else if (task.Snapshot is not null)
        {
            _marks.Clear();
            _marks.Add(task.Snapshot);
            _entries.Clear();
            Base = task.Snapshot.Last;
        }

        foreach (var entry in task.Entries)
        {
            var kept = (int)(entry.Index - Base.Index - 1);
            Invariant.Holds(entry.Index > Base.Index && kept <= _entries.Count);
            _entries.RemoveRange(kept, _entries.Count - kept);
            _entries.Add(LoggedEntry.Of(entry));
        }
    }

    /// <summary>Applies a record of the group.</summary>
    public void Take(StoreRecord record)
    {
        switch (record.Kind)
        {
            case StoreRecordKind.BootstrapMark:
                Replica = record.Replica;
                Bootstrap = record.Configuration;
                break;
            case StoreRecordKind.ReplicaCreated:
                Replica = record.Replica;
                break;
            case StoreRecordKind.Admitted:
                IsActivated |= record.Replica == Replica && Replica != ReplicaId.None;
                break;
            case StoreRecordKind.SnapshotMark:
                Mark(record.Snapshot);
                break;
            case StoreRecordKind.CompactionMark:
                Compact(record.CompactedTo);
                break;
            case StoreRecordKind.Tombstone:
                RemoveReplica(record.Replica);
                break;
            default:
                break;
        }
    }

    /// <summary>The difference to a recovered group; null if there is none.</summary>
    public string? DifferenceTo(RecoveredGroup found, IReadOnlyList<Entry> entries)
    {
        if (found.Replica != Replica || found.Tombstone != Tombstone)
        {
            return $"replica {found.Replica}, tombstone {found.Tombstone}; it was {Replica}, {Tombstone}";
        }

        if (found.HardState != HardState)
        {
            return $"{found.HardState}; it was {HardState}";
        }

        if (found.Base != Base || found.LastIndex != Last.Index || entries.Count != _entries.Count)
        {
            return $"a log from {found.Base} to {found.LastIndex}; it was {Base} to {Last}";
        }

        for (var i = 0; i < entries.Count; i++)
        {
            if (LoggedEntry.Of(entries[i]) != _entries[i] || entries[i].Index != Base.Index + (ulong)i + 1)
            {
                return $"{entries[i]}; it was of term {_entries[i].Term}, a {_entries[i].Kind}";
            }
        }

        return DifferenceOfFacts(found);
    }

    private string? DifferenceOfFacts(RecoveredGroup found)
    {
        if (found.IsAdmitted != IsActivated || (found.Bootstrap is null) != (Bootstrap is null))
        {
            return $"admitted {found.IsAdmitted}, bootstrapped {found.Bootstrap is not null}; "
                + $"it was {IsActivated}, {Bootstrap is not null}";
        }

        // The log keeps the last two markers in any order: one may replace a damaged one.
        var marks = _marks.TakeLast(found.Snapshots.Count).Select(mark => mark.Last).OrderBy(last => last.Index);
        return marks.SequenceEqual(found.Snapshots.Select(mark => mark.Last))
            && (found.Snapshots.Count > 1 || found.Snapshots.Count == _marks.Count)
            ? null
            : $"snapshots {string.Join(", ", found.Snapshots)}; it was {string.Join(", ", _marks)}";
    }

    // Snapshots older than the received one that replaced the log are no longer usable.
    private void Mark(SnapshotMeta? snapshot)
    {
        Invariant.Holds(snapshot is not null);
        if (snapshot.Last.Index >= Base.Index || !_marks.Exists(mark => mark.Last == Base))
        {
            var isRepeated = _marks.RemoveAll(mark => mark.Last.Index == snapshot.Last.Index) > 0;
            RepeatedMarkerIndex = isRepeated ? snapshot.Last.Index : RepeatedMarkerIndex;
            _marks.Add(snapshot);
        }
    }

    private void Compact(LogId to)
    {
        if (to.Index > Base.Index)
        {
            Invariant.Holds(to.Index <= Last.Index, to.Index, Last.Index);
            _entries.RemoveRange(0, (int)(to.Index - Base.Index));
            Base = to;
        }
    }

    private void RemoveReplica(ReplicaId upTo)
    {
        Tombstone = upTo.CompareTo(Tombstone) > 0 ? upTo : Tombstone;
        if (Replica != ReplicaId.None && Replica.CompareTo(Tombstone) <= 0)
        {
            Replica = ReplicaId.None;
            HardState = default;
            Base = LogId.Zero;
            Bootstrap = null;
            IsActivated = false;
            _entries.Clear();
            _marks.Clear();
            _receivedIndex = 0;
        }
    }
}
