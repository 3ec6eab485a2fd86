using Sampan.Model;
using Sampan.Queue.Machine.Records;

namespace Sampan.Queue.Machine.Delays;

/// <summary>
/// Copies messages of a source partition to the partitions of one region, so that each is stored once, however often
/// this is repeated. The caller proposes <see cref="Plan"/> and passes each result to <see cref="Accept"/>, until the
/// delivery is complete. Only then may it trim the source.
/// </summary>
internal sealed class DelayedDelivery
{
    private readonly PartitionId _source;
    private readonly List<(PartitionId Target, List<BatchMessage> Messages)> _parts;

    private DelayedDelivery(
        PartitionId source, GroupId region, IEnumerable<(PartitionId Target, BatchMessage Message)> all)
    {
        (_source, Region) = (source, region);
        _parts = [.. all.GroupBy(one => one.Target, one => one.Message).Select(part => (part.Key, part.ToList()))];
    }

    /// <summary>The region of the targets; the default value if their topics were deleted.</summary>
    public GroupId Region { get; }

    /// <summary>The partitions that still get messages.</summary>
    public IEnumerable<PartitionId> Targets => _parts.Select(part => part.Target);

    /// <summary>Whether nothing is left to send.</summary>
    public bool IsComplete => _parts.Count == 0;

    /// <summary>The number of messages whose topic was deleted.</summary>
    public int Discarded { get; private set; }

    /// <summary>Returns a delivery for each region.</summary>
    /// <param name="source">The partition that has the messages.</param>
    /// <param name="messages">Its first messages without a gap, each with a target that is the same each time.</param>
    /// <param name="findRegion">See <see cref="IDelayTargets.FindRegion"/>.</param>
    public static List<DelayedDelivery> Of(
        PartitionId source,
        IEnumerable<(PartitionId Target, BatchMessage Message)> messages,
        Func<PartitionId, GroupId> findRegion)
    {
        var deliveries = messages
            .GroupBy(one => findRegion(one.Target))
            .Select(region => new DelayedDelivery(source, region.Key, region))
            .ToList();
        if (deliveries.Find(delivery => delivery.Region == default) is { } deleted)
        {
            deleted.Discarded = deleted._parts.Sum(part => part.Messages.Count);
            deleted._parts.Clear();
        }

        return deliveries;
    }

    /// <summary>Returns the command for the messages that are left.</summary>
    public byte[] Plan() => QueueCommands.Deliver(
        _source,
        [
            .. _parts.Select(part => new DeliveredBatch(
                part.Target,
                part.Messages[0].Offset,
                part.Messages[^1].Offset + 1,
                BatchWriter.Write(part.Messages, part.Messages[0].Timestamp))),
        ]);

    /// <summary>Removes the messages that their targets have, according to the result of the last command.</summary>
    public void Accept(ReadOnlySpan<byte> results)
    {
        for (var i = 0; i < _parts.Count; i++)
        {
            var (result, messages) = (QueueCommands.ResultAt(results, i), _parts[i].Messages);
            Discarded += result.Outcome is QueueOutcome.Done or QueueOutcome.Duplicate ? 0 : messages.Count;
            messages.RemoveAll(message => result.Outcome != QueueOutcome.Duplicate || message.Offset < result.Offset);
        }

        _parts.RemoveAll(part => part.Messages.Count == 0);
    }
}
