using Sampan.Base;
using Sampan.Model;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Compaction;
using Sampan.Queue.Machine.Records;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Messages;

/// <summary>
/// Sends values and tombstones to one partition, and runs the server's <see cref="CompactionRun"/> for it. Any replica
/// can act as a former leader, runs can overlap, and commands can arrive twice.
/// </summary>
internal sealed class SimulatedCompaction(QueueWorkload workload, GroupId group, Prng prng)
{
    private readonly int _keys = 4 << prng.NextBelow(4);
    private Instant _due;

    /// <summary>Sends a batch, or rarely a trim.</summary>
    public void Send()
    {
        var (id, checker) = (CompactionChecker.Partition, workload.Stores.CheckerOf(group));
        var batch = BatchWriter.Write([.. Enumerable.Range(0, prng.NextBetween(1, 4)).Select(_ => Draw())], 0);
        var command = prng.Chance(1, 30)
            ? QueueCommands.Trim(new PartitionTrim(id, prng.NextBelow((int)checker[id].EndOffset + 1)))
            : QueueCommands.Append(new PartitionBatch(id, batch));
        _ = !workload.HasStopped && workload.TrySend(group, command, static _ => { });
        if (checker.Compaction.HasRemovedTombstone)
        {
            workload.World.Situations.Add(RareSituation.RemovedTombstone);
        }
    }

    /// <summary>Begins a run, usually only if no other one makes progress.</summary>
    public void Act()
    {
        var store = workload.AnyStore(group);
        if ((_due <= workload.World.Timeline.Now || prng.Chance(1, 8)) && QueueStores.Find(store, group) is { } region)
        {
            var options = new CompactionOptions
            {
                Files = workload.Stores.Options,
                Time = region.Process.Process.Clock,
                Expand = DelayChecker.Expand,
                Compress = static (_, bytes) => bytes,
                HashKey = (prng.Next(), prng.Next()),
                KeysMax = 2 << prng.NextBelow(5),
                PartBytes = 256 << prng.NextBelow(4),
            };
            var rules = new CompactionRules { TombstoneRetentionMs = prng.NextBelow(50), FileAgeMs = 30 };
            var run = new CompactionRun(region.Machine, CompactionChecker.Partition, rules, options);
            Continue(store, region, run.Run().OfType<byte[]>().GetEnumerator());
        }
    }

    private BatchMessage Draw()
    {
        var message = new BatchMessage(0, prng.NextBelow(1000), Key: null, Value: null, 0, default);
        message = prng.Chance(1, 10) ? message : message with { Key = new[] { (byte)prng.NextBelow(_keys) } };
        return prng.Chance(1, 4) ? message : message with { Value = BitConverter.GetBytes(prng.Next()) };
    }

    private void Continue(SimulatedStore store, SimulatedQueueRegion region, IEnumerator<byte[]> commands)
    {
        var (world, hasMore) = (workload.World, false);
        if (!workload.HasStopped && QueueStores.Find(store, group) == region)
        {
            region.Run("compaction", () => hasMore = commands.MoveNext());
        }

        _due = hasMore ? world.Timeline.Now.After(world.Options.ElectionTimeout / 2) : Instant.Zero;
        if (!hasMore)
        {
            return;
        }

        var command = commands.Current;
        workload.TrySend(group, command, call =>
        {
            if (call.Failure is null && call.Written.Result.Length > RegisterCodec.PairBytes)
            {
                world.PlanAfter(TimeSpan.Zero, () => Continue(store, region, commands));
            }
        });
        if (prng.Chance(1, 5))
        {
            world.PlanAfter(
                prng.NextBelow(world.Options.ElectionTimeout),
                () => _ = !workload.HasStopped && workload.TrySend(group, command, static _ => { }));
        }
    }
}
