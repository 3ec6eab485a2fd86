using System.Buffers.Binary;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.Format;
using Sampan.Queue.Machine.Repairs;
using Sampan.Queue.Machine.Uploads;

namespace Sampan.Queue.Machine.State;

/// <summary>The replicated state of a queue region: everything except the batches themselves.</summary>
internal sealed class QueueState
{
    /// <summary>The name of the encoded state, in the region's folder and in a snapshot.</summary>
    public const string FileName = "state";

    private const int Format = 1;

    // Adds a flag for a restore, and allows distant files. Only a state that needs one of these has this format.
    private const int FormatAfterLoss = 2;

    // Also allows compacted partitions and uploads.
    private const int FormatWithNewFiles = 3;

    // Also allows partitions with a floor, and makes the flag for a restore set floors instead of storing gaps.
    private const int FormatWithFloors = 4;

    // Adds the number of offsets that a restore skips. Only a state that has applied no command has this format.
    private const int FormatWithSkip = 5;

    /// <summary>Creates an empty state.</summary>
    public QueueState() => Producers = new ProducerCounts(this);

    /// <summary>The numbers of remembered producers.</summary>
    public ProducerCounts Producers { get; }

    /// <summary>
    /// Guards the partitions, their offsets and files, and the dropped topics. Only the holder of the state machine's
    /// own lock changes them, so it reads them without this lock. No call of the file system happens under it.
    /// </summary>
    public Lock Gate { get; } = new();

    /// <summary>The last applied index.</summary>
    public ulong AppliedIndex { get; set; }

    /// <summary>The log's time from which the next command expires producers.</summary>
    public long NextExpiryTicks { get; set; }

    /// <summary>Whether the partitions are from a backup, and the next command must continue them.</summary>
    public bool IsRestored { get; set; }

    /// <summary>The number of offsets that this command skips; null if the offsets jump, or there is none.</summary>
    public long? SkippedByRestore { get; set; }

    /// <summary>Whether offsets jump without a gap. Invariant: otherwise, no partition has a floor.</summary>
    public bool HasFloors { get; set; }

    /// <summary>The partitions that have had a batch or a jump.</summary>
    public Dictionary<PartitionId, Partition> Partitions { get; private set; } = [];

    /// <summary>The IDs of deleted topics.</summary>
    public SortedSet<long> DroppedTopics { get; private set; } = [];

    /// <summary>The batches that arrive in parts.</summary>
    public UploadTable Uploads { get; private set; } = new();

    /// <summary>The files of all partitions and uploads, in a fixed order.</summary>
    public IEnumerable<PartitionFile> Files =>
        Sorted().SelectMany(partition => partition.AllFiles).Concat(Uploads.Files);

    private static ReadOnlySpan<byte> Magic => "SQST"u8;

