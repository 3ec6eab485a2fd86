using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Watches;

/// <summary>The answer to a <see cref="WatchPoll"/>.</summary>
/// <param name="Cursor">The cursor for the next poll.</param>
internal readonly record struct PollAnswer(WatchCursor Cursor)
{
    /// <summary>The parts of the poll's range that may have changed. Most are single keys.</summary>
    public IReadOnlyList<KeyRange> Stale { get; init; } = [];

    /// <summary>The end of the poll's range that belongs to other regions; null if the answer covers it all.</summary>
    public KeyRange? Rest { get; init; }

    /// <summary>The result of a region that lacks the first key of the range; otherwise empty.</summary>
    public ReadOnlyMemory<byte> Refusal { get; init; }

    /// <summary>Decodes an answer. Throws a <see cref="RaftException"/> if the bytes have another format.</summary>
    public static PollAnswer Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var cursor = new WatchCursor(reader.UInt64(), reader.UInt64());
        var refusal = reader.Bytes();
        var rest = reader.Range();
        var stale = new List<KeyRange>();
        while (reader.Range() is { } range)
        {
            stale.Add(range);
        }

        if (reader.IsDamaged)
        {
            throw new RaftException(
                RaftErrorCode.ReadFailed, RequestOutcome.NotApplied, "The answer to a watch cannot be read.");
        }

        return new PollAnswer(cursor) { Stale = stale, Rest = rest, Refusal = refusal };
    }

    /// <summary>
    /// Encodes the cursor (16), the refusal (bytes), the rest, the stale ranges, and an absent range.
    /// </summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.UInt64(Cursor.Journal, Cursor.Position);
        writer.Bytes(Refusal.Span);
        writer.Range(Rest);
        foreach (var range in Stale)
        {
            writer.Range(range);
        }

        writer.Range(null);
        return writer.Finish();
    }
}
