using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Watches;

/// <summary>Asks the leader of a group what has changed (docs/internals/regions.md).</summary>
/// <param name="Keys">The watched keys. A group without keys ignores them.</param>
/// <param name="Cursor">The cursor of the previous answer.</param>
/// <param name="Waits">Whether the leader waits up to <see cref="WaitMax"/> for a change.</param>
internal readonly record struct WatchPoll(KeyRange Keys, WatchCursor Cursor, bool Waits = true)
{
    private const int BytesMax = 16 * 1024;

    /// <summary>The longest wait of a leader.</summary>
    public static TimeSpan WaitMax => TimeSpan.FromSeconds(2);

    /// <summary>The wait of this poll.</summary>
    public TimeSpan Wait => Waits ? WaitMax : TimeSpan.Zero;

    /// <summary>Reads a poll. Throws a <see cref="RaftException"/> if the bytes have another format.</summary>
    public static WatchPoll Read(ByteReader reader)
    {
        var sizeBytes = reader.Left;
        var cursor = new WatchCursor(reader.UInt64(), reader.UInt64());
        var waits = reader.Flag();
        if (reader.Range() is { } keys && sizeBytes <= BytesMax)
        {
            return new WatchPoll(keys, cursor, waits);
        }

        throw new RaftException(
            RaftErrorCode.InvalidRequest,
            RequestOutcome.NotApplied,
            $"The poll of a watch has {sizeBytes} bytes and cannot be read; it must have a cursor, a flag and a range "
            + $"that is not empty, in at most {BytesMax} bytes.");
    }

    /// <summary>Encodes the journal (8), the position (8), whether it waits (1), and the range.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.UInt64(Cursor.Journal, Cursor.Position);
        writer.Flag(Waits);
        writer.Range(Keys);
        return writer.Finish();
    }
}
