using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Records;

namespace Sampan.Simulation.Checks;

/// <summary>Compares what is left of a compacted partition with all its messages (I-103).</summary>
internal sealed class CompactionChecker(GroupHistory history)
{
    // The position of a message is its offset.
    private readonly List<BatchMessage> _sent = [];

    /// <summary>The compacted partition of each region. Its keys have one byte.</summary>
    public static PartitionId Partition => new(500, 0);

    /// <summary>Whether a replica was seen without the last tombstone of a key.</summary>
    public bool HasRemovedTombstone { get; private set; }

    /// <summary>The partition has stored a batch.</summary>
    public void Appended(byte[] batch) => _sent.AddRange(Parse(batch));

    /// <summary>Checks the result of a read from an offset, and returns the offset after it.</summary>
    public long Read(long offset, byte[] batches)
    {
        foreach (var message in Parse(batches).Where(message => message.Offset >= offset))
        {
            if (message.Offset >= _sent.Count || Describe(message) != Describe(_sent[(int)message.Offset]))
            {
                history.Fail("I-103", $"a compaction has changed the message at offset {message.Offset}");
            }

            for (; offset < message.Offset; offset++)
            {
                var removed = _sent[(int)offset];
                if (removed.Key is null || (removed.Value is not null
                    && _sent.FindLastIndex(one => KeyOf(one) == KeyOf(removed)) == offset))
                {
                    history.Fail("I-103", $"a compaction has removed the needed message at offset {offset}");
                }
            }

            offset++;
        }

        return offset;
    }

    /// <summary>Checks that a consumer of all these batches ends with the latest value of each key.</summary>
    public void CheckAll(string replica, byte[] batches, long startOffset, long endOffset)
    {
        var left = Parse(batches).Where(message => message.Offset >= startOffset).ToLookup(KeyOf, one => one.Offset);
        foreach (var latest in _sent[(int)startOffset..(int)endOffset].GroupBy(KeyOf, (_, all) => all.Last()))
        {
            var found = left[KeyOf(latest)].LastOrDefault(-1);
            HasRemovedTombstone |= found < 0;
            if (found != latest.Offset && (found >= 0 || latest.Value is not null))
            {
                history.Fail("I-103", $"{replica} ends key {KeyOf(latest)} at {found} instead of at {latest.Offset}");
            }
        }
    }

    private static IEnumerable<BatchMessage> Parse(byte[] batches) =>
        BatchParser.Split(batches).SelectMany(batch => BatchParser.Read(batch, DelayChecker.Expand));

    private static int KeyOf(BatchMessage message) => message.Key?.Span[0] ?? -1;

    private static (int, long, ulong?) Describe(BatchMessage message) =>
        (KeyOf(message), message.Timestamp, message.Value is { } value ? Fingerprint.Of(value.Span) : null);
}
