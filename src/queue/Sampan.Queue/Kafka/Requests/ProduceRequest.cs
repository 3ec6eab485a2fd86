using System.Runtime.InteropServices;
using Sampan.Health;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Delays;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Machine.Uploads;
using Sampan.Queue.Records;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>Answers Produce and InitProducerId.</summary>
internal sealed class ProduceRequest(QueueStore store)
{
    private const string NoTransactions = "Sampan does not support Kafka's transactions";

    private readonly BulkAdmission _admission = new(store.CountOtherWrites, store.Time);

    /// <summary>Appends one batch to each partition. With any <c>acks</c>, a majority must store it.</summary>
    public async Task AnswerAsync(KafkaCall call, CancellationToken cancellation)
    {
        var request = call.Request;
        var isTransactional = call.Version >= 3 && request.ReadNullableString() is not null;
        var acks = request.ReadInt16();

        // The client enforces its own timeout; a proposal has that of the server.
        _ = request.ReadInt32();
        var topics = Partitions.Read(request, () => new Batch(request.ReadInt32(), request.ReadBytes()));
        await Partitions.FindLedAsync(store, topics, call.Rights.MaySend, cancellation).ConfigureAwait(false);
        var batches = topics.SelectMany(topic => topic.Partitions).ToList();
        try
        {
            // The connection's next request waits for Proposed, so a wait before that keeps the order.
            foreach (var (name, partitions) in topics)
            {
                foreach (var batch in partitions)
                {
                    Check(call, batch, acks, isTransactional);
                    await FollowAsync(call, name, batch).ConfigureAwait(false);
                    CheckCapacity(batch);
                    await PrepareAsync(call, batch, cancellation).ConfigureAwait(false);
                    if (batch.Error != KafkaError.None)
                    {
                        batch.Stored?.SetResult(false);
                    }
                }
            }

            await AppendAllAsync(call, batches, cancellation).ConfigureAwait(false);
        }
        finally
        {
            batches.ForEach(batch => batch.Stored?.TrySetResult(false));
        }

        topics.ForEach(topic => ReportRefusals(call, topic));
        call.IsOneWay = acks == 0;
        if (call.IsOneWay && batches.Find(batch => batch.Error != KafkaError.None) is { } refused)
        {
            // Only the end of the connection makes such a producer look for the leader again.
            call.CloseReason = $"a batch that was sent with acks=0 was refused: {refused.Error}";
        }

        Partitions.Write(call.Response, topics, batch => Write(call, batch));
        if (call.Version >= 1)
        {
            call.Response.WriteThrottleTime();
        }
    }

    /// <summary>Returns a new producer ID, also to a producer that had one before.</summary>
    public async Task InitProducerAsync(KafkaCall call, CancellationToken cancellation)
    {
        var isTransactional = call.Request.ReadNullableString() is not null;
        _ = call.Request.ReadInt32();
        if (call.Version >= 3)
        {
            _ = (call.Request.ReadInt64(), call.Request.ReadInt16());
        }

        // After any other error, librdkafka would ask for a transactional ID without end.
        var (error, id) = (KafkaError.TransactionalIdAuthorizationFailed, -1L);
        try
        {
            if (!isTransactional)
            {
                await store.EnsureAsync(cancellation).ConfigureAwait(false);
                var command = new NextProducerId(NextProducerId.OwnerOf(call.User));
                id = await store.Catalog.ProposeAsync(command, term: null, cancellation).ConfigureAwait(false);
                error = KafkaError.None;
            }
        }
        catch (RaftException)
        {
            error = KafkaError.CoordinatorLoadInProgress;
        }

        call.Response.WriteThrottleTime();
        call.Response.WriteError(error);
        call.Response.WriteInt64(id);
        call.Response.WriteInt16(error == KafkaError.None ? (short)0 : (short)-1);
    }

    private static void Check(KafkaCall call, Batch batch, short acks, bool isTransactional)
    {
        if (batch.Error == KafkaError.None)
        {
            (batch.Error, batch.Message) = acks is < -1 or > 1 ? (KafkaError.InvalidRequiredAcks, null)
                : isTransactional ? (KafkaError.TransactionalIdAuthorizationFailed, NoTransactions)
                : CheckContents(call, batch);
        }
    }

