using Sampan.Queue.Machine.Records;

namespace Sampan.Queue.Machine.Delays;

/// <summary>The first messages of a partition that one command can move or deliver.</summary>
internal sealed class LeavingMessages(long startOffset, Decompressor expand)
{
    // A due message gets 12 bytes for its target, and loses at least one.
    private const int AddedBytes = 16;

    // Each message can need a batch of its own, and the command must stay below 2 MiB.
    private const int CountMax = 8192;

    private int _sizeBytes;

    /// <summary>The offset of the first message.</summary>
    public long StartOffset { get; } = startOffset;

    /// <summary>The offset after the last message, including discarded ones.</summary>
    public long EndOffset { get; private set; } = startOffset;

    /// <summary>Whether no message leaves.</summary>
    public bool IsEmpty => EndOffset == StartOffset;

    /// <summary>The messages.</summary>
    public List<BatchMessage> Messages { get; } = [];

    /// <summary>The number of messages that cannot be delivered.</summary>
    public long Discarded { get; set; }

    /// <summary>The first message, if it counts as discarded because it is too large for one command.</summary>
    public BatchMessage? TooLarge { get; private set; }

    /// <summary>The Unix milliseconds at which the next message may leave, if one is known to wait.</summary>
    public long NextTime { get; set; } = long.MaxValue;

    /// <summary>Adds the messages of a batch from <see cref="EndOffset"/> on. Returns whether all did fit.</summary>
    public bool TryAdd(ReadOnlyMemory<byte> batch)
    {
        try
        {
            foreach (var message in BatchParser.Read(batch, expand).Where(message => message.Offset >= EndOffset))
            {
                var sizeBytes = message.SizeBytes + AddedBytes;
                if (!IsEmpty && (_sizeBytes + sizeBytes > BatchWriter.MessageBytesMax || Messages.Count == CountMax))
                {
                    return false;
                }

                EndOffset = message.Offset + 1;
                if (sizeBytes > BatchWriter.MessageBytesMax)
                {
                    TooLarge = message;
                    Discarded++;
                    continue;
                }

                _sizeBytes += sizeBytes;
                Messages.Add(message);
            }
        }
        catch (InvalidDataException)
        {
            // The batch was not checked as a delayed one. Keeping it would block all later messages.
            Discarded += BatchParser.EndOffset(batch.Span) - Math.Max(EndOffset, RecordBatch.BaseOffset(batch.Span));
        }

        EndOffset = BatchParser.EndOffset(batch.Span);
        return true;
    }
}
