using Sampan.Base;
using Sampan.Io;
using Sampan.Queue.Kafka;
using Sampan.Queue.Kafka.Connections;
using Sampan.Queue.Kafka.Requests;
using Sampan.Queue.Machine;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: wrong input at the Kafka port gets one clear error, stores nothing, and takes no memory.</summary>
public sealed class KafkaLimitsTests : IDisposable
{
    private const string Orders = "orders";

    // One valid request of each kind.
    private static readonly string[] _requests =
    [
        "0 9 null h-1 i0 #1 'orders #1 i0 * . . .",
        "1 12 i-1 i0 i0 i999 b0 i0 i-1 #1 'orders #1 i0 i-1 l0 i-1 l0 i999 . . #0 ' .",
        "2 7 i-1 b0 #1 'orders #1 i0 i-1 l5 . . .", "3 9 #1 'orders . b0 b0 b0 .",
        "8 8 'g i-1 ' null #1 'orders #1 i0 l1 i-1 'm . . .", "9 8 #1 'g #1 'orders #1 i0 . . b0 .",
        "10 4 b0 #1 'g .", "11 6 'j i1000 i1 ' 'i 'consumer #1 'range * . .", "12 4 'j i1 'm null .",
        "13 4 'j #1 ' 'i . .", "14 5 'j i1 'm null null null #1 'm * . .", "15 5 #1 'j b1 .", "16 4 #1 'Empty .",
        "17 1 'PLAIN", "18 3 'a 'b .", "19 7 #1 'n i1 h1 #0 #1 'retention.ms '9 . . i0 b0 .",
        "20 6 #1 'n l0 l0 . i0 .", "21 2 #1 'orders #1 i0 l1 . . i0 .", "22 4 null i0 l-1 h-1 .",
        "23 4 i-1 #1 'orders #1 i0 i-1 i0 . . .",
        "32 4 #1 b2 'orders #0 . b1 b1 .", "33 2 #1 b2 'n #1 'retention.ms '9 . . b0 .", "35 2 #1 'orders #1 i0 . .",
        "36 2 * .", "37 3 #1 'n i2 #0 . i0 b0 .", "42 2 #1 'g .",
        "44 1 #1 b2 'n #1 'cleanup.policy b2 'compact . . b0 .", "47 0 'g #1 'orders #1 i0", "60 0 b0 .",
        "3 12 #1 l1 l1 null . b0 b0 .", "9 9 #1 'k 'm i1 #1 'orders #1 i0 . . b0 .", "46 0 i0 #1 'orders #1 i0 . .",
        "68 1 'k 'm i0 'i 'r i9000 #1 'orders 'o.* 'range #0 .", "69 1 #1 'k b1 .",
        "68 0 'k 'm i1 null null i-1 #-1 null #1 l1 l1 #1 i0 . .",
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-limits-").FullName;

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_wrong_batch_gets_its_error_and_is_not_stored()
    {
        await using var member = await StartAsync();
        using var socket = new KafkaSocket(member);
        (byte[] Batch, KafkaError Error)[] cases =
        [
            ([.. KafkaFrames.Batch()[..^1], 9], KafkaError.CorruptMessage),
            (KafkaFrames.Batch()[..^1], KafkaError.CorruptMessage),
            ([], KafkaError.CorruptMessage),
            (KafkaFrames.Batch(1 << 20), KafkaError.MessageTooLarge),
            (KafkaFrames.Batch(KafkaConnection.WaitingBytesMax), KafkaError.MessageTooLarge),
            (Changed(16, 1), KafkaError.UnsupportedForMessageFormat),
            (Changed(22, 5), KafkaError.UnsupportedCompressionType),
            (Changed(22, 0x10), KafkaError.TransactionalIdAuthorizationFailed),
            (Changed(60, 2), KafkaError.InvalidRecord),
            (Changed(RecordBatch.HeaderBytes, 100), KafkaError.InvalidRecord),
        ];
        foreach (var (batch, error) in cases)
        {
            Assert.Equal((error, -1), await socket.ProduceAsync(Orders, batch));
        }

        Assert.Equal(KafkaError.UnknownTopicOrPartition, (await socket.ProduceAsync("unknown")).Error);
        Assert.Equal(KafkaError.TransactionalIdAuthorizationFailed, await ErrorOfAsync("22 0 'transfer i1000"));
        Assert.Equal(KafkaError.TransactionalIdAuthorizationFailed, await ErrorOfAsync("10 1 'transfer b1"));
        Assert.Equal((KafkaError.None, 0), await socket.ProduceAsync(Orders, KafkaFrames.Batch(1_000_000)));

        async Task<KafkaError> ErrorOfAsync(string request)
        {
            var response = await socket.CallAsync(request);
            return (KafkaError)(response.ReadInt32(), response.ReadInt16()).Item2;
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_full_disk_gets_a_storage_error()
    {
        var free = 0.5;
        await using var member = await StartAsync(one => one.Server.Queue.Regions.Space = new(_ => free));
        using var socket = new KafkaSocket(member);
        free = 0.01;
        await QueueMembers.UntilAsync(() => member.Server.Queue.Regions.Space.Refusal is not null);

        Assert.Equal((KafkaError.KafkaStorageError, -1), await socket.ProduceAsync(Orders));
    }

    [Theory]
    [InlineData(-1, "may not be a Kafka client")]
    [InlineData(KafkaConnection.RequestBytesMax + 1, "the limit is 104857600")]
    [InlineData(0x16030100, "the client uses TLS")]
    [InlineData(KafkaConnection.WaitingBytesMax + 1, "only Produce can have more")]
    public async Task A_size_above_the_limit_is_refused_before_memory_is_taken(int size, string reason)
    {
        // The budget is used up, so a request that asked for memory would wait.
        var service = new KafkaService([], new BootTimeProvider(), requestsBytesMax: 1);
        await service.Requests.TakeAsync(1, CancellationToken.None);
        using var stream = new MemoryStream([.. BitConverter.GetBytes(size).Reverse(), 0, 3]);

        var refusal = await service.ServeAsync(stream, new KafkaFrames.Root(), "host", CancellationToken.None);

        Assert.Contains(reason, refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_connection_is_not_read_while_the_requests_in_progress_have_all_memory()
    {
        var service = new KafkaService([], new BootTimeProvider(), requestsBytesMax: 20_000);
        await service.Requests.TakeAsync(15_000, CancellationToken.None);
        using var stream = new MemoryStream([0, 0, 0x27, 0x10, .. new byte[10_000]]);

        var served = service.ServeAsync(stream, new KafkaFrames.Root(), "host", CancellationToken.None);
        Assert.Equal((false, 4 + KafkaConnection.SmallRequestBytesMax), (served.IsCompleted, stream.Position));
        service.Requests.Return(15_000);
        await served;

        Assert.Equal(10_004, stream.Position);
        Assert.True(service.Requests.TakeAsync(20_000, CancellationToken.None).AsTask().IsCompleted);
    }

    [Theory]
    [InlineData(int.MaxValue, 10)]
    [InlineData(11, 10)]
    [InlineData(-2, 10)]
    [InlineData(KafkaReader.ElementsMax + 1, KafkaReader.ElementsMax + 1)]
    public void An_array_that_exceeds_the_request_or_the_limit_is_refused_before_its_first_element(int count, int bytes)
    {
        var reader = new KafkaReader((byte[])[.. BitConverter.GetBytes(count).Reverse(), .. new byte[bytes]], false);

        Assert.Throws<InvalidDataException>(() => reader.ReadValues<int>(() => throw new InvalidOperationException()));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Fuzzed_requests_are_answered_or_refused_as_malformed()
    {
        await using var member = await StartAsync();
        var time = new BootTimeProvider();
        var service = new KafkaService(KafkaRequests.Create(member.Server.Queue, 64 << 20, _ => { }), time, 64 << 20);
        var random = new Prng(2026);
        byte[] extremes = [0, 1, 2, 0x7F, 0x80, 0xFF];
        for (var i = 0; i < FuzzCount.Or(1000); i++)
        {
            var (request, isValid) = (KafkaFrames.Request(_requests[i % _requests.Length]), i < _requests.Length);
            for (var changes = isValid ? 0 : random.NextBetween(1, 3); changes > 0; changes--)
            {
                request[random.NextBelow(request.Length)] =
                    random.Chance(1, 2) ? extremes[random.NextBelow(extremes.Length)] : (byte)random.NextBelow(256);
            }

            // A valid Fetch or JoinGroup can wait for minutes, so the client disconnects.
            using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(100), time);
            using var connection = new KafkaConnection(service, Stream.Null, new KafkaFrames.Root(), "h", limit.Token);
            var failure = await Record.ExceptionAsync(
                async () => (await connection.HandleAsync(request, null)).Lease?.Dispose());
            Assert.True(
                failure is null or OperationCanceledException || (failure is InvalidDataException && !isValid),
                $"{Convert.ToHexString(request)}: {failure}");
        }

        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync("last");
        Assert.Equal((KafkaError.None, 0), await socket.ProduceAsync("last"));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static byte[] Changed(int position, byte value)
    {
        var batch = KafkaFrames.Batch();
        batch[position] = value;
        KafkaFrames.Seal(batch);
        return batch;
    }

    private async Task<TestStore> StartAsync(Action<TestStore>? prepare = null)
    {
        var member = new TestStore(QueueMembers.OptionsOf(1, _folder)[0]);
        prepare?.Invoke(member);
        await member.StartAsync();
        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync(Orders);
        return member;
    }
}
