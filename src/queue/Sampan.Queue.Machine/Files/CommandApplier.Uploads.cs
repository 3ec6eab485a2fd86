using Sampan.Base;
using Sampan.Queue.Machine.Format;
using Sampan.Queue.Machine.State;
using Sampan.Queue.Machine.Uploads;

namespace Sampan.Queue.Machine.Files;

// The parts of a large batch go to a file of their own, while other batches of the partition pass them. The last part
// adds that file to the partition. So no command copies the batch, and no replica keeps it in memory.
internal sealed partial class CommandApplier
{
    private static PartitionResult Refusal(QueueOutcome outcome) => new(outcome, -1, -1);

    private static PartitionResult Incomplete(PartitionFile file) =>
        new(QueueOutcome.Incomplete, file.Upload, file.LengthBytes);

    private PartitionResult BeginUpload(ByteReader reader, long timeTicks)
    {
        var head = UploadHead.Read(ref reader);
        var refusal = !reader.IsComplete || !head.Validate() ? Refusal(QueueOutcome.Invalid)
            : _state.Uploads.Open.Count >= UploadTable.OpenMax ? Refusal(QueueOutcome.NoUpload)
            : FindRefusal(head);
        return refusal
            ?? Extend(new(head, PartitionFile.OfUpload(_state.Uploads.LastId + 1), timeTicks), head.CopyStoredHeader());
    }

    private PartitionResult AddPart(ByteReader reader, long timeTicks)
    {
        var (id, positionBytes) = (reader.Int64(), reader.Int32());
        var bytes = reader.Raw(reader.Int32());
        if (!_state.Uploads.Open.TryGetValue(id, out var upload))
        {
            return Refusal(QueueOutcome.NoUpload);
        }

        return !reader.IsComplete || bytes.IsEmpty || (long)positionBytes + bytes.Length > upload.Head.SizeBytes
                ? Refusal(QueueOutcome.Invalid)
            : positionBytes != upload.File.LengthBytes ? Incomplete(upload.File)
            : Extend(upload with { LastTimeTicks = timeTicks }, bytes);
    }

    private PartitionResult Extend(OpenUpload upload, ReadOnlySpan<byte> bytes)
    {
        var (head, file, _) = upload;
        _folder.WriteOrWait(file.Name, file.LengthBytes, bytes);
        lock (_state.Gate)
        {
            file.AddBytes(bytes);
            _state.Uploads.Open[file.Upload] = upload;
            _state.Uploads.LastId = Math.Max(_state.Uploads.LastId, file.Upload);
        }

        if (file.LengthBytes < head.SizeBytes)
        {
            return Incomplete(file);
        }

        // The checks of the first command are repeated, because a retry of the producer can have overtaken this upload.
        const int From = RecordBatch.CheckedFromBytes;
        var header = head.CopyStoredHeader();
        var crc = Crc32C.Join(Crc32C.Of(header.AsSpan(..From)), RecordBatch.Crc(header), head.SizeBytes - From);
        if ((crc == file.Crc ? FindRefusal(head) : Refusal(QueueOutcome.Invalid)) is { } refusal)
        {
            Discard([file]);
            return refusal;
        }

        return Publish(upload);
    }

    private PartitionResult? FindRefusal(UploadHead head)
    {
        if (_state.DroppedTopics.Contains(head.Partition.Topic))
        {
            return Refusal(QueueOutcome.TopicDropped);
        }

        var partition = _state.Partitions.GetValueOrDefault(head.Partition) ?? new Partition(head.Partition);
        var offset = partition.Sources.GetValueOrDefault(head.Source);
        var outcome = head.SourceOffset >= 0 && head.SourceOffset < offset
            ? QueueOutcome.Duplicate
            : partition.Producers.Check(head.Header.Span, head.Resumes, out offset);
        return outcome == QueueOutcome.Done ? null : new PartitionResult(outcome, offset, partition.StartOffset);
    }

    private PartitionResult Publish(OpenUpload upload)
    {
        var (head, parts, timeTicks) = upload;
        var partition = _state.Partitions.GetValueOrDefault(head.Partition) ?? new Partition(head.Partition);
        var file = parts.PlaceAt(partition.NextOffset, head.Header.Span, timeTicks);
        CloseOpenFile(partition);
        Close(file);
        lock (_state.Gate)
        {
            _state.Uploads.Remove(file.Upload);
            _state.Partitions[partition.Id] = partition;
            partition.Files.Add(file);
            partition.EndOffset = file.EndOffset;
            if (head.SourceOffset >= 0)
            {
                partition.Sources[head.Source] = head.SourceOffset + 1;
            }
        }

        AddProducer(partition, head.Header.Span, file.BaseOffset, timeTicks);
        MarkChanged(partition);
        return new PartitionResult(QueueOutcome.Done, file.BaseOffset, partition.StartOffset);
    }

    private void ExpireUploads(long timeTicks)
    {
        if (_state.Uploads.Open.Count > 0)
        {
            Discard(_state.Uploads.FindIdle(timeTicks - _options.UploadIdleTime.Ticks));
        }
    }

    private void Discard(List<PartitionFile> uploads)
    {
        lock (_state.Gate)
        {
            uploads.ForEach(file => _state.Uploads.Remove(file.Upload));
        }

        _checkpoints.AddObsolete(uploads);
    }
}
