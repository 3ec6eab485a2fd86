using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Records;

namespace Sampan.Queue.Delays;

/// <summary>
/// Moves and delivers the delayed messages of the regions that this member leads. It keeps nothing that another leader
/// would need, and commands of a former leader do no harm. It uses no timer before the topic exists.
/// </summary>
internal sealed class DelayJob(QueueStore queue, StoreHost host, ILogger logger)
{
    private const int IntervalMilliseconds = 1000;

    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(200);

    private long Now => queue.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Declares the job.</summary>
    public StoreJob Declare() => new("find delayed messages", BeginAllAsync)
    {
        Interval = () => queue.Catalog.View.FindTopic(DelayedTopic.Name) is null
            ? TimeSpan.FromDays(1)
            : TimeSpan.FromMilliseconds(IntervalMilliseconds),
        NextChange = () => queue.Catalog.Changes.Next,
    };

    // A target without a leader must not keep the waiting messages from moving, so each has its own loop.
    private Task BeginAllAsync(CancellationToken stopping)
    {
        var topic = queue.Catalog.View.FindTopic(DelayedTopic.Name);
        for (var number = 0; number < topic?.Partitions; number++)
        {
            var (partition, region) = (new PartitionId(topic.Id, number), new GroupId(topic.Regions[number]));
            var key = new UInt128((ulong)topic.Id, (ulong)number);
            var jobs = host.Jobs;
            jobs.Begin("move delayed messages", key, ended => RepeatAsync(region, partition, isDue: false, ended));
            jobs.Begin("deliver delayed messages", key, ended => RepeatAsync(region, partition, isDue: true, ended));
        }

        return Task.CompletedTask;
    }

    private async Task RepeatAsync(GroupId region, PartitionId partition, bool isDue, CancellationToken stopping)
    {
        var numbers = isDue ? [DelayedTopic.DueStage] : Enumerable.Range(0, DelayedTopic.DueStage);
        var stages = numbers.Select(stage => new DelayStage(partition, stage, Decompression.Expand)).ToArray();
        while (queue.Catalog.View.FindTopic(partition.Topic) is not null && queue.Machines.Find(region) is { } machine)
        {
            // A follower is woken by a change of leaders, and by the first stage only. That costs little.
            var awaited = new AwaitedPartition(region, stages[0].Id, machine.GetStatus(stages[0].Id).EndOffset);
            var next = long.MaxValue;
            try
            {
                foreach (var stage in queue.Leads(region) ? stages : [])
                {
                    next = Math.Min(next, await StepAsync(machine, stage, stopping).ConfigureAwait(false));
                }
            }
            catch (Exception failure) when (failure is RaftException or StorageDamagedException or FileSystemException)
            {
                // A group has no leader, a file needs a repair, or the disk has failed. Nothing was trimmed early.
                await Task.Delay(_retryDelay, queue.Time, stopping).ConfigureAwait(false);
                continue;
            }

            stopping.ThrowIfCancellationRequested();
            if (Math.Min(next - Now, IntervalMilliseconds) is > 0 and var wait)
            {
                await queue.WaitForBatchesAsync([awaited], TimeSpan.FromMilliseconds(wait), stopping)
                    .ConfigureAwait(false);
            }
        }
    }

    // Returns the time of the next step, in Unix milliseconds. A new batch in the stage also causes one.
    private async Task<long> StepAsync(QueueMachine machine, DelayStage stage, CancellationToken stopping)
    {
        var leaving = stage.Read(machine, Now);
        if (leaving.IsEmpty)
        {
            return leaving.NextTime;
        }

        // An earlier leader can have chosen a topic or a partition that this member does not know yet.
        var view = await queue.Catalog.ReadViewAsync(stopping).ConfigureAwait(false);
        var step = stage.Plan(machine.Group, leaving, new CatalogTargets(view), Now);
        foreach (var target in step.Targets)
        {
            if (view.FindTopic(target.Topic) is { } topic && queue.Skips.PlanBegin(topic, target.Number) is { } jump)
            {
                await ProposeAsync(new GroupId(topic.Regions[target.Number]), jump, stopping).ConfigureAwait(false);
            }
        }

        while (step.Plan() is { Count: > 0 } commands)
        {
            var results = commands.Select(one => ProposeAsync(one.Region, one.Command, stopping));
            step.Accept(await Task.WhenAll(results).ConfigureAwait(false));
        }

        if (step.Discarded > 0)
        {
            Log.DelayedMessagesDiscarded(logger, step.Discarded);
        }

        return 0;
    }

    // No other member delivers these messages, so a broken link to the leader of their target must not stop them.
    private Task<ReadOnlyMemory<byte>> ProposeAsync(GroupId region, byte[] command, CancellationToken stopping) =>
        queue.ProposeAsync(region, command, new DetourChannel(region, host), stopping).AsTask();
}
