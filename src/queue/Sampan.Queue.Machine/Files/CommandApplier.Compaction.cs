using Sampan.Base;
using Sampan.Queue.Machine.Compaction;
using Sampan.Queue.Machine.Format;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Files;

// The commands of a compaction contain the bytes of the new file, so no replica reads or compresses anything. Each is
// valid for one revision of its partition, and raises it. So a repeated command, or one of a former leader, is refused.
internal sealed partial class CommandApplier
{
    private byte[] Compact(QueueCommandKind kind, ByteReader reader)
    {
        var (partition, revision) = (_state.Partitions.GetValueOrDefault(reader.Partition()), reader.Int64());
        if (partition?.Revision != revision
            || !(kind == QueueCommandKind.Rewrite ? TryRewrite(partition, reader) : TryReplace(partition, reader)))
        {
            return [];
        }

        MarkChanged(partition);
        return [1];
    }

    private bool TryRewrite(Partition partition, ByteReader reader)
    {
        var baseOffset = reader.Int64();
        var bytes = reader.Raw(reader.Int32());
        var former = partition.NewFile;
        var file = baseOffset < 0 ? former : PartitionFile.Begin(partition.Id, baseOffset, partition.Revision + 1);
        if (!reader.IsComplete || bytes.IsEmpty || file is null || bytes.Length > int.MaxValue - file.LengthBytes)
        {
            return false;
        }

        _folder.WriteOrWait(file.Name, file.LengthBytes, bytes);
        lock (_state.Gate)
        {
            file.AddBytes(bytes);
            partition.NewFile = file;
            partition.Revision++;
        }

        _checkpoints.AddObsolete(former is null || former == file ? [] : [former]);
        return true;
    }

    private bool TryReplace(Partition partition, ByteReader reader)
    {
        var (cleanOffset, start, end) = (reader.Int64(), reader.Int64(), reader.Int64());
        var summary = reader.HasMore ? FileSummary.Read(ref reader) : (FileSummary?)null;
        var position = partition.FindFile(start);
        var replaced = partition.Files.GetRange(position, Math.Max(0, partition.FindFile(end) - position));

        // A trim can have deleted some of the files meanwhile.
        var areThere = start == end
            || (replaced is [.., { Index: null } last] && replaced[0].BaseOffset == start && last.EndOffset == end);
        var file = summary is { } fields && replaced.Count > 0
            ? partition.NewFile?.Complete(partition.Id, fields, replaced[0].FirstTimeTicks, replaced[^1].LastTimeTicks)
            : null;
        var fits = summary is null || (file?.Validate() == true && file.BaseOffset >= start && file.EndOffset <= end
            && file.EndOffset > partition.StartOffset);
        var keepsEnd = start == end || end < partition.EndOffset || file?.EndOffset == end;
        if (!reader.IsComplete || !areThere || !fits || !keepsEnd || cleanOffset > partition.EndOffset)
        {
            return false;
        }

        _checkpoints.AddObsolete(file is null && partition.NewFile is { } unused ? [.. replaced, unused] : replaced);
        lock (_state.Gate)
        {
            partition.Replace(position, replaced.Count, file, cleanOffset);
        }

        return true;
    }
}
