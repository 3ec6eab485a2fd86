using Sampan.Queue.Machine.Format;

namespace Sampan.Queue.Machine.Compaction;

/// <summary>Encodes the commands of one compaction, in their order. The result of a refused one is empty.</summary>
internal sealed class CompactionCommands(PartitionId partition, long revision)
{
    private const int HeadBytes = 21;

    /// <summary>The revision of the partition after the commands so far.</summary>
    public long Revision { get; private set; } = revision;

    /// <summary>Adds bytes to the new file. With a base offset, it begins another new file.</summary>
    public byte[] Rewrite(long? baseOffset, ReadOnlySpan<byte> bytes)
    {
        var command = new byte[HeadBytes + 12 + bytes.Length];
        var writer = Begin(command, QueueCommandKind.Rewrite);
        writer.Int64(baseOffset ?? -1);
        writer.Int32(bytes.Length);
        writer.Raw(bytes);
        return command;
    }

    /// <summary>
    /// Raises the clean offset, and replaces the files of a range with the new file. Without a summary, it deletes both
    /// these files and the new file. The range can be empty.
    /// </summary>
    public byte[] Replace(long cleanOffset, long startOffset = 0, long endOffset = 0, FileSummary? summary = null)
    {
        var command = new byte[HeadBytes + 24 + (summary is null ? 0 : FileSummary.EncodedBytes)];
        var writer = Begin(command, QueueCommandKind.Replace);
        writer.Int64(cleanOffset);
        writer.Int64(startOffset);
        writer.Int64(endOffset);
        summary?.Write(ref writer);
        return command;
    }

    private FieldWriter Begin(byte[] command, QueueCommandKind kind)
    {
        var writer = new FieldWriter(command);
        writer.Byte((byte)kind);
        writer.Partition(partition);
        writer.Int64(Revision++);
        return writer;
    }
}
