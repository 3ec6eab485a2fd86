using Sampan.Base;
using Sampan.Queue.Machine.Format;

namespace Sampan.Queue.Machine.Compaction;

/// <summary>What the leader tells the replicas about the new file of a compaction.</summary>
/// <param name="EndOffset">The offset after the last message.</param>
/// <param name="MessageCount">The number of messages.</param>
/// <param name="MaxTimestamp">Their highest timestamp.</param>
/// <param name="TombstoneMs">
/// The Unix time at which the retention of its oldest tombstone began; the highest number if none waits for its end.
/// </param>
/// <param name="BatchBytes">The size of the batches.</param>
/// <param name="Crc">The CRC of the whole file.</param>
internal readonly record struct FileSummary(
    long EndOffset, long MessageCount, long MaxTimestamp, long TombstoneMs, int BatchBytes, uint Crc)
{
    /// <summary>The size in a command.</summary>
    public const int EncodedBytes = 40;

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static FileSummary Read(ref ByteReader reader) =>
        new(reader.Int64(), reader.Int64(), reader.Int64(), reader.Int64(), reader.Int32(), reader.UInt32());

    /// <summary>Writes the fields.</summary>
    public void Write(ref FieldWriter writer)
    {
        writer.Int64(EndOffset);
        writer.Int64(MessageCount);
        writer.Int64(MaxTimestamp);
        writer.Int64(TombstoneMs);
        writer.Int32(BatchBytes);
        writer.UInt32(Crc);
    }
}