    private static (KafkaError, string?) CheckContents(KafkaCall call, Batch batch) => batch.Problem switch
    {
        BatchProblem.OldFormat => (KafkaError.UnsupportedForMessageFormat, "messages need the format of Kafka 0.11"),
        _ when batch.Topic?.BatchBytesMax is { } limit && batch.SizeBytes > limit =>
            (KafkaError.MessageTooLarge, $"the batch has {batch.SizeBytes} bytes, and max.message.bytes is {limit}"),
        _ when batch.SizeBytes > RecordBatch.LargeBytesMax => (
            KafkaError.MessageTooLarge,
            $"the batch has {batch.SizeBytes} bytes, and no topic accepts more than {RecordBatch.LargeBytesMax}"),
        BatchProblem.None when !call.Rights.IsRoot && batch.Producer >= 0
            && !NextProducerId.BelongsTo(batch.Producer, call.User) =>
            (KafkaError.ClusterAuthorizationFailed, "the producer ID belongs to another user"),
        BatchProblem.None => (KafkaError.None, null),
        BatchProblem.Corrupt => (KafkaError.CorruptMessage, "the length or the CRC of the batch is wrong"),
        BatchProblem.UnknownCompression => (KafkaError.UnsupportedCompressionType, "the compression is unknown"),
        BatchProblem.Transactional => (KafkaError.TransactionalIdAuthorizationFailed, NoTransactions),
        _ => (KafkaError.InvalidRecord, "the data is not one batch whose messages agree with its header"),
    };

    private static ValueTask FollowAsync(KafkaCall call, string topic, Batch batch)
    {
        if (!batch.HasHeader)
        {
            call.Order?.AddDamaged(topic, batch.Number);
        }
        else if (batch.Producer >= 0 && call.Order is { } order)
        {
            batch.Stored = new(call.Proposed, TaskCreationOptions.RunContinuationsAsynchronously);
            (batch.Previous, var mustWait) = order.Add(topic, batch.Id, batch.Bytes.Span, batch.Stored.Task);

            // If a request names a partition twice, its first batch is not proposed yet.
            if (mustWait && batch.Previous is { } previous
                && (previous.IsCompleted || previous.AsyncState != call.Proposed))
            {
                return batch.RequirePreviousAsync(KafkaError.OutOfOrderSequenceNumber);
            }
        }

        return default;
    }

    // A command is never larger than one with the largest batch, which fits into a log entry: the server
    // refuses a lower request limit together with a Kafka port.
    private static IEnumerable<List<Batch>> Pack(IEnumerable<Batch> region)
    {
        var (packed, bytes) = (new List<Batch>(), 0);
        foreach (var batch in region)
        {
            if (packed.Count > 0 && bytes + batch.Bytes.Length > RecordBatch.SizeBytesMax)
            {
                yield return packed;
                (packed, bytes) = ([], 0);
            }

            packed.Add(batch);
            bytes += QueueCommands.BatchOverheadBytes + batch.Bytes.Length;
        }

        yield return packed;
    }

    private static void Write(KafkaCall call, Batch batch)
    {
        var response = call.Response;
        response.WriteError(call.Gaps?.Count(batch.Id, batch.Error) ?? batch.Error);
        response.WriteInt64(batch.Offset);
        if (call.Version >= 2)
        {
            response.WriteInt64(batch.AppendTime);
        }

        if (call.Version >= 5)
        {
            response.WriteInt64(batch.StartOffset);
        }

        if (call.Version >= 8)
        {
            response.WriteLength(0);
            response.WriteMessage(batch.Message);
        }
    }

    private static long FindMaxTimestamp(ReadOnlyMemory<byte> batch)
    {
        try
        {
            return BatchMessageReader.Read(batch).Max(message => message.Timestamp);
        }
        catch (InvalidDataException)
        {
            // The messages cannot be decompressed here, which is no reason to refuse any other batch either.
            return RecordBatch.BaseTimestamp(batch.Span);
        }
    }

