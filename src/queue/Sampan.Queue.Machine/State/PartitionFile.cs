using System.Globalization;
using Sampan.Base;
using Sampan.Queue.Machine.Compaction;
using Sampan.Queue.Machine.Format;

namespace Sampan.Queue.Machine.State;

/// <summary>What the state knows about a file of batches. <see cref="QueueState.Gate"/> guards changes.</summary>
internal sealed class PartitionFile
{
    /// <summary>The additional size of each file in the encoded state of a compacted partition.</summary>
    public const int CompactionBytes = 24;

    private const string UploadPrefix = "large-";

    /// <summary>Describes an empty file whose first batch gets this offset, at this time of the log.</summary>
    public PartitionFile(PartitionId partition, long baseOffset, long timeTicks, long revision = 0)
    {
        Name = string.Create(CultureInfo.InvariantCulture, $"{partition.Topic}-{partition.Number}-{baseOffset}");
        Name += revision == 0 ? string.Empty : string.Create(CultureInfo.InvariantCulture, $"-{revision}");
        Revision = revision;
        BaseOffset = baseOffset;
        FirstTimeTicks = timeTicks;
    }

    /// <summary>The name in the region's folder.</summary>
    public string Name { get; private init; }

    /// <summary>
    /// The ID of the upload that has written the file's only batch; 0 for other files. The stored batch and the index
    /// have the offset 0, so readers add <see cref="BaseOffset"/>.
    /// </summary>
    public long Upload
    {
        get;
        private init => (field, Name) =
            (value, value == 0 ? Name : UploadPrefix + value.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>The partition's revision at which a compaction began this file; 0 for a file of producers.</summary>
    public long Revision { get; }

    /// <summary>The number of messages, if a compaction has written the file.</summary>
    public long MessageCount { get; private init; }

    /// <summary>See <see cref="FileSummary.TombstoneMs"/>.</summary>
    public long TombstoneMs { get; private init; } = long.MaxValue;

    /// <summary>The offset of the first message.</summary>
    public long BaseOffset { get; }

    /// <summary>The offset after the last message.</summary>
    public long EndOffset { get; private set; }

    /// <summary>The log's time of the first batch.</summary>
    public long FirstTimeTicks { get; private set; }

    /// <summary>The log's time of the last batch.</summary>
    public long LastTimeTicks { get; private set; }

    /// <summary>The highest timestamp of the batches.</summary>
    public long MaxTimestamp { get; private set; } = long.MinValue;

    /// <summary>The size of the batches. In a closed file, the index follows them.</summary>
    public int BatchBytes { get; private set; }

    /// <summary>The valid length. After a crash, the file on disk can be longer.</summary>
    public int LengthBytes { get; private set; }

    /// <summary>The CRC-32C of the valid bytes.</summary>
    public uint Crc { get; private set; }

    /// <summary>The index of an open file; null if the file is closed.</summary>
    public List<IndexEntry>? Index { get; private set; } = [];

    /// <summary>The length that is durable on this store. It is not part of the replicated state.</summary>
    public int SyncedBytes { get; set; }

    /// <summary>
    /// Whether the file only has a batch without messages, which is how earlier releases store a jump. Only commands
    /// and the upkeep of files see such a file.
    /// </summary>
    public bool IsGap => BatchBytes == RecordBatch.HeaderBytes;

    /// <summary>The size in the encoded state.</summary>
    public int EncodedBytes =>
        (Upload == 0 ? 52 : 60) + (Index is null ? 0 : 4 + (Index.Count * FileIndex.EntryBytes));

    /// <summary>Returns the numbers in a name; null if no file of batches has it.</summary>
    public static (PartitionId Partition, long BaseOffset, long Revision)? ParseName(string name) =>
        name.Split('-') is [var first, var second, var third, .. { Length: <= 1 } rest]
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var topic)
        && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && long.TryParse(third, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
        && long.TryParse(rest.FirstOrDefault("0"), NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
            ? (new PartitionId(topic, number), offset, revision)
            : null;

    /// <summary>Returns the ID in the name of an upload's file; null for any other name.</summary>
    public static long? ParseUpload(string name) => name.StartsWith(UploadPrefix, StringComparison.Ordinal)
        && long.TryParse(name.AsSpan(UploadPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
        && id > 0
            ? id
            : null;

    /// <summary>Whether a file of batches can have this name.</summary>
    public static bool IsName(string name) => ParseName(name) is not null || ParseUpload(name) is not null;

    /// <summary>Describes the file of a new upload. Until it is complete, it only has bytes.</summary>
    public static PartitionFile OfUpload(long id) => new(default, 0, timeTicks: 0) { Index = null, Upload = id };

    /// <summary>Describes the new file of a compaction. Until it is complete, it only has bytes.</summary>
    public static PartitionFile Begin(PartitionId partition, long baseOffset, long revision) =>
        new(partition, baseOffset, timeTicks: 0, revision) { Index = null, EndOffset = baseOffset };

    /// <summary>Reads what <see cref="Write"/> has written. A stored state only names durable bytes.</summary>
    public static PartitionFile Read(ref ByteReader reader, PartitionId partition, bool isCompacted)
    {
        var (revision, count, tombstoneMs) =
            isCompacted ? (reader.Int64(), reader.Int64(), reader.Int64()) : (0, 0, long.MaxValue);
        var first = reader.Int64();
        var file = new PartitionFile(partition, first < 0 ? reader.Int64() : first, reader.Int64(), revision)
        {
            Upload = first < 0 ? ~first : 0,
            EndOffset = reader.Int64(),
            LastTimeTicks = reader.Int64(),
            MaxTimestamp = reader.Int64(),
            BatchBytes = reader.Int32(),
            LengthBytes = reader.Int32(),
            Crc = reader.UInt32(),
            MessageCount = count,
            TombstoneMs = tombstoneMs,
        };
        file.Index = file.LengthBytes == file.BatchBytes ? FileIndex.Read(ref reader) : null;
        file.SyncedBytes = file.LengthBytes;
        return file;
    }

    /// <summary>Writes the replicated fields.</summary>
    public void Write(ref FieldWriter writer, bool isCompacted)
    {
        if (isCompacted)
        {
            writer.Int64(Revision);
            writer.Int64(MessageCount);
            writer.Int64(TombstoneMs);
        }

        if (Upload > 0)
        {
            // No base offset is negative.
            writer.Int64(~Upload);
        }

        writer.Int64(BaseOffset);
        writer.Int64(FirstTimeTicks);
        writer.Int64(EndOffset);
        writer.Int64(LastTimeTicks);
        writer.Int64(MaxTimestamp);
        writer.Int32(BatchBytes);
        writer.Int32(LengthBytes);
        writer.UInt32(Crc);
        if (Index is not null)
        {
            FileIndex.Write(ref writer, Index);
        }
    }

    /// <summary>Records a batch that was written at the end of this open file.</summary>
    public void Add(ReadOnlySpan<byte> batch, long offset, long timeTicks, uint fileCrc, int indexIntervalBytes)
    {
        Base.Invariant.Holds(Index is not null);
        var timestamp = RecordBatch.MaxTimestamp(batch);
        if (Index.Count == 0 || BatchBytes - Index[^1].PositionBytes >= indexIntervalBytes)
        {
            Index.Add(new IndexEntry(offset, BatchBytes, timestamp));
        }
        else if (timestamp > Index[^1].MaxTimestamp)
        {
            Index[^1] = Index[^1] with { MaxTimestamp = timestamp };
        }

        EndOffset = offset + RecordBatch.OffsetCount(batch);
        LastTimeTicks = timeTicks;
        MaxTimestamp = Math.Max(MaxTimestamp, timestamp);
        BatchBytes += batch.Length;
        LengthBytes = BatchBytes;
        Crc = fileCrc;
    }

    /// <summary>Records that the index was written at the end.</summary>
    public void Close(ReadOnlySpan<byte> trailer)
    {
        Index = null;
        AddBytes(trailer);
    }

    /// <summary>Records bytes that were written at the end.</summary>
    public void AddBytes(ReadOnlySpan<byte> bytes)
    {
        LengthBytes += bytes.Length;
        Crc = Base.Crc32C.Append(Crc, bytes);
    }

    /// <summary>Returns the new file of a compaction as a closed file; null if it has other bytes.</summary>
    public PartitionFile? Complete(PartitionId partition, FileSummary summary, long firstTicks, long lastTicks) =>
        summary.Crc != Crc || summary.BatchBytes >= LengthBytes
            ? null
            : new(partition, BaseOffset, firstTicks, Revision)
            {
                EndOffset = summary.EndOffset,
                LastTimeTicks = lastTicks,
                MaxTimestamp = summary.MaxTimestamp,
                BatchBytes = summary.BatchBytes,
                LengthBytes = LengthBytes,
                Crc = Crc,
                Index = null,
                MessageCount = summary.MessageCount,
                TombstoneMs = summary.TombstoneMs,
            };

    /// <summary>Returns the file of a complete upload with its offsets. The caller must close it.</summary>
    public PartitionFile PlaceAt(long offset, ReadOnlySpan<byte> header, long timeTicks) =>
        new(default, offset, timeTicks)
        {
            Upload = Upload,
            EndOffset = offset + RecordBatch.OffsetCount(header),
            LastTimeTicks = timeTicks,
            MaxTimestamp = RecordBatch.MaxTimestamp(header),
            BatchBytes = LengthBytes,
            LengthBytes = LengthBytes,
            Crc = Crc,
            Index = [new IndexEntry(0, 0, RecordBatch.MaxTimestamp(header))],
        };

    /// <summary>Describes the same file in a restored partition.</summary>
    public PartitionFile CopyTo(PartitionId partition, uint crc, long upload) =>
        new(partition, BaseOffset, FirstTimeTicks, Revision)
        {
            Upload = upload,
            EndOffset = EndOffset,
            LastTimeTicks = LastTimeTicks,
            MaxTimestamp = MaxTimestamp,
            BatchBytes = BatchBytes,
            LengthBytes = LengthBytes,
            Crc = crc,
            Index = Index,
            MessageCount = MessageCount,
            TombstoneMs = TombstoneMs,
        };

    /// <summary>Lets the age of the messages count from this time.</summary>
    public void Renew(long timeTicks) => (FirstTimeTicks, LastTimeTicks) = (timeTicks, timeTicks);

    /// <summary>Whether the fields that were read agree with each other.</summary>
    public bool Validate() => BaseOffset >= 0 && EndOffset > BaseOffset && BatchBytes >= RecordBatch.HeaderBytes
        && LengthBytes >= BatchBytes && Index is not { Count: 0 } && (Upload == 0 || Index is null)
        && Revision >= 0 && MessageCount >= 0 && MessageCount <= EndOffset - BaseOffset;
}
