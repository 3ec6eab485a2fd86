using Sampan.Model;

namespace Sampan.Queue.Machine.Delays;

/// <summary>
/// The commands that take some messages out of a stage: first their deliveries, if they are due, and then the command
/// that removes them. The caller proposes <see cref="Plan"/> and passes the results to <see cref="Accept"/>, until the
/// plan is empty. It can give up at any time, because a later step stores no message twice (I-98).
/// </summary>
internal sealed class DelayStep(GroupId region, byte[] removal, List<DelayedDelivery> deliveries, long discarded)
{
    private readonly List<DelayedDelivery> _incomplete = deliveries.FindAll(delivery => !delivery.IsComplete);
    private bool _hasEnded;

    /// <summary>The number of messages that this step has removed although they cannot be delivered.</summary>
    public long Discarded { get; private set; }

    /// <summary>The partitions of other topics that still get messages.</summary>
    public IEnumerable<PartitionId> Targets => _incomplete.SelectMany(delivery => delivery.Targets);

    /// <summary>Returns the next commands, which can be proposed at the same time.</summary>
    public List<(GroupId Region, byte[] Command)> Plan() =>
        _incomplete.Count > 0 ? _incomplete.ConvertAll(delivery => (delivery.Region, delivery.Plan()))
        : _hasEnded ? []
        : [(region, removal)];

    /// <summary>Takes the results of all commands of the last plan, in their order.</summary>
    public void Accept(IReadOnlyList<ReadOnlyMemory<byte>> results)
    {
        if (_incomplete.Count == 0)
        {
            var isDone = QueueCommands.ResultAt(results[0].Span, 0).Outcome == QueueOutcome.Done;
            (_hasEnded, Discarded) = (true, isDone ? discarded + deliveries.Sum(delivery => delivery.Discarded) : 0);
            return;
        }

        for (var i = 0; i < _incomplete.Count; i++)
        {
            _incomplete[i].Accept(results[i].Span);
        }

        _incomplete.RemoveAll(delivery => delivery.IsComplete);
    }
}
