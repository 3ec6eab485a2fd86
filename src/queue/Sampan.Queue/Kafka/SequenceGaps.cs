using Sampan.Queue.Machine;

namespace Sampan.Queue.Kafka;

/// <summary>
/// Lets the producer of one connection retry a batch after a gap in its sequence numbers, unless the gap persists. Any
/// thread.
/// </summary>
/// <remarks>
/// Kafka's own error for a gap would make librdkafka store messages twice:
/// <list type="number">
/// <item>Batch A is stored, but the producer does not learn that, because the leader fails.</item>
/// <item>The producer sends A, B and C to the next leader, which refuses A and B because it does not lead yet.</item>
/// <item>C leaves a gap. After OUT_OF_ORDER_SEQUENCE_NUMBER, the producer sends all three in a new epoch.</item>
/// </list>
/// </remarks>
internal sealed class SequenceGaps
{
    /// <summary>
    /// The most gaps in a row that the producer retries. Four batches can follow a refused one. Requests complete in
    /// any order, so those of two attempts can be counted together.
    /// </summary>
    public const int RetriedMax = 8;

    private const int PartitionsMax = 10_000;

    // Guards the counts.
    private readonly Lock _gate = new();
    private readonly Dictionary<PartitionId, int> _counts = [];

    /// <summary>Counts the outcome of a batch, and returns the error that its producer gets.</summary>
    public KafkaError Count(PartitionId partition, KafkaError outcome)
    {
        lock (_gate)
        {
            if (outcome != KafkaError.OutOfOrderSequenceNumber)
            {
                _counts.Remove(partition);
                return outcome;
            }

            if (_counts.Count > PartitionsMax)
            {
                _counts.Clear();
            }

            var count = _counts[partition] = Math.Min(_counts.GetValueOrDefault(partition), RetriedMax) + 1;
            return count <= RetriedMax ? KafkaError.NotEnoughReplicas : outcome;
        }
    }
}