    private void CheckCapacity(Batch batch)
    {
        if (batch is { Error: KafkaError.None, Producer: >= 0 } && store.RegionProducersMax is var limit
            && store.Machines.Find(batch.Region)?.State.Producers.Admits(batch.Id, batch.Producer, limit) == false)
        {
            // Clients retry after this error, and idle producers are forgotten meanwhile.
            batch.Error = KafkaError.NotEnoughReplicas;
            batch.Message = $"the partition's region has no room for a new producer (its limit is {limit}): "
                + "reuse producers, or raise kafka-max-producers";
        }
    }

    private async ValueTask PrepareAsync(KafkaCall call, Batch batch, CancellationToken cancellation)
    {
        if (batch is not { Error: KafkaError.None, Topic: { } topic })
        {
            return;
        }

        if (DelayedTopic.Is(topic.Name))
        {
            (batch.Error, batch.Message, batch.Bytes) = await DelayAdmission
                .CheckAsync(store, call.Rights, batch.Bytes, cancellation).ConfigureAwait(false);
            return;
        }

        try
        {
            if ((store.Time as StoreClock)?.ObjectionTo(topic.RetentionMs ?? 0) is { } objection)
            {
                throw objection;
            }

            await store.Skips.BeginAsync(topic, batch.Number, cancellation).ConfigureAwait(false);
            SetTimestamp(batch);
            CheckTimestamps(topic, batch);
        }
        catch (RaftException failure)
        {
            (batch.Error, batch.Message) = (Partitions.ErrorOf(failure), failure.Message);
        }
    }

    private void SetTimestamp(Batch batch)
    {
        var bytes = batch.Bytes.Span;
        if (batch.Topic?.HasAppendTime == true)
        {
            batch.AppendTime = store.Time.GetUtcNow().ToUnixTimeMilliseconds();

            // The request owns these bytes, and a copy would double the memory of a large batch.
            BatchWriter.SetAppendTime(MemoryMarshal.AsMemory(batch.Bytes).Span, batch.AppendTime);
        }
        else if (RecordBatch.MaxTimestamp(bytes) < RecordBatch.BaseTimestamp(bytes))
        {
            // Searches by time rely on this field, which sarama before 1.45.1 leaves to the broker.
            batch.Bytes = BatchWriter.WithMaxTimestamp(bytes, FindMaxTimestamp(batch.Bytes));
        }
    }

    private void CheckTimestamps(Catalog.Topic topic, Batch batch)
    {
        var nowMs = store.Time.GetUtcNow().ToUnixTimeMilliseconds();
        if (!topic.HasAppendTime && TimestampLimits.FindProblem(topic, batch.Bytes, nowMs) is { } problem)
        {
            (batch.Error, batch.Message) = (KafkaError.InvalidTimestamp, problem);
        }
        else if (TimestampLimits.FindRisk(topic, batch.Bytes.Span, nowMs) is { } risk)
        {
            store.Options.Events.OnRisk(topic.Name, risk);
        }
    }

    private async Task AppendAllAsync(KafkaCall call, List<Batch> batches, CancellationToken cancellation)
    {
        var accepted = batches.FindAll(batch => batch.Error == KafkaError.None);
        while (accepted.FindIndex(batch => batch.Bytes.Length > RecordBatch.SizeBytesMax) is >= 0 and var large)
        {
            // A large batch gets its offset with its last part, so the connection's later batches must wait for that.
            await AppendSmallAsync(accepted[..large], proposed: null, cancellation).ConfigureAwait(false);
            await AppendLargeAsync(accepted[large], cancellation).ConfigureAwait(false);
            accepted.RemoveRange(0, large + 1);
        }

        await AppendSmallAsync(accepted, call.Proposed, cancellation).ConfigureAwait(false);
        foreach (var batch in batches)
        {
            // This error leaves open whether the batch is stored. The producer retries both batches.
            await batch.RequirePreviousAsync(KafkaError.RequestTimedOut).ConfigureAwait(false);
            batch.Stored?.TrySetResult(batch.Error == KafkaError.None);
        }
    }

