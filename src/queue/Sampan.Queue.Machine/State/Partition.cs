using Sampan.Base;
using Sampan.Queue.Machine.Format;

namespace Sampan.Queue.Machine.State;

/// <summary>The state of a partition. <see cref="QueueState.Gate"/> guards changes of offsets and files.</summary>
internal sealed class Partition
{
    // In the place of the number of files, it announces the fields of a compacted partition.
    private const int CompactedMark = -1;

    // In the same place, it announces the floor. The other mark can follow.
    private const int FloorMark = -2;

    // A checkpoint encodes only the partitions that have changed.
    private byte[]? _encoded;

    // The status of the closed files, which its two offsets identify. Each fetch would otherwise visit all files.
    private PartitionStatus _closed = new(default, -1, -1, 0, -1);

    /// <summary>Creates an empty partition.</summary>
    public Partition(PartitionId id) => Id = id;

    /// <summary>The ID.</summary>
    public PartitionId Id { get; }

    /// <summary>The offset of the first message.</summary>
    public long StartOffset { get; set; }

    /// <summary>The offset after the last file, even if that is a gap. Without files, it equals the start.</summary>
    public long EndOffset { get; set; }

    /// <summary>The lowest offset of all messages that follow the last jump; 0 if there was none.</summary>
    public long FloorOffset { get; set; }

    /// <summary>The offset that the next message gets.</summary>
    public long NextOffset => Math.Max(EndOffset, FloorOffset);

    /// <summary>The offset after the last message, which is the end that clients see.</summary>
    public long MessagesEndOffset => Files.FindLast(static file => !file.IsGap)?.EndOffset ?? StartOffset;

    /// <summary>
    /// Invariant: the files cover the offsets from the start to the end, except that a file with a gap can begin
    /// later, and after a compaction or a jump any file. Each has an offset at or after the start. Only the last one
    /// can be open, and then ends at the next offset.
    /// </summary>
    public List<PartitionFile> Files { get; } = [];

    /// <summary>The file that a compaction is writing, or that an interrupted one has left.</summary>
    public PartitionFile? NewFile { get; set; }

    /// <summary>The files that each replica must have.</summary>
    public IEnumerable<PartitionFile> AllFiles => NewFile is null ? Files : Files.Append(NewFile);

    /// <summary>The number of commands of compactions that the partition has applied.</summary>
    public long Revision { get; set; }

    /// <summary>Invariant: no key has two readable messages below this offset.</summary>
    public long CleanOffset { get; private set; }

    /// <summary>The file that gets the next batch; null if that batch begins a new file.</summary>
    public PartitionFile? OpenFile => Files is [.., { Index: not null } last] ? last : null;

    /// <summary>The producers. <see cref="QueueState.Gate"/> guards additions and removals.</summary>
    public PartitionProducers Producers { get; } = new();

    /// <summary>For each partition that has delivered messages here, its offset after the last of them.</summary>
    public SortedList<PartitionId, long> Sources { get; } = [];

    /// <summary>Whether the partition has changed since the last checkpoint began.</summary>
    public bool IsChanged { get; set; }

    /// <summary>Creates a partition that begins at an offset.</summary>
    public static Partition EmptyAt(PartitionId id, long offset) =>
        new(id) { StartOffset = offset, EndOffset = offset };

    /// <summary>Reads what <see cref="Encode"/> has returned; null if it is not valid.</summary>
    public static Partition? Read(ref ByteReader reader)
    {
        var partition = new Partition(reader.Partition()) { StartOffset = reader.Int64(), EndOffset = reader.Int64() };
        partition.FloorOffset = TryReadMark(ref reader, FloorMark) ? reader.Int64() : 0;
        var isCompacted = TryReadMark(ref reader, CompactedMark);
        if (isCompacted)
        {
            (partition.Revision, partition.CleanOffset) = (reader.Int64(), reader.Int64());
            partition.NewFile = reader.Flag() ? PartitionFile.Read(ref reader, partition.Id, isCompacted) : null;
        }

        for (var left = reader.Count(); left > 0 && !reader.IsDamaged; left--)
        {
            partition.Files.Add(PartitionFile.Read(ref reader, partition.Id, isCompacted));
        }

        for (var left = reader.Count(); left > 0 && !reader.IsDamaged; left--)
        {
            partition.Sources[reader.Partition()] = reader.Int64();
        }

        return partition.Producers.TryRead(ref reader) && partition.Validate() ? partition : null;
    }

