using System.Globalization;
using Sampan.Composition;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Compaction;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Records;
using Sampan.Regions.Storage;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Compacts the partitions that this member leads. It works on one partition and has one command in the log at a time,
/// which limits its memory and the delay of other writes. Any thread can read the problems.
/// </summary>
internal sealed class CompactionJob(QueueStore queue, StoreHost host)
{
    // One such failure is normal while a leader changes.
    private const int TransientFailuresMax = 3;

    // A batch exists up to seven times while it is rewritten, so this leaves 70% of the memory to all other work.
    private const int MemoryShare = 24;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(15);

    // Guards the failures.
    private readonly Lock _gate = new();
    private readonly Dictionary<PartitionId, Failure> _failures = [];

    /// <summary>Returns the rules of a topic; null if it is not compacted.</summary>
    public CompactionRules? RulesOf(Topic? topic)
    {
        // Each delayed message must be delivered, also if a later one has its key.
        if (topic is null || DelayedTopic.Is(topic.Name)
            || !topic.GetSetting(TopicSettings.CleanupPolicy).Contains("compact", StringComparison.Ordinal))
        {
            return null;
        }

        return new()
        {
            LagMsMin = Number("min.compaction.lag.ms"),
            LagMsMax = Number("max.compaction.lag.ms"),
            TombstoneRetentionMs = Number("delete.retention.ms"),
            RestoredMs = queue.Skips.RestoredMs,
            DirtyRatio = double.Parse(topic.GetSetting("min.cleanable.dirty.ratio"), CultureInfo.InvariantCulture),
            FileAgeMs = Number("segment.ms"),
            FileBytes = Number("segment.bytes"),
            RetentionMs = topic.RetentionMs ?? long.MaxValue,
        };

        long Number(string name) => long.Parse(topic.GetSetting(name), CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the partitions whose compaction fails, ordered by ID.</summary>
    public (PartitionId Partition, string Reason)[] GetProblems()
    {
        lock (_gate)
        {
            return
            [
                .. _failures.Where(one => one.Value.Count >= TransientFailuresMax).OrderBy(one => one.Key)
                    .Select(one => (one.Key, one.Value.Reason)),
            ];
        }
    }

    /// <summary>Declares the job. A changed setting takes effect at once.</summary>
    public StoreJob Declare() => StoreJob.Every(_interval, "compact topics", CheckAsync) with
    {
        NextChange = () => queue.Catalog.Changes.Next,
        IsOptional = true,
    };

    private async Task CheckAsync(CancellationToken stopping)
    {
        var options = new CompactionOptions
        {
            Files = queue.Options.Files,
            Time = queue.Time,
            Expand = Decompression.Expand,
            Compress = Compression.Compress,
            HashKey = (host.NextRandom(), host.NextRandom()),
            BatchBytesMax = (int)Math.Clamp(
                queue.Options.MemoryBytes / MemoryShare, ExpandedBytes.SizeBytesMax, RecordBatch.LargeBytesMax),
        };
        var relevant = new HashSet<PartitionId>();
        foreach (var machine in queue.Machines.Machines)
        {
            foreach (var status in machine.GetPartitions())
            {
                var (id, last) = (status.Partition, FindFailure(status.Partition));
                var topic = queue.Catalog.View.FindTopic(id.Topic);
                var (rules, expand) = (RulesOf(topic), Decompression.For(topic?.BatchBytesMax, options.BatchBytesMax));
                var run = new CompactionRun(machine, id, rules, options with { Expand = expand });
                if (run.IsDue && queue.Leads(machine.Group))
                {
                    relevant.Add(id);
                    await TryAsync(id, run, CompactAsync(machine, id, run, rules, stopping)).ConfigureAwait(false);
                }
                else if (rules is not null && last?.UnreadableOffset >= status.StartOffset)
                {
                    relevant.Add(id);
                }
            }
        }

        lock (_gate)
        {
            _failures.Keys.Except(relevant).ToList().ForEach(id => _failures.Remove(id));
        }

        // Thousands of new topics must not cause as many checks.
        await Task.Delay(TimeSpan.FromSeconds(1), queue.Time, stopping).ConfigureAwait(false);
    }

    private Failure? FindFailure(PartitionId id)
    {
        lock (_gate)
        {
            return _failures.GetValueOrDefault(id);
        }
    }

    private async Task TryAsync(PartitionId id, CompactionRun run, Task compaction)
    {
        var last = FindFailure(id);
        var failure = new Failure(string.Empty, Count: 0);
        try
        {
            await compaction.ConfigureAwait(false);
            failure = run.Unreadable is var (offset, reason)
                ? new($"the batch at offset {offset} stays, because {reason}", TransientFailuresMax, offset)
                : last?.UnreadableOffset is not null && !run.IsComplete ? last : failure;
        }
        catch (Exception thrown) when (
            thrown is RaftException or StorageDamagedException or FileSystemException or InvalidDataException)
        {
            failure = new(thrown.Message, thrown is RaftException ? (last?.Count ?? 0) + 1 : TransientFailuresMax);
        }

        lock (_gate)
        {
            _failures[id] = failure;
        }
    }

    private async Task CompactAsync(
        QueueMachine machine, PartitionId id, CompactionRun run, CompactionRules? rules, CancellationToken stopping)
    {
        using var commands = run.Run().TakeWhile(_ => !stopping.IsCancellationRequested).OfType<byte[]>()
            .GetEnumerator();
        while (await host.RunBlockingAsync("queue-compaction", commands.MoveNext).ConfigureAwait(false))
        {
            // This member may not know yet that the topic must now keep its messages.
            var view = QueueCommands.KindOf(commands.Current) == QueueCommandKind.Replace
                ? await queue.Catalog.ReadViewAsync(stopping).ConfigureAwait(false)
                : queue.Catalog.View;
            if (RulesOf(view.FindTopic(id.Topic)) != rules || !queue.Leads(machine.Group)
                || (await queue.ProposeAsync(machine.Group, commands.Current, stopping).ConfigureAwait(false)).IsEmpty)
            {
                return;
            }
        }

        stopping.ThrowIfCancellationRequested();
    }

    private sealed record Failure(string Reason, int Count, long? UnreadableOffset = null);
}
