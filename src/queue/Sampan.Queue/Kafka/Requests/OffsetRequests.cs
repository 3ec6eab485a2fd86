using System.Buffers;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka.Connections;
using Sampan.Queue.Machine;
using Sampan.Queue.Records;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>Answers ListOffsets, DeleteRecords and DescribeLogDirs.</summary>
internal sealed class OffsetRequests(QueueStore store, ByteBudget large)
{
    private const long Latest = -1;
    private const long Earliest = -2;
    private const long HighestTimestamp = -3;

    /// <summary>Returns the first or the next offset of partitions, or the first one from a time on.</summary>
    public async Task ListAsync(KafkaCall call, CancellationToken cancellation)
    {
        // The skipped fields are the ID of a follower in Kafka, the isolation level and the leader epoch.
        var (request, response) = (call.Request, call.Response);
        _ = (request.ReadInt32(), call.Version >= 2 ? request.ReadInt8() : 0);
        var topics = Partitions.Read(request, () =>
        {
            var (number, _) = (request.ReadInt32(), call.Version >= 4 ? request.ReadInt32() : 0);
            return new Search(number, request.ReadInt64());
        });
        var led = await Partitions.FindLedAsync(store, topics, call.Rights.MaySee, cancellation).ConfigureAwait(false);
        await Partitions.CatchUpAsync(store, led, cancellation).ConfigureAwait(false);
        await Partitions.BeginAsync(store, led.Where(one => one.FirstOffset > 0), cancellation).ConfigureAwait(false);

        // A search by time reads a whole batch.
        using var reserved = new FetchBuffer(large);
        if (led.Where(search => search.Wanted is not (Latest or Earliest)).Max(search => search.Topic?.BatchBytesMax)
            is > RecordBatch.SizeBytesMax and int bytes)
        {
            await reserved.ReserveAsync(Math.Min(bytes, RecordBatch.LargeBytesMax), cancellation).ConfigureAwait(false);
        }

        var (seen, buffer) = (new HashSet<PartitionId>(), new ArrayBufferWriter<byte>());
        foreach (var search in led.Where(search => search.Error == KafkaError.None))
        {
            // As in Kafka, a request names a partition once. This also limits how much it can make the server read.
            search.Error = seen.Add(search.Id) ? Find(search, buffer) : KafkaError.InvalidRequest;
        }

        if (call.Version >= 2)
        {
            response.WriteThrottleTime();
        }

        Partitions.Write(response, topics, search =>
        {
            response.WriteError(search.Error);
            response.WriteInt64(search.Timestamp);
            response.WriteInt64(search.Offset);
            if (call.Version >= 4)
            {
                // With the epoch, a consumer also notices a new life before it has read a message.
                response.WriteInt32(search is { Offset: >= 0, Topic: { } topic }
                    ? LeaderEpochs.OfOffset(topic, search.Number, search.Offset)
                    : LeaderEpochs.None);
            }
        });
    }

    /// <summary>Deletes the messages before an offset; -1 deletes all.</summary>
    public async Task DeleteAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var topics = Partitions.Read(
            request, () => new Named(request.ReadInt32()) { Offset = request.ReadInt64() });
        _ = request.ReadInt32();
        var led = await Partitions.FindLedAsync(store, topics, call.Rights.MayChange, cancellation)
            .ConfigureAwait(false);
        led.FindAll(partition => partition.Offset < -1).ForEach(wrong => wrong.Error = KafkaError.OffsetOutOfRange);
        foreach (var partition in led.Where(partition => partition.Error == KafkaError.None))
        {
            var end = partition.Offset < 0 ? "the end" : $"offset {partition.Offset}";
            call.AuditFrequent("delete-messages", $"of {partition.Topic?.Name}/{partition.Number} before {end}");
        }