    /// <summary>Whether a file begins above the end of the file before it.</summary>
    public bool HasDistantFiles()
    {
        for (var i = 1; i < Files.Count; i++)
        {
            if (Files[i].BaseOffset != Files[i - 1].EndOffset)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns a partition with the same offsets, and without producers and incomplete files.</summary>
    public Partition CopyTo(
        PartitionId id, IEnumerable<PartitionFile> files, IEnumerable<KeyValuePair<PartitionId, long>> sources)
    {
        var copy = new Partition(id) { StartOffset = StartOffset, EndOffset = EndOffset };
        (copy.Revision, copy.CleanOffset, copy.FloorOffset) = (Revision, CleanOffset, FloorOffset);
        copy.Files.AddRange(files);
        foreach (var (source, endOffset) in sources)
        {
            copy.Sources[source] = endOffset;
        }

        return copy;
    }

    /// <summary>Must be called for each change.</summary>
    public void MarkChanged()
    {
        _encoded = null;
        IsChanged = true;
    }

    /// <summary>Ends a step of a compaction. The caller holds <see cref="QueueState.Gate"/>.</summary>
    public void Replace(int position, int count, PartitionFile? file, long cleanOffset)
    {
        Files.RemoveRange(position, count);
        Files.InsertRange(position, file is null ? [] : [file]);
        (NewFile, CleanOffset, Revision) = (null, Math.Max(CleanOffset, cleanOffset), Revision + 1);
        _closed = _closed with { StartOffset = -1 };
    }

    /// <summary>Returns the offsets and the size. The caller holds <see cref="QueueState.Gate"/>.</summary>
    public PartitionStatus GetStatus()
    {
        var (open, end) = (OpenFile, MessagesEndOffset);
        var closedEnd = open?.BaseOffset ?? end;
        if (_closed.StartOffset != StartOffset || _closed.EndOffset != closedEnd)
        {
            _closed = SumClosedFiles(closedEnd);
        }

        return _closed with
        {
            EndOffset = end,
            JumpOffset = NextOffset > end ? NextOffset : null,
            SizeBytes = _closed.SizeBytes + (open?.LengthBytes ?? 0),
            MaxTimestamp = Math.Max(_closed.MaxTimestamp, open?.MaxTimestamp ?? -1),
        };
    }

    /// <summary>Returns the position in <see cref="Files"/> of the first file that ends above this offset.</summary>
    public int FindFile(long offset)
    {
        var (low, high) = (0, Files.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Files[middle].EndOffset > offset ? (low, middle) : (middle + 1, high);
        }

        return low;
    }

    /// <summary>Returns the trim that these limits require at this time, if any. It deletes whole files only.</summary>
    /// <remarks>A gap leaves only with the messages after it, so a consumer's position before it stays valid.</remarks>
    public PartitionTrim? PlanRetention(RetentionLimits limits, long nowTicks)
    {
        bool IsOld(long timeTicks) => limits.AgeMilliseconds >= 0
            && (nowTicks - timeTicks) / TimeSpan.TicksPerMillisecond > limits.AgeMilliseconds;

        var (offset, restBytes) = (StartOffset, GetStatus().SizeBytes);
        foreach (var file in Files.Where(file => !file.IsGap))
        {
            // As in Kafka, a partition keeps at least the bytes of its limit.
            restBytes -= file.LengthBytes;
            var hasExpired = IsOld(file.LastTimeTicks) && file.EndOffset <= limits.HeldOffset;
            if (!hasExpired && (limits.SizeBytes < 0 || restBytes < limits.SizeBytes))
            {
                break;
            }

            offset = file.EndOffset;
        }

        var closesFile = OpenFile is { } open && offset < EndOffset && IsOld(open.FirstTimeTicks);
        return offset > StartOffset || closesFile ? new PartitionTrim(Id, offset, closesFile) : null;
    }

    /// <summary>Returns the partition's part of the encoded state. The caller must not change it.</summary>
    public byte[] Encode()
    {
        if (_encoded is null)
        {
            var listsBytes = AllFiles.Sum(file => file.EncodedBytes) + (Sources.Count * 20) + Producers.EncodedBytes;
            var compactionBytes = Revision == 0 ? 0 : 21 + (AllFiles.Count() * PartitionFile.CompactionBytes);
            _encoded = new byte[(FloorOffset > 0 ? 48 : 36) + listsBytes + compactionBytes];
            var writer = new FieldWriter(_encoded);
            writer.Partition(Id);
            writer.Int64(StartOffset);
            writer.Int64(EndOffset);
            if (FloorOffset > 0)
            {
                writer.Int32(FloorMark);
                writer.Int64(FloorOffset);
            }

            if (Revision > 0)
            {
                writer.Int32(CompactedMark);
                writer.Int64(Revision);
                writer.Int64(CleanOffset);
                writer.Flag(NewFile is not null);
                NewFile?.Write(ref writer, isCompacted: true);
            }

            writer.Int32(Files.Count);
            foreach (var file in Files)
            {
                file.Write(ref writer, isCompacted: Revision > 0);
            }

            writer.Int32(Sources.Count);
            foreach (var (source, endOffset) in Sources)
            {
                writer.Partition(source);
                writer.Int64(endOffset);
            }

            Producers.Write(ref writer);
            Invariant.Holds(writer.IsComplete);
        }

        return _encoded;
    }

    private static bool TryReadMark(ref ByteReader reader, int mark)
    {
        var ahead = reader;
        return ahead.Int32() == mark && reader.Int32() == mark;
    }

    private PartitionStatus SumClosedFiles(long endOffset)
    {
        var (sizeBytes, maxTimestamp, next) = (0L, -1L, StartOffset);
        List<(long, long)>? gaps = null;
        foreach (var file in Files.Where(file => !file.IsGap))
        {
            var gapEnd = file.Revision > 0 ? file.EndOffset - file.MessageCount : file.BaseOffset;
            if (gapEnd > next)
            {
                (gaps ??= []).Add((next, gapEnd));
            }

            next = file.EndOffset;
            sizeBytes += file.Index is null ? file.LengthBytes : 0;
            maxTimestamp = Math.Max(maxTimestamp, file.MaxTimestamp);
        }

        return new(Id, StartOffset, endOffset, sizeBytes, maxTimestamp) { Gaps = gaps };
    }

    private bool Validate()
    {
        var next = Files is [var first, ..] && (first.IsGap || first.BaseOffset < StartOffset)
            ? first.BaseOffset
            : StartOffset;
        foreach (var file in Files)
        {
            var mayBeDistant = file.IsGap || Revision > 0 || FloorOffset > 0;
            var follows = mayBeDistant ? file.BaseOffset >= next : file.BaseOffset == next;
            if (!file.Validate() || !follows || file.EndOffset <= StartOffset || file.Revision > Revision
                || (file.Index is not null && file != Files[^1]))
            {
                return false;
            }

            next = file.EndOffset;
        }

        return Id.IsValid && StartOffset >= 0 && next == EndOffset && Revision >= 0
            && FloorOffset >= 0 && (OpenFile is null || FloorOffset <= EndOffset)
            && NewFile is null or { Revision: > 0, BaseOffset: >= 0, BatchBytes: 0, LengthBytes: > 0 }
            && (NewFile?.Revision ?? 0) <= Revision;
    }
}
