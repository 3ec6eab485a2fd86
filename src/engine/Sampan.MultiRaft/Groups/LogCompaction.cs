using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Logs;
using Sampan.Raft;
using Sampan.Raft.Progress;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Compacts the log of a replica as far as its snapshots allow, unless a member needs the entries and
/// <see cref="KeepFacts"/> let them stay. Followers do the same, because any voter can become the leader. Group worker
/// only.
/// </summary>
internal sealed class LogCompaction(StoreWorkers store, int worker, ReplicaHost host, RaftReplica core) : IRecordWaiter
{
    // The free space can change while the group is at rest.
    private const int CheckElectionTimeouts = 10;

    private ulong _allowedIndex;
    private ulong _compactedTo;
    private long _stateBytes;

    // The entries that a member lacks and their size, as the store counts them; empty if none are kept.
    private IndexRange _kept;
    private long _keptBytes;

    /// <summary>When the kept entries are checked again; never if there are none.</summary>
    public Instant Due { get; private set; } = Instant.Never;

    // The first entry that is neither deleted nor about to be.
    private ulong FirstIndex => Math.Max(_compactedTo + 1, core.FirstIndex);

    /// <summary>The snapshots of a state of this size allow a compaction up to an index.</summary>
    public void Allow(ulong index, long stateBytes)
    {
        _allowedIndex = Math.Max(_allowedIndex, index);
        _stateBytes = stateBytes;
        Due = Instant.Zero;
    }

    /// <summary>Compacts the log if that is possible now. Called in each round with input for the replica.</summary>
    public void Continue(Instant now)
    {
        if (Due == Instant.Never)
        {
            return;
        }

        var needed = FindNeeded(FirstIndex);
        if (needed is not null && now < Due && !store.IsOutOfSpace)
        {
            return;
        }

        // Another member may need fewer entries.
        while (needed is { } entries && !TryKeep(entries))
        {
            needed = FindNeeded(entries.FirstIndex + 1);
        }

        if (needed is { FirstIndex: var first })
        {
            CompactTo(first - 1);
            Due = now.After(store.Options.ElectionTimeout * CheckElectionTimeouts);
        }
        else
        {
            CompactTo(_allowedIndex);
            Stop();
        }
    }

    /// <summary>The replica keeps no entries for members anymore.</summary>
    public void Stop()
    {
        Count(default, 0);
        Due = Instant.Never;
    }

    /// <inheritdoc/>
    public void RecordDurable(StoreRecord record)
    {
        Invariant.Holds(record.Kind == StoreRecordKind.CompactionMark);
        host.Mailbox.Complete(host.Slot, record.CompactedTo.Index + 1, static (slot, first) => slot.Compacted(first));
    }

    private NeededEntries? FindNeeded(ulong firstIndex) =>
        core.FindNeededEntries(firstIndex) is { } needed && needed.FirstIndex <= _allowedIndex ? needed : null;

    private bool TryKeep(NeededEntries needed)
    {
        // Applied entries never change, so only the new ones are visited while the member stays where it is.
        var lack = new IndexRange(needed.FirstIndex, core.AppliedIndex + 1);
        var bytes = lack.FirstIndex == _kept.FirstIndex
            ? _keptBytes + store.LogSpace.CountBytes(host.Group, new IndexRange(_kept.EndIndex, lack.EndIndex))
            : store.LogSpace.CountBytes(host.Group, lack);
        Count(lack, bytes);
        var facts = new KeepFacts
        {
            LackBytes = bytes,
            StateBytes = _stateBytes,
            FollowSnapshot = needed.FollowSnapshot,
            StoreBytes = store.Kept.Bytes,
            StoreEntries = store.Kept.Entries,
            IsOutOfSpace = store.IsOutOfSpace,
            Disk = store.LogSpace.Disk,
        };
        return facts.Keeps();
    }

    private void Count(IndexRange kept, long bytes)
    {
        store.Kept.Add(worker, bytes - _keptBytes, (long)kept.Count - (long)_kept.Count);
        _kept = kept;
        _keptBytes = bytes;
    }

    private void CompactTo(ulong index)
    {
        Invariant.Holds(index <= _allowedIndex, index, _allowedIndex);
        if (index < FirstIndex || !core.TryGetTerm(index, out var term))
        {
            return;
        }

        _compactedTo = index;
        store.LogWriter.Enqueue(
            new StoreRecord
            {
                Kind = StoreRecordKind.CompactionMark,
                Group = host.Group,
                CompactedTo = new LogId(term, index),
            },
            this);
    }
}