    private Task AppendSmallAsync(List<Batch> batches, TaskCompletionSource? proposed, CancellationToken cancellation)
    {
        var region = batches.FirstOrDefault()?.Region ?? default;
        return _admission.RunAsync(region, batches.Sum(batch => (long)batch.Bytes.Length), async () =>
        {
            Task[] appends =
            [
                .. batches.GroupBy(batch => (batch.Region, batch.Resumes)).SelectMany(Pack)
                    .Select(packed => AppendAsync(packed, cancellation)),
            ];
            proposed?.TrySetResult();
            await Task.WhenAll(appends).ConfigureAwait(false);
            return batches.TrueForAll(batch => batch.Error == KafkaError.None);
        });
    }

    // A topic can allow such a batch only if all members know the commands: see SettingAdmission.
    private async Task AppendLargeAsync(Batch batch, CancellationToken cancellation)
    {
        try
        {
            var upload = new BatchUpload(batch.Id, batch.Bytes) { Resumes = batch.Resumes };
            var appends = new LargeAppends(store, _admission);
            batch.Complete(await appends.RunAsync(batch.Region, upload, cancellation).ConfigureAwait(false));
        }
        catch (RaftException failure)
        {
            (batch.Error, batch.Message) = (Partitions.ErrorOf(failure), failure.Message);
        }
    }

    // The command is queued before the first await, so commands keep the order of the calls.
    private async Task AppendAsync(List<Batch> batches, CancellationToken cancellation)
    {
        try
        {
            PartitionBatch[] parts = [.. batches.Select(batch => new PartitionBatch(batch.Id, batch.Bytes))];
            var command = batches[0].Resumes ? QueueCommands.Resume(parts) : QueueCommands.Append(parts);
            var results = await store.ProposeAsync(batches[0].Region, command, cancellation).ConfigureAwait(false);
            foreach (var (position, batch) in batches.Index())
            {
                batch.Complete(QueueCommands.ResultAt(results.Span, position));
            }
        }
        catch (RaftException failure)
        {
            batches.ForEach(batch => (batch.Error, batch.Message) = (Partitions.ErrorOf(failure), failure.Message));
        }
    }

    // librdkafka retries most errors silently, and shows only the code of the others.
    private void ReportRefusals(KafkaCall call, RequestedTopic<Batch> topic)
    {
        foreach (var batch in topic.Partitions.Where(batch => batch.Error != KafkaError.None))
        {
            store.Options.Events.OnRefused(new RefusedBatch(topic.Name, batch.Number, batch.Error, batch.Message)
            {
                ClientId = call.ClientId,
                ClientHost = call.ClientHost,
                Producer = batch.Producer,
                Sequence = batch.Sequence,
            });
        }
    }

    private sealed class Batch(int number, ReadOnlyMemory<byte> bytes) : RequestedPartition(number)
    {
        private readonly ReadOnlyMemory<byte> _received = bytes;

        public ReadOnlyMemory<byte> Bytes { get; set; } = bytes;

        public string? Message { get; set; }

        // -1 if the messages keep the timestamps of their producer.
        public long AppendTime { get; set; } = -1;

        public BatchProblem Problem { get; } = RecordBatch.Check(bytes.Span, RecordBatch.LargeBytesMax);

        // See OversizedBatch, which leaves only the header.
        public long SizeBytes =>
            _received.Length == RecordBatch.HeaderBytes ? RecordBatch.SizeBytes(_received.Span) : _received.Length;

        public bool HasHeader => Problem is not (BatchProblem.Corrupt or BatchProblem.OldFormat);

        public long Producer => HasHeader ? RecordBatch.ProducerId(_received.Span) : -1;

        public int Sequence => HasHeader ? RecordBatch.BaseSequence(_received.Span) : -1;

        public bool Resumes => Producer >= 0 && Producer < Topic?.FirstProducerId;

        // See BatchOrder. Both are null unless the producer is idempotent. The state of a task identifies its request.
        public TaskCompletionSource<bool>? Stored { get; set; }

        public Task<bool>? Previous { get; set; }

        public void Complete(PartitionResult result) =>
            (Error, Offset, StartOffset) = (Partitions.ErrorOf(result.Outcome), result.Offset, result.StartOffset);

        public async ValueTask RequirePreviousAsync(KafkaError otherwise)
        {
            if (Error == KafkaError.None && Previous is not null && !await Previous.ConfigureAwait(false))
            {
                (Error, Offset, Message) = (otherwise, -1, "the producer's previous batch has failed");
            }
        }
    }
}
