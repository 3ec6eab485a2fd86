using Sampan.Base;
using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Regions.Storage;

namespace Sampan.Queue.Hosting;

/// <summary>
/// The background work of a member for its queue regions. All jobs need a replica of the catalog.
/// </summary>
/// <param name="queue">The queue.</param>
/// <param name="host">The member.</param>
/// <param name="report">Is called before unread messages are deleted, and with an empty list after each check.</param>
internal sealed class QueueJobs(
    QueueStore queue, StoreHost host, Func<IReadOnlyList<UnreadMessages>, CancellationToken, Task> report)
{
    private const int TrimsMax = 1000;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private (CatalogView View, long Timestamp) _deleted = (CatalogView.Empty, host.Time.GetTimestamp());

    /// <summary>The topics in this member's regions that keep messages beyond their retention. Any thread.</summary>
    public IReadOnlyList<OverdueMessages> Overdue { get; private set; } = [];

    /// <summary>Declares the jobs.</summary>
    public StoreJob[] Declare()
    {
        _ = host.Jobs.Stopping.Register(queue.Disk.BeginStop);
        return
        [
            queue.Catalog.DeclareJob(),
            queue.Deletion.Declare(),
            StoreJob.AsLeader(host, CatalogAccess.Id, "coordinate consumer groups", queue.Consumers.LeadAsync),
            StoreJob.Every(_interval, "watch the disk for messages", WatchDiskAsync),
            StoreJob.Every(_interval, "delete messages", DeleteAsync),
            StoreJob.Every(
                ProducerExpiry.Interval, "forget idle producers", new ProducerExpiry(queue, host).CheckAsync),
            StoreJob.Every(_interval, "find queue regions", FollowAllAsync) with
            {
                NextChange = () => queue.Regions.Replicas.Changed,
            },
        ];
    }

    /// <summary>Returns the commands that delete the expired messages and the deleted topics of a region.</summary>
    /// <remarks>It adds the trims of these commands to the empty list, if there is one.</remarks>
    public static List<byte[]> PlanDeletions(
        QueueMachine machine,
        CatalogView view,
        DateTimeOffset now,
        Func<Topic, int, RetentionHold> holdOf,
        List<PartitionTrim>? trims = null)
    {
        if (machine.State.IsRestored)
        {
            // Consumers wait until a command has continued the partitions.
            return [QueueCommands.Trim()];
        }

        trims ??= [];
        var dropped = new SortedSet<long>();
        foreach (var partition in machine.GetPartitions().Select(status => status.Partition))
        {
            if (view.FindTopic(partition.Topic) is { } topic)
            {
                var limits = new RetentionLimits(
                    topic.RetentionMs ?? -1, topic.RetentionBytes ?? -1, holdOf(topic, partition.Number).Offset);
                if (machine.PlanRetention(partition, limits, now.UtcTicks) is { } trim)
                {
                    // A delayed message stays until it is delivered. Its file is still closed, so that it can go then.
                    trims.Add(DelayedTopic.Is(topic.Name) ? trim with { Offset = 0 } : trim);
                }
            }
            else if (partition.Topic <= view.LastTopicId)
            {
                // A topic with a higher ID was created after the view.
                dropped.Add(partition.Topic);
            }
        }

        return
        [
            .. dropped.Select(QueueCommands.Drop), .. trims.Chunk(TrimsMax).Select(some => QueueCommands.Trim(some)),
            .. machine.HasIdleUploads(now.UtcTicks) ? [QueueCommands.Trim()] : (byte[][])[],
        ];
    }

    // A region whose checkpoint fails must not keep the others from deleting their files.
    private static bool WriteCheckpoints(QueueMachine[] machines, CancellationToken stopping)
    {
        var areWritten = true;
        foreach (var machine in machines.TakeWhile(_ => !stopping.IsCancellationRequested))
        {
            areWritten &= machine.PrepareCheckpoint()?.Write() != false;
        }

        return areWritten;
    }

    private Task WatchDiskAsync(CancellationToken stopping)
    {
        var space = queue.Regions.Space;
        space.HasMessages = true;
        if (space.Check(queue.DataPath))
        {
            host.Events.OnDiskSpace(space.Warning?.ToString());
        }

        // Checkpoints can take long, and the disk is checked meanwhile.
        host.Jobs.Begin("write checkpoints of messages", key: 0, WriteDueCheckpointsAsync);
        return Task.CompletedTask;
    }

    private Task WriteDueCheckpointsAsync(CancellationToken stopping)
    {
        // A disk that refuses messages gets the space of each deleted file back at once.
        var now = queue.Regions.Space.RefusesMessages ? Instant.Never : new Instant(queue.Time.GetElapsedTime(0).Ticks);
        var due = queue.Machines.Machines.Where(machine => machine.IsCheckpointDue(now)).ToArray();
        return due.Length == 0
            ? Task.CompletedTask
            : host.RunBlockingAsync("queue-checkpoint", () => WriteCheckpoints(due, stopping));
    }

    private async Task DeleteAsync(CancellationToken stopping)
    {
        // A deleted topic and a lower limit take effect at once.
        if (queue.Catalog.View != _deleted.View || queue.Machines.Machines.Any(machine => machine.State.IsRestored)
            || queue.Time.GetElapsedTime(_deleted.Timestamp) >= queue.Options.RetentionInterval)
        {
            _deleted = (queue.Catalog.View, queue.Time.GetTimestamp());
            foreach (var machine in queue.Machines.Machines.Where(machine => queue.Leads(machine.Group)).ToArray())
            {
                await TryDeleteAsync(machine, stopping).ConfigureAwait(false);
            }

            await report([], stopping).ConfigureAwait(false);
            await FindOverdueAsync(stopping).ConfigureAwait(false);
        }
    }

    // Followers look too, so that a change of the leader does not end the alarm.
    private async Task FindOverdueAsync(CancellationToken stopping)
    {
        var old = OverdueMessages.ListOld(queue.Machines.Machines, queue.Catalog.View, queue.Time.GetUtcNow());
        if (old.Count == 0)
        {
            Overdue = [];
            return;
        }

        try
        {
            var topics = old.Select(one => one.Topic.Id);
            var readers = await ReadReadersAsync(topics, ReadConsistency.Local, stopping).ConfigureAwait(false);
            Overdue = OverdueMessages.Find(old, readers);
        }
        catch (RaftException)
        {
            // The previous result stays until the next check.
        }
    }

    private ValueTask<ILookup<long, TopicReader>> ReadReadersAsync(
        IEnumerable<long> topics, ReadConsistency consistency, CancellationToken stopping)
    {
        var ids = topics.ToHashSet();
        return queue.Catalog.ReadAsync(state => TopicReader.Copy(state, ids), consistency, stopping);
    }

    private async Task TryDeleteAsync(QueueMachine machine, CancellationToken stopping)
    {
        // Holds only prevent deletions, so they are not read while nothing is due.
        if (PlanDeletions(machine, queue.Catalog.View, queue.Time.GetUtcNow(), (_, _) => RetentionHold.None) is [])
        {
            return;
        }

        try
        {
            // This member may not know yet that a topic now keeps its messages longer.
            var view = await queue.Catalog.ReadViewAsync(stopping).ConfigureAwait(false);
            var topics = machine.GetPartitions().Select(status => status.Partition.Topic);
            var readers = await ReadReadersAsync(topics, ReadConsistency.Linearizable, stopping).ConfigureAwait(false);
            var trims = new List<PartitionTrim>();
            var commands = PlanDeletions(
                machine,
                view,
                queue.Time.GetUtcNow(),
                (topic, number) => RetentionHold.Of(topic, number, readers[topic.Id]),
                trims);

            // The report comes first, because nothing would show the loss after a crash between the two steps.
            var unread = UnreadMessages.Find(machine, trims, view, readers);
            if (unread.Count > 0)
            {
                await report(unread, stopping).ConfigureAwait(false);
            }

            foreach (var command in commands)
            {
                await queue.ProposeAsync(machine.Group, command, stopping).ConfigureAwait(false);
            }
        }
        catch (RaftException)
        {
            // A group has no leader. The other regions continue, and the next check plans again.
        }
    }

    private Task FollowAllAsync(CancellationToken stopping)
    {
        foreach (var region in queue.Machines.Machines.Select(machine => machine.Group))
        {
            host.Jobs.Begin("follow the leader of a queue region", region.Value, ended => FollowAsync(region, ended));
        }

        return Task.CompletedTask;
    }

    // Members without a replica learn of a new leader from its report, so their clients wait until it is sent.
    private async Task FollowAsync(GroupId region, CancellationToken stopping)
    {
        try
        {
            var group = new LocalChannel(region, host).Group;
            if (queue.Machines.Find(region)?.StartProblem is { } problem)
            {
                host.Events.OnRemark(problem);
            }

            for (var status = group.Status; status.Failure is null;)
            {
                if (status.IsLeader)
                {
                    queue.Regions.Goals.Wake();
                }

                status = await group.WaitForChangeAsync(status, stopping).ConfigureAwait(false);
                queue.Waits.Wake(region);
            }
        }
        catch (RaftException)
        {
            // The replica was removed, or does not run yet.
        }
    }
}
