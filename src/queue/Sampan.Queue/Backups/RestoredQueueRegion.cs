using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.Files;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Backups;

/// <summary>Writes the first snapshot of a restored queue region, after the files that it names.</summary>
/// <param name="region">The region.</param>
/// <param name="saved">The messages of the backup.</param>
/// <param name="topics">The restored topics, by their former IDs.</param>
/// <param name="files">The disk.</param>
/// <param name="dataPath">The new data directory.</param>
internal sealed class RestoredQueueRegion(
    GroupId region, SavedMessages saved, IReadOnlyDictionary<long, Topic> topics, IFileSystem files, string dataPath)
    : ISnapshotWriter
{
    // The files of large batches have numbers, which the partitions of different former regions would repeat.
    private long _lastUpload;

    /// <summary>The number of offsets that each partition skips; null if the offsets jump.</summary>
    public required long? SkippedOffsets { get; init; }

    /// <inheritdoc/>
    public bool WriteNext(ISnapshotSink sink)
    {
        var options = QueueOptions.Default with { OpenFilesMax = 16 };
        using var factory = new QueueMachineFactory(
            files, Path.Combine(dataPath, QueueStore.Folder), options, static _ => { }, static _ => { });
        var folder = factory.FolderOf(region);
        Partition[] partitions =
        [
            .. topics.Values.SelectMany(one => OffsetSkip.PartitionsOf(one, region), CreateEmpty),
            .. saved.Partitions.Values.Where(IsHere).Select(partition => Restore(partition, folder)),
        ];
        var state = SavedPartitions.Encode(partitions, startsRegion: true, SkippedOffsets);
        folder.SyncNames();
        sink.BeginFile(QueueState.FileName);
        sink.Write(state);
        return false;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // No file stays open.
    }

    private static Partition CreateEmpty(Topic topic, PartitionId id) =>
        Partition.EmptyAt(id, topic.FirstOffsetOf(id.Number));

    private bool IsHere(Partition partition) => topics.GetValueOrDefault(partition.Id.Topic)?.Regions
        .ElementAtOrDefault(DelayedTopic.Split(partition.Id).Number) == region.Value;

    // No topic has the ID 0, but one can have the former ID of a deleted topic.
    private long NewIdOf(long topic) => topics.GetValueOrDefault(topic)?.Id ?? 0;

    private PartitionId NewIdOf(PartitionId id) => id with { Topic = NewIdOf(id.Topic) };

    private Partition Restore(Partition former, RegionFolder folder)
    {
        var id = NewIdOf(former.Id);
        var copies = former.Files.ToDictionary(
            file => file, file => file.CopyTo(id, file.Crc, file.Upload == 0 ? 0 : ++_lastUpload));
        saved.ReadFiles(former, (file, position, part) => folder.Write(copies[file].Name, position, part.Span));
        var isDue = DelayedTopic.Split(id).Stage == DelayedTopic.DueStage;
        var restored = former.Files.ConvertAll(
            file => isDue ? file.CopyTo(id, ChangeTargets(copies[file], folder), copies[file].Upload) : copies[file]);
        restored.ForEach(file => folder.TrySync(file.Name));

        // A source that the backup lacks can begin with offsets that this partition would take for duplicates. The
        // waiting messages of writes are among the saved keys.
        var sources = former.Sources
            .Where(source => source.Key == PartitionId.OfWrites || saved.Partitions.ContainsKey(source.Key))
            .Select(source => KeyValuePair.Create(NewIdOf(source.Key), source.Value));
        return former.CopyTo(id, restored, sources);
    }

    // A due message names its topic by ID. Returns the new CRC of the file.
    private uint ChangeTargets(PartitionFile file, RegionFolder folder)
    {
        var crc = 0U;
        for (var position = 0; position < file.BatchBytes;)
        {
            var batch = Read(position, (int)RecordBatch.SizeBytes(Read(position, RecordBatch.HeaderBytes)));
            foreach (var message in BatchParser.Read(batch, static (_, bytes) => bytes))
            {
                var target = MemoryMarshal.AsMemory(message.FindHeader(DelayedTopic.TopicHeader) ?? default).Span;
                if (BinaryPrimitives.TryReadInt64LittleEndian(target, out var topic))
                {
                    BinaryPrimitives.WriteInt64LittleEndian(target, NewIdOf(topic));
                }
            }

            // This also corrects the CRC of the batch.
            batch = BatchWriter.WithMaxTimestamp(batch, RecordBatch.MaxTimestamp(batch));
            folder.Write(file.Name, position, batch);
            (crc, position) = (Crc32C.Append(crc, batch), position + batch.Length);
        }

        return Crc32C.Append(crc, Read(file.BatchBytes, file.LengthBytes - file.BatchBytes));

        byte[] Read(int position, int length)
        {
            var bytes = new byte[length];
            folder.ReadByName(file.Name, position, bytes);
            return bytes;
        }
    }
}
