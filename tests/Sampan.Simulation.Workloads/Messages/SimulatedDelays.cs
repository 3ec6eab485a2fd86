using System.Globalization;
using System.Text;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.Records;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Messages;

/// <summary>
/// Sends delayed messages to one partition, and runs the server's <see cref="DelayStage"/> for it on each store that
/// believes that it leads the region. The partitions of the target topic are spread over the regions.
/// </summary>
internal sealed class SimulatedDelays(QueueWorkload workload, GroupId group, int number, Prng prng) : IDelayTargets
{
    private const long TargetTopic = DelayChecker.SourceTopic + 1;
    private const int TargetPartitions = 3;

    // All messages that are in the stages must fit into one command of the simulation.
    private const int UnfinishedMax = 30;

    private readonly PartitionId _source = new(DelayChecker.SourceTopic, number);
    private readonly Dictionary<(QueueMachine Machine, bool IsDue), Job> _jobs = [];
    private int _sent;

    private DelayChecker Checker => workload.Stores.Delays;

    /// <inheritdoc/>
    public (long Id, int Partitions)? FindTopic(string name) => (TargetTopic, TargetPartitions);

    /// <inheritdoc/>
    public GroupId FindRegion(PartitionId partition) =>
        workload.World.GroupIds[partition.Number % workload.World.GroupIds.Length];

    /// <summary>Sends a batch. It is not retried, so that each message is in the source at most once.</summary>
    public void Send()
    {
        var finished = workload.Stores.CheckerOf(group)[DelayedTopic.StageOf(_source, DelayedTopic.DueStage)];
        if (workload.HasStopped || _sent - finished.StartOffset >= UnfinishedMax
            || workload.AnyStore(group) is not { Process: not null } member)
        {
            return;
        }

        var now = TimeOf(member);
        BatchMessage[] messages = prng.Chance(1, 2) ? [Draw(now)] : [Draw(now), Draw(now)];
        var batch = BatchWriter.WithAppendTime(BatchWriter.Write(messages, 0), now);
        var isSent = workload.TrySend(
            group,
            QueueCommands.Append(new PartitionBatch(_source, batch)),
            call => _sent -= call.Failure?.Outcome == RequestOutcome.NotApplied ? messages.Length : 0);
        _sent += isSent ? messages.Length : 0;
    }

    /// <summary>Lets each leader begin its next steps. As in the server, due messages have their own job.</summary>
    public void Act()
    {
        foreach (var store in workload.World.Stores)
        {
            if (store.Groups?.TryGet(group, out var found) == true && found.Status.IsLeader
                && QueueStores.Find(store, group) is { } region)
            {
                region.Run("delays", () =>
                {
                    Begin(store, region.Machine, isDue: false);
                    Begin(store, region.Machine, isDue: true);
                });
            }
        }
    }

    private static long TimeOf(SimulatedStore store) => store.Process?.Clock.GetUtcNow().ToUnixTimeMilliseconds() ?? 0;

    private static byte[] Text(long number, string unit = "") =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{number}{unit}"));

    // Runs last about a second, so the later stages are only left when clocks jump.
    private BatchMessage Draw(long now)
    {
        var delay = prng.NextBelow(prng.Chance(1, 8) ? 1 << prng.NextBetween(10, 26) : 300);
        var target = new PartitionId(TargetTopic, prng.NextBelow(TargetPartitions));
        return new BatchMessage(0, 0, Key: null, Checker.NextValue(target, now + delay).AsMemory(), 0, default)
            .With(DelayedTopic.TopicHeader, "orders"u8.ToArray())
            .With(DelayedTopic.PartitionHeader, Text(target.Number))
            .With(DelayedTopic.DelayHeader, Text(delay, "ms"));
    }

    private void Begin(SimulatedStore store, QueueMachine machine, bool isDue)
    {
        if (!_jobs.TryGetValue((machine, isDue), out var job))
        {
            var numbers = isDue ? [DelayedTopic.DueStage] : Enumerable.Range(0, DelayedTopic.DueStage);
            _jobs[(machine, isDue)] = job =
                new Job([.. numbers.Select(stage => new DelayStage(_source, stage, DelayChecker.Expand))]);
        }

        var now = TimeOf(store);
        Checker.LatestTime = Math.Max(Checker.LatestTime, now);
        foreach (var stage in job.Due <= workload.World.Timeline.Now ? job.Stages : [])
        {
            if (stage.Read(machine, now) is { IsEmpty: false } leaving)
            {
                var step = stage.Plan(group, leaving, this, now);
                workload.World.PlanAfter(TimeSpan.Zero, () => Continue(job, step));
                return;
            }
        }
    }

    // After a while without results, the job begins another step. This one can still continue, as on a former leader.
    private void Continue(Job job, DelayStep step)
    {
        var (world, commands) = (workload.World, step.Plan());
        var (results, missing) = (new ReadOnlyMemory<byte>[commands.Count], commands.Count);
        job.Due = missing == 0 ? Instant.Zero : world.Timeline.Now.After(world.Options.ElectionTimeout / 2);
        foreach (var (i, (region, command)) in commands.Index())
        {
            workload.TrySend(region, command, call =>
            {
                if (call.Failure is not null)
                {
                    return;
                }

                results[i] = call.Written.Result[RegisterCodec.PairBytes..];
                if (--missing == 0)
                {
                    step.Accept(results);
                    Continue(job, step);
                }
            });
        }
    }

    private sealed class Job(DelayStage[] stages)
    {
        public DelayStage[] Stages => stages;

        public Instant Due { get; set; }
    }
}