        await Task.WhenAll(led.Where(partition => partition.Error == KafkaError.None)
            .GroupBy(partition => partition.Region)
            .Select(region => TrimAsync([.. region], cancellation))).ConfigureAwait(false);
        response.WriteThrottleTime();
        Partitions.Write(response, topics, partition =>
        {
            response.WriteInt64(partition.StartOffset);
            response.WriteError(partition.Error);
        });
    }

    /// <summary>Returns the sizes of the partitions that have a replica on this member.</summary>
    public Task DescribeFoldersAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var wanted = request
            .ReadNullableStructs(() => (Name: request.ReadString(), Numbers: request.ReadValues(request.ReadInt32)))
            ?.SelectMany(topic => topic.Numbers.Select(number => (topic.Name, number)))
            .ToHashSet();
        var topics = store.Catalog.View.Topics
            .Where(topic => call.Rights.MaySee(topic.Name))
            .Select(topic => new RequestedTopic<Named>(topic.Name, [.. Enumerable
                .Range(0, topic.Partitions)
                .Where(number => wanted?.Contains((topic.Name, number)) != false)
                .Select(number => new Named(number) { Topic = topic })
                .Where(partition => store.Machines.Find(partition.Region) is not null)]))
            .Where(topic => topic.Partitions.Count > 0)
            .ToList();
        response.WriteThrottleTime();
        response.WriteLength(1);
        response.WriteError(KafkaError.None);

        // The path is relative to the data directory, whose location is not the business of every user.
        response.WriteString("queue");
        Partitions.Write(response, topics, partition =>
        {
            response.WriteInt64(store.Machines.Find(partition.Region)?.GetStatus(partition.Id).SizeBytes ?? 0);

            // A replica has no lag behind its own high watermark, and does not move to another folder.
            response.WriteInt64(0);
            response.WriteBool(false);
        });
        response.WriteTags();
        return Task.CompletedTask;
    }

    /// <summary>Finds the first message of a batch that is not before a timestamp and an offset.</summary>
    public static (long Offset, long Timestamp)? FindInBatch(ReadOnlyMemory<byte> batch, long timestamp, long from)
    {
        try
        {
            return BatchMessageReader.Read(batch)
                .Where(message => message.Offset >= from && message.Timestamp >= timestamp)
                .Select(message => ((long, long)?)(message.Offset, message.Timestamp))
                .FirstOrDefault();
        }
        catch (InvalidDataException)
        {
            // The messages cannot be decompressed here. From the first one on, the consumer skips none.
            return (Math.Max(RecordBatch.BaseOffset(batch.Span), from), RecordBatch.MaxTimestamp(batch.Span));
        }
    }

    // The highest timestamp of a status can be that of a deleted message, which stays in its file.
    private static long FindHighest(QueueMachine machine, PartitionStatus status, ArrayBufferWriter<byte> buffer)
    {
        var (id, start, cursor) = (status.Partition, status.StartOffset, default(ReadCursor));
        buffer.ResetWrittenCount();
        var from = machine.ReadBatches(id, start, 1, true, ref cursor, buffer).NextOffset;
        var (low, high) = (-1L, status.MaxTimestamp);
        try
        {
            low = buffer.WrittenCount == 0 ? low : BatchMessageReader.Read(buffer.WrittenMemory)
                .Where(message => message.Offset >= start).Select(message => message.Timestamp).Append(low).Max();
        }
        catch (InvalidDataException)
        {
            // The messages cannot be decompressed here, so the header of their batch counts.
            from = start;
        }

        for (var tried = high; low < high; tried = low + 1 + ((high - 1 - low) / 2))
        {
            (low, high, from) = machine.FindTimestamp(id, tried, from) is >= 0 and var found
                ? (tried, high, found)
                : (low, tried - 1, from);
        }

        return low;
    }

    private KafkaError Find(Search search, ArrayBufferWriter<byte> buffer)
    {
        if (store.Machines.Find(search.Region) is not { State.IsRestored: false } machine)
        {
            return KafkaError.NotLeaderOrFollower;
        }

        var status = machine.GetStatus(search.Id);
        if (search.Wanted is < 0 and not HighestTimestamp)
        {
            search.Offset = search.Wanted == Latest ? status.EndOffset
                : search.Wanted == Earliest ? status.StartOffset
                : -1;
            return search.Offset < 0 ? KafkaError.InvalidRequest : KafkaError.None;
        }

        try
        {
            var timestamp = search.Wanted == HighestTimestamp ? FindHighest(machine, status, buffer) : search.Wanted;
            var (from, cursor) = (status.StartOffset, default(ReadCursor));
            while (from < status.EndOffset && machine.FindTimestamp(search.Id, timestamp, from) is >= 0 and var found)
            {
                buffer.ResetWrittenCount();
                var read = machine.ReadBatches(search.Id, Math.Max(found, from), 1, true, ref cursor, buffer);
                if (read.Outcome != QueueOutcome.Done || read.LengthBytes == 0)
                {
                    // The partition was trimmed or removed meanwhile, and the client asks again.
                    return KafkaError.NotLeaderOrFollower;
                }

                if (FindInBatch(buffer.WrittenMemory, timestamp, from) is { } message)
                {
                    (search.Offset, search.Timestamp) = message;
                    break;
                }

                from = read.NextOffset;
            }

            return KafkaError.None;
        }
        catch (Exception exception) when (exception is StorageDamagedException or FileSystemException)
        {
            return KafkaError.KafkaStorageError;
        }
    }

    // For the region, -1 includes a gap after the last message. Consumers before that gap would then be out of range.
    private PartitionTrim PlanTrim(RequestedPartition partition) =>
        partition.Offset < 0
        && store.Machines.Find(partition.Region)?.GetStatus(partition.Id) is { JumpOffset: not null } status
            ? new(partition.Id, status.EndOffset)
            : new(partition.Id, partition.Offset);

    private async Task TrimAsync(List<RequestedPartition> region, CancellationToken cancellation)
    {
        try
        {
            var command = QueueCommands.Trim([.. region.Select(PlanTrim)]);
            var results = await store.ProposeAsync(region[0].Region, command, cancellation).ConfigureAwait(false);
            foreach (var (position, partition) in region.Index())
            {
                var result = QueueCommands.ResultAt(results.Span, position);
                (partition.Error, partition.StartOffset) = (Partitions.ErrorOf(result.Outcome), result.StartOffset);
            }
        }
        catch (RaftException failure)
        {
            region.ForEach(partition => partition.Error = Partitions.ErrorOf(failure));
        }
    }

    private sealed class Named(int number) : RequestedPartition(number);

    private sealed class Search(int number, long wanted) : RequestedPartition(number)
    {
        public long Wanted => wanted;

        public long Timestamp { get; set; } = -1;
    }
}
