using Sampan.Base;
using Sampan.Model;
using Sampan.Queue.Machine;
using Sampan.Simulation.Stores;

namespace Sampan.Simulation.Messages;

/// <summary>
/// A consumer of one partition. It fetches from any replica, which may be far behind. So it believes that its offset is
/// out of range only after a linearizable read, and may then skip only messages that were trimmed (I-95).
/// </summary>
internal sealed class SimulatedConsumer(QueueWorkload workload, GroupId group, PartitionId partition, Prng prng)
{
    private long _offset;
    private ReadCursor _cursor;
    private Instant _askDue;

    /// <summary>Whether it has read the whole partition.</summary>
    public bool IsDone => _offset >= workload.Stores.CheckerOf(group)[partition].EndOffset;

    /// <summary>Fetches once.</summary>
    public void Act()
    {
        var store = workload.AnyStore(group);
        var bytesMax = workload.HasStopped ? 1 << 20 : prng.NextBelow(2000);
        switch (QueueStores.Find(store, group)?.Fetch(partition, _offset, bytesMax, ref _cursor))
        {
            case { Outcome: QueueOutcome.Done } read:
                var rewinds = !workload.HasStopped && prng.Chance(1, 30);
                _offset = rewinds ? prng.NextBelow((int)read.NextOffset + 1) : read.NextOffset;
                break;
            case { Outcome: QueueOutcome.OffsetOutOfRange } when _askDue <= workload.World.Timeline.Now:
                var offset = _offset;
                _askDue = workload.World.Timeline.Now.After(workload.World.Options.ElectionTimeout / 2);
                workload.Clients.TryAsk(
                    store, group, [], isFromLeader: false, call => _ = call.Failure is null && Reset(store, offset));
                break;
            default:
                break;
        }
    }

    private bool Reset(SimulatedStore store, long offset)
    {
        if (QueueStores.Find(store, group)?.Machine.GetStatus(partition) is not { } status)
        {
            return false;
        }

        var checker = workload.Stores.CheckerOf(group);
        if (status.EndOffset < offset || status.StartOffset > checker[partition].StartOffset)
        {
            checker.Fail("I-95", $"store {store.Id} would move a consumer from offset {offset}: it has {status}");
        }

        _offset = Math.Max(_offset, status.StartOffset);
        return true;
    }
}
