using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;

namespace Sampan.MultiRaft.Snapshots;

/// <summary>
/// The snapshots that contain the state of an <see cref="IDurableStateMachine"/>. Such a copy is needed only until it
/// is sent, or installed and durable. Then a snapshot without state replaces it, at the same position: newer ones would
/// never do so in a group without writes. Snapshot worker only.
/// </summary>
internal sealed class StateCopies(
    ISnapshotStorage storage, SnapshotRegister register, SnapshotSender sender, TimeSpan electionTimeout)
{
    // Other members may need the same snapshot soon.
    private readonly TimeSpan _firstDelay = electionTimeout * 10;
    private readonly TimeSpan _delayMax = electionTimeout * 640;

    // Limited: entries of snapshots that newer ones have replaced end when they are due.
    private readonly List<Copy> _copies = [];

    /// <summary>When the next one is checked.</summary>
    public Instant NextDue { get; private set; } = Instant.Never;

    /// <summary>Adds a recorded or installed snapshot, if its state machine is durable.</summary>
    public void Add(ApplyQueue queue, SnapshotMeta meta, Instant now)
    {
        if (queue.Machine is IDurableStateMachine)
        {
            Forget(queue, meta.Last.Index);
            _copies.Add(new Copy(queue, meta) { Delay = _firstDelay, Due = now.After(_firstDelay) });
            NextDue = Instant.Min(NextDue, _copies[^1].Due);
        }
    }

    /// <summary>A snapshot shall keep its state.</summary>
    public void Forget(ApplyQueue queue, ulong index) => _copies.RemoveAll(copy => copy.Is(queue, index));

    /// <summary>A group was deleted.</summary>
    public void Forget(GroupId group) => _copies.RemoveAll(copy => copy.Queue.Host.Group == group);

    /// <summary>Returns the work that checks the due copies. Those that stay are due again later.</summary>
    public IReadOnlyList<ApplyWork> TakeDue(Instant now)
    {
        if (now < NextDue)
        {
            return [];
        }

        _copies.RemoveAll(copy => !storage.HasState(copy.Queue.Host.Group, copy.Meta.Last));
        var (works, next) = (new List<ApplyWork>(), Instant.Never);
        foreach (var copy in _copies)
        {
            if (copy.Due <= now)
            {
                if (IsUnused(copy))
                {
                    works.Add(new ApplyWork(copy.Queue)
                    {
                        SnapshotEnd = SnapshotEnd.Unused,
                        SnapshotIndex = copy.Meta.Last.Index,
                    });
                }

                copy.Due = now.After(copy.Delay);
                copy.Delay = Backoff.Next(copy.Delay, _firstDelay, _delayMax);
            }

            next = Instant.Min(next, copy.Due);
        }

        NextDue = next;
        return works;
    }

    /// <summary>Replaces a copy whose state is durable, unless it is in use again or the disk is full.</summary>
    public void Drop(ApplyQueue queue, ulong index)
    {
        if (_copies.Find(copy => copy.Is(queue, index)) is not { } copy || !IsUnused(copy))
        {
            return;
        }

        try
        {
            using var sink = storage.Create(queue.Host.Group, copy.Meta);
            sink.BeginFile(DurableStateFile.Name);
            sink.Commit();
        }
        catch (StorageFullException)
        {
            // It is due again.
            return;
        }

        _copies.Remove(copy);
        queue.Host.Mailbox.Complete(queue.Host.Slot, index, static (slot, dropped) => slot.StateDropped(dropped));
    }

    private bool IsUnused(Copy copy) =>
        register.IsOnlyKept(copy.Queue.Host.Group, copy.Meta.Last) && !sender.IsSending(copy.Queue.Host.Group);

    private sealed class Copy(ApplyQueue queue, SnapshotMeta meta)
    {
        public ApplyQueue Queue => queue;

        public SnapshotMeta Meta => meta;

        public required TimeSpan Delay { get; set; }

        public required Instant Due { get; set; }

        public bool Is(ApplyQueue other, ulong index) => other == queue && index == meta.Last.Index;
    }
}