    /// <summary>Whether an encoded state is intact.</summary>
    public static bool HasValidCrc(ReadOnlySpan<byte> bytes) => bytes.Length >= 12 && bytes.StartsWith(Magic)
        && BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]) == Crc32C.Of(bytes[..^4]);

    /// <summary>
    /// Decodes a state; null if it is damaged. Throws <see cref="InvalidDataException"/> for a later format.
    /// </summary>
    public static QueueState? Decode(ReadOnlySpan<byte> bytes)
    {
        if (!HasValidCrc(bytes))
        {
            return null;
        }

        var reader = ByteReader.OfSpan(bytes[4..^4]);
        var format = reader.Int32();
        if (format is < Format or > FormatWithSkip)
        {
            throw new InvalidDataException(
                $"the state of the queue region has format {format}, and this release reads only formats 1 to 5");
        }

        var state = new QueueState { AppliedIndex = reader.UInt64(), NextExpiryTicks = reader.Int64() };
        state.IsRestored = format >= FormatAfterLoss && reader.Flag();
        state.HasFloors = format >= FormatWithFloors;
        state.SkippedByRestore = format == FormatWithSkip ? reader.Int64() : null;
        for (var left = reader.Count(); left > 0; left--)
        {
            state.DroppedTopics.Add(reader.Int64());
        }

        for (var left = reader.Count(); left > 0; left--)
        {
            if (Partition.Read(ref reader) is not { } partition || !state.Partitions.TryAdd(partition.Id, partition)
                || (partition.FloorOffset > 0 && !state.HasFloors))
            {
                return null;
            }
        }

        state.Producers.Recount();
        var hasUploads = format >= FormatWithNewFiles && reader.HasMore;
        return (!hasUploads || state.Uploads.TryRead(ref reader)) && reader.IsComplete ? state : null;
    }

    /// <summary>Reads the state in a snapshot. Throws <see cref="StorageDamagedException"/> if there is none.</summary>
    public static QueueState Read(ISnapshotSource snapshot)
    {
        if (snapshot.Files is not [{ Name: FileName, LengthBytes: <= int.MaxValue } file])
        {
            throw new StorageDamagedException("the snapshot is not that of a queue region");
        }

        var bytes = new byte[file.LengthBytes];
        try
        {
            return Decode(bytes.AsSpan(0, snapshot.Read(FileName, 0, bytes)))
                ?? throw new StorageDamagedException("the state in the snapshot of the queue region is damaged");
        }
        catch (InvalidDataException later)
        {
            throw new StorageDamagedException(later.Message, later);
        }
    }

    /// <summary>Joins the result of <see cref="Freeze"/>, and appends the CRC.</summary>
    public static byte[] Join(List<byte[]> parts)
    {
        var bytes = new byte[parts.Sum(part => part.Length) + 4];
        var writer = new FieldWriter(bytes);
        foreach (var part in parts)
        {
            writer.Raw(part);
        }

        writer.UInt32(Crc32C.Of(bytes.AsSpan(..^4)));
        return bytes;
    }

    /// <summary>Encodes the state in parts that later commands do not change.</summary>
    public FrozenState Freeze()
    {
        var format = ChooseFormat();
        var numbers = DroppedTopics.Count + (format == FormatWithSkip ? 1 : 0);
        var head = new byte[(format >= FormatAfterLoss ? 33 : 32) + (numbers * 8)];
        var writer = new FieldWriter(head);
        writer.Raw(Magic);
        writer.Int32(format);
        writer.UInt64(AppliedIndex);
        writer.Int64(NextExpiryTicks);
        if (format >= FormatAfterLoss)
        {
            writer.Flag(IsRestored);
        }

        if (SkippedByRestore is { } skipped)
        {
            writer.Int64(skipped);
        }

        writer.Int32(DroppedTopics.Count);
        foreach (var topic in DroppedTopics)
        {
            writer.Int64(topic);
        }

        writer.Int32(Partitions.Count);
        var frozen = new FrozenState { AppliedIndex = AppliedIndex, Parts = [head] };
        foreach (var partition in Sorted())
        {
            frozen.Parts.Add(partition.Encode());
            foreach (var file in partition.AllFiles)
            {
                if (file.SyncedBytes < file.LengthBytes)
                {
                    frozen.Unsynced.Add((file, file.LengthBytes));
                }
            }
        }

        frozen.Parts.AddRange(Uploads.LastId > 0 ? [Uploads.Encode()] : []);
        frozen.Unsynced.AddRange(
            Uploads.Files.Where(file => file.SyncedBytes < file.LengthBytes).Select(file => (file, file.LengthBytes)));
        return frozen;
    }

    /// <summary>Takes over the contents of another state.</summary>
    public void Replace(QueueState other)
    {
        lock (Gate)
        {
            (AppliedIndex, NextExpiryTicks, Uploads) = (other.AppliedIndex, other.NextExpiryTicks, other.Uploads);
            (Partitions, DroppedTopics, IsRestored) = (other.Partitions, other.DroppedTopics, other.IsRestored);
            HasFloors = other.HasFloors;
            SkippedByRestore = other.SkippedByRestore;
            Producers.Recount();
        }
    }

    /// <summary>Whether a topic is one of <see cref="DroppedTopics"/>. Any thread.</summary>
    public bool HasDropped(long topic)
    {
        lock (Gate)
        {
            return DroppedTopics.Contains(topic);
        }
    }

    /// <summary>Returns the partitions, ordered by ID.</summary>
    public IEnumerable<Partition> Sorted() => Partitions.Values.OrderBy(partition => partition.Id);

    /// <summary>
    /// Whether neither this state nor a later one needs the file. A file that only a later state can name must stay,
    /// because a transfer may have brought it.
    /// </summary>
    public bool IsObsolete(string name) =>
        PartitionFile.ParseUpload(name) is { } upload ? upload <= Uploads.LastId && FindFile(name) is null
        : PartitionFile.ParseName(name) is var (id, baseOffset, revision)
        && (DroppedTopics.Contains(id.Topic) || (Partitions.TryGetValue(id, out var partition)
            && baseOffset < partition.EndOffset && revision <= partition.Revision && Find(name) is null));

    /// <summary>Returns the valid length and CRC of a file, and whether they are durable. Any thread.</summary>
    public (int LengthBytes, uint Crc, bool IsSynced) GetValidPart(string name)
    {
        lock (Gate)
        {
            return Find(name) is var (_, file)
                ? (file.LengthBytes, file.Crc, file.SyncedBytes == file.LengthBytes)
                : default;
        }
    }

    /// <summary>Describes a file; null if the state does not name it. Any thread.</summary>
    public ExpectedFile? FindFile(string name)
    {
        lock (Gate)
        {
            return Find(name) is var (id, file)
                ? new(name, id, file.BaseOffset, file.EndOffset, file.BatchBytes, file.LengthBytes, file.Crc)
                : null;
        }
    }

    private int ChooseFormat()
    {
        if (HasFloors)
        {
            return SkippedByRestore is null ? FormatWithFloors : FormatWithSkip;
        }

        if (Partitions.Values.Any(partition => partition.Revision > 0) || Uploads.LastId > 0)
        {
            return FormatWithNewFiles;
        }

        return IsRestored || Partitions.Values.Any(one => one.HasDistantFiles()) ? FormatAfterLoss : Format;
    }

    private (PartitionId Partition, PartitionFile File)? Find(string name) =>
        PartitionFile.ParseUpload(name) is { } upload ? Uploads.Find(upload, Partitions) : FindByOffset(name);

    private (PartitionId Partition, PartitionFile File)? FindByOffset(string name) =>
        PartitionFile.ParseName(name) is var (id, baseOffset, revision) && Partitions.TryGetValue(id, out var partition)
        && (partition.NewFile?.Revision == revision
            ? partition.NewFile
            : partition.Files.ElementAtOrDefault(partition.FindFile(baseOffset))) is { } file
        && (file.BaseOffset, file.Revision) == (baseOffset, revision)
            ? (id, file)
            : null;
}
