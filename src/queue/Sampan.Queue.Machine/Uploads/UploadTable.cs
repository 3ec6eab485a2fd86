using Sampan.Base;
using Sampan.Queue.Machine.Format;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Uploads;

/// <summary>The uploads of a region. <see cref="QueueState.Gate"/> guards it.</summary>
internal sealed class UploadTable
{
    /// <summary>The most uploads that lack parts.</summary>
    public const int OpenMax = 1000;

    // Where the complete uploads are. Only checks and transfers find files by name, so it is built for them.
    private Dictionary<long, (PartitionId Partition, long Offset)>? _places;

    /// <summary>The ID of the last upload that has begun; 0 if there was none.</summary>
    public long LastId { get; set; }

    /// <summary>The uploads that lack parts, by ID.</summary>
    public SortedList<long, OpenUpload> Open { get; } = [];

    /// <summary>The files of these uploads.</summary>
    public IEnumerable<PartitionFile> Files => Open.Values.Select(upload => upload.File);

    /// <summary>Reads what <see cref="Encode"/> has returned, and returns whether it is valid.</summary>
    public bool TryRead(ref ByteReader reader)
    {
        LastId = reader.Int64();
        for (var left = reader.Count(); left > 0; left--)
        {
            var head = UploadHead.Read(ref reader);
            var file = PartitionFile.Read(ref reader, head.Partition, isCompacted: false);
            if (!head.Validate() || file.Upload > LastId || file.LengthBytes >= head.SizeBytes
                || file is not { Upload: > 0, BatchBytes: 0, LengthBytes: >= RecordBatch.HeaderBytes }
                || !Open.TryAdd(file.Upload, new OpenUpload(head, file, reader.Int64())))
            {
                return false;
            }
        }

        return LastId > 0;
    }

    /// <summary>Returns the end of the encoded state of a region that has had an upload.</summary>
    public byte[] Encode()
    {
        var bytes = new byte[12 + Files.Sum(file => UploadHead.EncodedBytes + file.EncodedBytes + 8)];
        var writer = new FieldWriter(bytes);
        writer.Int64(LastId);
        writer.Int32(Open.Count);
        foreach (var (head, file, lastTimeTicks) in Open.Values)
        {
            head.Write(ref writer);
            file.Write(ref writer, isCompacted: false);
            writer.Int64(lastTimeTicks);
        }

        return bytes;
    }

    /// <summary>Returns the files of the uploads whose last part is older than this time.</summary>
    public List<PartitionFile> FindIdle(long beforeTicks) =>
        [.. Open.Values.Where(upload => upload.LastTimeTicks < beforeTicks).Select(upload => upload.File)];

    /// <summary>Ends an upload, whether or not a partition has got its file.</summary>
    public void Remove(long id)
    {
        Open.Remove(id);
        _places = null;
    }

    /// <summary>Finds the file of an open or complete upload; null if the state no longer has it.</summary>
    public (PartitionId Partition, PartitionFile File)? Find(long id, Dictionary<PartitionId, Partition> partitions)
    {
        if (Open.TryGetValue(id, out var open))
        {
            return (open.Head.Partition, open.File);
        }

        _places ??= partitions.Values
            .SelectMany(one => one.Files, (one, file) => (file.Upload, Place: (one.Id, file.BaseOffset)))
            .DistinctBy(pair => pair.Upload).ToDictionary();
        return _places.TryGetValue(id, out var place) && partitions.TryGetValue(place.Partition, out var partition)
            && partition.Files.ElementAtOrDefault(partition.FindFile(place.Offset)) is { } found && found.Upload == id
            ? (partition.Id, found)
            : null;
    }
}
