using System.Runtime.InteropServices;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka.Connections;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>Answers Fetch. There are no fetch sessions, so each request names all its partitions.</summary>
/// <remarks>Large batches have a budget of their own, because one could take all that the others have.</remarks>
internal sealed class FetchRequest(QueueStore store, ByteBudget responses, ByteBudget large)
{
    /// <summary>The size at which a response gets no further batches.</summary>
    public const int ResponseBytesMax = 8 << 20;

    private const int ShareBytesMin = 128 << 10;
    private const int WaitMillisecondsMax = 60_000;
    private const int CursorsMax = 2_000;

    /// <summary>Returns batches. While there are fewer bytes than the client wants, it waits for more.</summary>
    public async Task AnswerAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, version) = (call.Request, call.Version);
        _ = request.ReadInt32();
        var wait = TimeSpan.FromMilliseconds(Math.Clamp(request.ReadInt32(), 0, WaitMillisecondsMax));
        var (bytesMin, bytesMax) = (request.ReadInt32(), Math.Clamp(request.ReadInt32(), 1, ResponseBytesMax));

        // Without transactions, both isolation levels see the same messages.
        _ = request.ReadInt8();
        var (_, epoch) = version >= 7 ? (request.ReadInt32(), request.ReadInt32()) : (0, -1);
        var topics = Partitions.Read(request, () => Read(request, version));
        if (version >= 7)
        {
            _ = request.ReadStructs(() => (request.ReadString(), request.ReadValues(request.ReadInt32)));
        }

        _ = version >= 11 ? request.ReadString() : null;
        call.Response.WriteThrottleTime();
        if (version >= 7)
        {
            call.Response.WriteError(epoch > 0 ? KafkaError.FetchSessionIdNotFound : KafkaError.None);
            call.Response.WriteInt32(0);
        }

        topics = epoch > 0 ? [] : topics;
        var led = await Partitions.FindLedAsync(store, topics, call.Rights.MayReceive, cancellation)
            .ConfigureAwait(false);
        led.ForEach(partition => partition.Error = CheckEpoch(partition));
        led.RemoveAll(partition => partition.Error != KafkaError.None);

        // librdkafka begins with the first partition whose offset it knows. A wait would delay all the others.
        wait = led.TrueForAll(partition => call.Cursors.ContainsKey(partition.Id)) ? wait : TimeSpan.Zero;
        var buffer = new FetchBuffer(responses);
        try
        {
            var bytes = await ReadAllAsync(call, led, bytesMax, buffer, cancellation).ConfigureAwait(false);
            var missing = Math.Min(bytesMin, bytesMax) - bytes;
            if (missing > 0 && epoch <= 0 && topics.TrueForAll(topic => topic.Partitions.TrueForAll(IsAtEnd)))
            {
                buffer.Dispose();
                await WaitAsync(led, missing, wait, cancellation).ConfigureAwait(false);
                await ReadAllAsync(call, led, bytesMax, buffer, cancellation).ConfigureAwait(false);
            }

            Partitions.Write(call.Response, topics, partition => Write(call, partition));
            call.Lease = buffer;
        }
        finally
        {
            if (call.Lease is null)
            {
                buffer.Dispose();
            }
        }
    }

    private static bool IsAtEnd(Fetched partition) => partition is { Error: KafkaError.None, HasMore: false };

    private static Fetched Read(KafkaReader request, short version)
    {
        // The skipped fields are the last epoch and the start offset of a follower in Kafka.
        var number = request.ReadInt32();
        var epoch = version >= 9 ? request.ReadInt32() : LeaderEpochs.None;
        var offset = request.ReadInt64();
        _ = version >= 12 ? request.ReadInt32() : 0;
        _ = version >= 5 ? request.ReadInt64() : 0;
        return new Fetched(number, Math.Max(0, request.ReadInt32())) { Offset = offset, Epoch = epoch };
    }

    private static void Write(KafkaCall call, Fetched partition)
    {
        var response = call.Response;
        response.WriteError(partition.Error);

        // The high watermark, and the last stable offset.
        response.WriteInt64(partition.EndOffset);
        response.WriteInt64(partition.EndOffset);
        if (call.Version >= 5)
        {
            response.WriteInt64(partition.StartOffset);
        }

        // No transaction was aborted, and no other replica is preferred.
        response.WriteLength(0);
        if (call.Version >= 11)
        {
            response.WriteInt32(-1);
        }

        response.WriteBytes(partition.Batches);
    }

    // The response owns these bytes. A compacted batch can begin in an earlier life than its messages.
    private static void SetEpochs(Fetched partition)
    {
        if (partition.Topic is not { Lives: not null } topic)
        {
            return;
        }

        var rest = MemoryMarshal.AsMemory(partition.Batches).Span;
        for (; !rest.IsEmpty; rest = rest[(int)RecordBatch.SizeBytes(rest)..])
        {
            var last = RecordBatch.BaseOffset(rest) + RecordBatch.OffsetCount(rest) - 1;
            RecordBatch.SetLeaderEpoch(rest, LeaderEpochs.OfOffset(topic, partition.Number, last));
        }
    }

    // After OFFSET_OUT_OF_RANGE, a client skips or repeats messages. So a leader that may not have applied everything
    // must catch up before it gives this answer.
    private async ValueTask<int> ReadAllAsync(
        KafkaCall call, List<Fetched> led, int bytesMax, FetchBuffer buffer, CancellationToken cancellation)
    {
        var ahead = led.FindAll(partition => Math.Max(partition.Offset, partition.FirstOffset)
            > store.Machines.Find(partition.Region)?.GetStatus(partition.Id).NextOffset);
        if (ahead.Count > 0)
        {
            await Partitions.CatchUpAsync(store, ahead, cancellation).ConfigureAwait(false);
            await Partitions.BeginAsync(store, ahead, cancellation).ConfigureAwait(false);
        }

        if (call.Cursors.Count > CursorsMax + led.Count)
        {
            call.Cursors.Clear();
        }

        // A slow connection keeps its response for a long time, so responses shrink as the memory fills.
        bytesMax = (int)Math.Min(bytesMax, Math.Max(responses.ShareBytes, ShareBytesMin));
        await buffer.ReserveAsync(Math.Max(bytesMax, RecordBatch.SizeBytesMax), cancellation).ConfigureAwait(false);
        var bytes = 0;
        foreach (var partition in led.Where(partition => partition.Error == KafkaError.None))
        {
            var limit = Math.Clamp(bytesMax - bytes, 0, partition.BytesMax);
            limit = bytes == 0 ? Math.Max(limit, RecordBatch.HeaderBytes) : limit;

            // The first batch of a response may exceed the client's limits, or the consumer could never pass it.
            while ((limit = ReadBatches(call, partition, limit, buffer)) > 0 && bytes == 0)
            {
                if (limit > buffer.ReservedBytes)
                {
                    await buffer.ReserveLargeAsync(large, limit, cancellation).ConfigureAwait(false);
                }
            }

            bytes += partition.Batches.Length;
        }

        buffer.ReturnUnused();
        return bytes;
    }

    // A consumer of an earlier life must first ask where that life has ended, or it could skip new messages.
    private KafkaError CheckEpoch(Fetched partition)
    {
        if (partition is not { Epoch: >= 0, Topic: { } topic } || topic.LivesOf(partition.Number) is not [.., var life])
        {
            return KafkaError.None;
        }

        if (partition.Epoch < life.Epoch)
        {
            return KafkaError.FencedLeaderEpoch;
        }

        var own = LeaderEpochs.OfLeader(topic, partition.Number, new(store.TermOf(partition.Region)));
        return partition.Epoch > own ? KafkaError.UnknownLeaderEpoch : KafkaError.None;
    }

    // Returns the size of the first batch if it does not fit; otherwise 0.
    private int ReadBatches(KafkaCall call, Fetched partition, int bytesMax, FetchBuffer buffer)
    {
        if (!store.Leads(partition.Region)
            || store.Machines.Find(partition.Region) is not { State.IsRestored: false } machine)
        {
            partition.Error = KafkaError.NotLeaderOrFollower;
            return 0;
        }

        var read = default(BatchRead);
        try
        {
            // The status is read first, so a batch that the read misses ends the wait.
            partition.Seen = machine.GetStatus(partition.Id);
            if (partition.Offset >= 0 && partition.Seen.StartOffset == partition.FirstOffset)
            {
                // A consumer that has not read all of an earlier topic with this name continues with the new one.
                partition.Offset = Math.Max(partition.Offset, partition.FirstOffset);
            }

            var cursor = call.Cursors.GetValueOrDefault(partition.Id);
            read = machine.ReadBatches(partition.Id, partition.Offset, bytesMax, false, ref cursor, buffer);
            call.Cursors[partition.Id] = cursor;
            partition.Error = Partitions.ErrorOf(read.Outcome);
            (partition.StartOffset, partition.EndOffset) = (read.StartOffset, read.EndOffset);
            partition.HasMore = read.NextOffset < read.EndOffset;
        }
        catch (Exception exception) when (exception is StorageDamagedException or FileSystemException)
        {
            partition.Error = KafkaError.KafkaStorageError;
        }

        var written = buffer.TakeWritten();
        partition.Batches = partition.Error == KafkaError.None ? written : default;
        SetEpochs(partition);
        return read.OmittedBytes;
    }

    // Compares only sizes, so that a client that wants many bytes does not cause a read for each new batch.
    private async Task WaitAsync(List<Fetched> led, long missingBytes, TimeSpan limit, CancellationToken cancellation)
    {
        led.ForEach(partition => partition.Batches = default);
        var begun = store.Time.GetTimestamp();
        for (var rest = limit; rest > TimeSpan.Zero; rest = limit - store.Time.GetElapsedTime(begun))
        {
            var (awaited, addedBytes) = (new List<AwaitedPartition>(led.Count), 0L);
            foreach (var partition in led)
            {
                if (!store.Leads(partition.Region)
                    || store.Machines.Find(partition.Region)?.GetStatus(partition.Id) is not { } now
                    || now.StartOffset != partition.Seen.StartOffset
                    || now.SizeBytes < partition.Seen.SizeBytes)
                {
                    return;
                }

                addedBytes += now.SizeBytes - partition.Seen.SizeBytes;
                awaited.Add(new AwaitedPartition(partition.Region, partition.Id, now.EndOffset));
            }

            if (addedBytes >= missingBytes || rest < TimeSpan.FromMilliseconds(1))
            {
                return;
            }

            await store.WaitForBatchesAsync(awaited, rest, cancellation).ConfigureAwait(false);
        }
    }

    private sealed class Fetched(int number, int bytesMax) : RequestedPartition(number)
    {
        public int BytesMax => bytesMax;

        public required int Epoch { get; init; }

        public long EndOffset { get; set; } = -1;

        public bool HasMore { get; set; }

        public PartitionStatus Seen { get; set; }

        public ReadOnlyMemory<byte> Batches { get; set; }
    }
}
