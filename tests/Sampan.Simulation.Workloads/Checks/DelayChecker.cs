using System.Buffers.Binary;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Records;

namespace Sampan.Simulation.Checks;

/// <summary>
/// Checks that each delayed message is stored in its partition once, not too early, and before it is trimmed (I-98).
/// The regions report each command when the first replica has applied it.
/// </summary>
internal sealed class DelayChecker(GroupHistory history)
{
    /// <summary>The ID of the topic in which messages wait.</summary>
    public const long SourceTopic = 20;

    private readonly List<(PartitionId Target, long DueTime)> _sent = [];
    private readonly HashSet<int> _waiting = [];

    /// <summary>The latest time that the clock of a region's leader has shown, in Unix milliseconds.</summary>
    public long LatestTime { get; set; }

    /// <summary>The number of messages that are stored, but not yet in their partition.</summary>
    public int Waiting => _waiting.Count;

    /// <summary>Returns the bytes as they are, because simulated delayed messages are not compressed.</summary>
    public static ReadOnlyMemory<byte> Expand(int compression, ReadOnlyMemory<byte> bytes) =>
        compression == 0 ? bytes : throw new InvalidDataException("the batch is compressed");

    /// <summary>Returns a unique value for a message that is about to be sent.</summary>
    public byte[] NextValue(PartitionId target, long dueTime)
    {
        var value = new byte[4];
        BinaryPrimitives.WriteInt32LittleEndian(value, _sent.Count);
        _sent.Add((target, dueTime));
        return value;
    }

    /// <summary>A producer's batch was stored in the topic of delayed messages.</summary>
    public void Arrived(byte[] batch) => _waiting.UnionWith(BatchParser.Read(batch, Expand).Select(NumberOf));

    /// <summary>A batch was stored in a partition of its topic.</summary>
    public void Delivered(PartitionId partition, byte[] batch)
    {
        foreach (var number in BatchParser.Read(batch, Expand).Select(NumberOf))
        {
            var (target, dueTime) = _sent[number];
            var problem = !_waiting.Remove(number) ? "a second time"
                : partition != target ? $"in {partition} instead of {target}"
                : dueTime > LatestTime ? $"{dueTime - LatestTime} ms too early"
                : null;
            if (problem is not null)
            {
                history.Fail("I-98", $"delayed message {number} was stored {problem}");
            }
        }
    }

    /// <summary>The due messages with the offsets [start, end) of this partition were trimmed.</summary>
    public void Trimmed(PartitionModel due, long start, long end)
    {
        var messages = due.Batches.SelectMany(batch => BatchParser.Read(batch, Expand));
        foreach (var number in messages.Where(one => one.Offset >= start && one.Offset < end).Select(NumberOf))
        {
            if (_waiting.Contains(number))
            {
                history.Fail("I-98", $"delayed message {number} was trimmed before its topic had it");
            }
        }
    }

    private static int NumberOf(BatchMessage message) =>
        BinaryPrimitives.ReadInt32LittleEndian(message.Value.GetValueOrDefault().Span);
}
