using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Delays;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.Records;
using Sampan.Regions.Machine.Outbox;
using Sampan.Regions.Outbox;

namespace Sampan.Queue.Outbox;

/// <summary>Moves the rows of one page to their topics. Several members can do this at once.</summary>
/// <remarks>
/// Each message is stored once, and after the earlier messages of its partition (I-108):
/// <list type="number">
/// <item>The caller passes the first rows that each topic still has, without a gap.</item>
/// <item>A row stores its partition before it is delivered, and keeps it until its topic is deleted.</item>
/// <item>A partition skips the positions up to the last one that it has stored.</item>
/// <item>A row is deleted only after its partition has stored it.</item>
/// </list>
/// </remarks>
internal sealed class PageDelivery(QueueStore queue, StoreHost host, StoredOutbox outbox, CancellationToken stopping)
{
    // Each partition in a command has a batch of its own.
    private const int OverheadBytes = RecordBatch.HeaderBytes + QueueCommands.DeliveryOverheadBytes;

    /// <summary>The topics whose rows stay, each with the reason.</summary>
    public SortedDictionary<string, string> Failures { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of rows that it has deleted.</summary>
    public int Delivered { get; private set; }

    /// <summary>
    /// Returns false if another relay has changed a row, so that the page must be read again. Throws a
    /// <see cref="RaftException"/> if the rows are unavailable.
    /// </summary>
    public async Task<bool> TryRunAsync(List<OutboxRow> rows)
    {
        if (rows.Count == 0 || await ReadViewAsync(rows).ConfigureAwait(false) is not { } view)
        {
            return true;
        }

        var messages = new List<Routed>(rows.Count);
        var chosen = new List<OutboxRow>(rows.Count);
        foreach (var row in rows)
        {
            if (view.FindTopic(row.Message.Topic) is not { } topic)
            {
                Failures[row.Message.Topic] = "the topic does not exist";
                continue;
            }

            var message = OutboxTopics.Convert(row.Message, row.Position, row.TimeTicks);
            var keeps = KeepsPartition(row, topic, queue.Skips.RestoredMs);
            var number = keeps ? row.Partition.GetValueOrDefault() : KeyPartitions.Of(message, topic.Partitions);
            messages.Add(new(row, topic, new PartitionId(topic.Id, number), message));
            if (!keeps)
            {
                chosen.Add(row with { TopicId = topic.Id, Partition = number });
            }
        }

        if (!await outbox.TryChooseAsync(chosen, stopping).ConfigureAwait(false))
        {
            return false;
        }

        var topics = messages.GroupBy(one => one.Topic.Name, StringComparer.Ordinal).ToList();
        var failures = await Task.WhenAll(topics.Select(topic => DeliverAsync([.. topic], view))).ConfigureAwait(false);
        foreach (var (topic, failure) in topics.Zip(failures))
        {
            if (failure is not null)
            {
                Failures[topic.Key] = failure;
            }
        }

        messages.RemoveAll(one => Failures.ContainsKey(one.Topic.Name));
        await outbox.DeleteAsync(messages.Select(one => one.Row), stopping).ConfigureAwait(false);
        Delivered = messages.Count;
        return true;
    }

    // Whether the partition that a row has stored is one of this topic, which may have stored its message already.
    private static bool KeepsPartition(OutboxRow row, Topic topic, long restoredMs)
    {
        if (row.Partition is not { } number || number >= topic.Partitions)
        {
            return false;
        }

        // A restore gives a topic a new ID, but keeps its partitions. A later topic has the time as its ID.
        var isRestored = topic.Id < restoredMs;
        return row.TopicId is null || row.TopicId == topic.Id || isRestored;
    }

    // A single message fits into a command, because its write did.
    private IEnumerable<List<Routed>> Pack(List<Routed> messages)
    {
        var bytesMax = Math.Min(BatchWriter.MessageBytesMax, host.CommandBytesMax - (2 * OverheadBytes));
        List<Routed> packed = [];
        var bytes = 0;
        foreach (var one in messages)
        {
            if (packed.Count > 0 && bytes + one.Message.SizeBytes > bytesMax)
            {
                yield return packed;
                packed = [];
                bytes = 0;
            }

            packed.Add(one);
            bytes += OverheadBytes + one.Message.SizeBytes;
        }

        yield return packed;
    }

    // This follows the read of the rows, so it has each partition that another relay has chosen for them.
    private async Task<CatalogView?> ReadViewAsync(List<OutboxRow> rows)
    {
        try
        {
            return await queue.Catalog.ReadViewAsync(stopping).ConfigureAwait(false);
        }
        catch (RaftException failure)
        {
            rows.ForEach(row => Failures[row.Message.Topic] = $"the list of topics is unavailable ({failure.Message})");
            return null;
        }
    }

    // Returns why the messages of a topic may not all be stored; null if they are.
    private async Task<string?> DeliverAsync(List<Routed> messages, CatalogView view)
    {
        var topic = messages[0].Topic;
        try
        {
            var regions = messages.Select(one => one.Target.Number).Distinct().GroupBy(number => topic.Regions[number]);
            await Task.WhenAll(regions.Select(numbers => BeginAsync(topic, numbers))).ConfigureAwait(false);
            foreach (var packed in Pack(messages))
            {
                var deliveries = DelayedDelivery.Of(
                    PartitionId.OfWrites,
                    packed.Select(one => (one.Target, one.Message)),
                    new CatalogTargets(view).FindRegion);
                await Task.WhenAll(deliveries.Select(CompleteAsync)).ConfigureAwait(false);
                if (deliveries.Exists(delivery => delivery.Discarded > 0))
                {
                    return "the topic is being deleted";
                }
            }

            return null;
        }
        catch (RaftException failure)
        {
            return $"a partition does not accept them ({failure.Message})";
        }
    }

    // One command begins all new partitions that a topic has in a region.
    private async Task BeginAsync(Topic topic, IGrouping<ulong, int> numbers)
    {
        foreach (var number in numbers)
        {
            if (queue.Skips.PlanBegin(topic, number) is { } command)
            {
                await ProposeAsync(new GroupId(numbers.Key), command).ConfigureAwait(false);
                return;
            }
        }
    }

    private async Task CompleteAsync(DelayedDelivery delivery)
    {
        while (!delivery.IsComplete)
        {
            delivery.Accept((await ProposeAsync(delivery.Region, delivery.Plan()).ConfigureAwait(false)).Span);
        }
    }

    // No other member delivers these messages, so a broken link to the leader of their partition must not stop them.
    private ValueTask<ReadOnlyMemory<byte>> ProposeAsync(GroupId region, byte[] command) =>
        queue.ProposeAsync(region, command, new DetourChannel(region, host), stopping);

    private readonly record struct Routed(OutboxRow Row, Topic Topic, PartitionId Target, BatchMessage Message);
}
