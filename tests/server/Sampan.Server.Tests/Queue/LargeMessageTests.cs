using Confluent.Kafka;
using Sampan.Queue.Kafka;
using Sampan.Queue.Kafka.Connections;
using Sampan.Queue.Kafka.Requests;
using Sampan.Queue.Machine;
using Sampan.TestClusters;
using Sampan.Testing;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: a topic can allow messages of 64 MiB, which keep their order and their share of memory.</summary>
public sealed class LargeMessageTests : IDisposable
{
    private const string Produce = "0 3 null h-1 i0 #1 't #1 i0 *";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-large-").FullName;

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Large_batches_keep_their_order_and_wait_only_for_their_own_memory()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync("t");
        await socket.CallAsync("44 0 #1 b2 't #1 'max.message.bytes b0 '9000000 b0");
        int[] sizes = [1, 8_500_000, 2, 9_000_000, 3];
        foreach (var size in sizes)
        {
            await socket.SendAsync(KafkaFrames.Request(Produce, KafkaFrames.Batch(size)));
        }

        foreach (var offset in (long[])[0, 1, 2, -1, 3])
        {
            var response = new KafkaReader((await socket.ReceiveAsync()).AsMemory(19), isFlexible: false);
            var error = offset < 0 ? KafkaError.MessageTooLarge : KafkaError.None;
            Assert.Equal((error, offset), ((KafkaError)response.ReadInt16(), response.ReadInt64()));
        }

        var (ordinary, large) = (new ByteBudget(1), new ByteBudget(1));
        await large.TakeAsync(1, default);
        var waiting = FetchAsync(offset: 1);
        await QueueMembers.UntilAsync(() => large.HasWaiters || waiting.IsCompleted);
        Assert.InRange(await FetchAsync(offset: 2), 100, 999);
        Assert.False(waiting.IsCompleted);
        large.Return(1);
        Assert.InRange(await waiting, 8_500_000, 8_501_000);
        Assert.True(large.TakeAsync(1, default).AsTask().IsCompleted);

        // No response has only a gap.
        var region = member.Server.Queue.Catalog.View.Topics[0].Regions[0];
        await member.Server.Queue.ProposeAsync(new(region), StoredGaps.Read("skip"), default);
        await socket.ProduceAsync("t", KafkaFrames.Batch(500));
        Assert.InRange(await FetchAsync(offset: 4), 500, 999);

        async Task<int> FetchAsync(int offset)
        {
            var request = KafkaFrames.Request($"1 4 i-1 i0 i0 i999 b0 #1 't #1 i0 l{offset} i999").AsMemory(11);
            var call = new KafkaCall(4, new(request, false), new(false)) { Rights = KafkaRights.All };
            await new FetchRequest(member.Server.Queue, ordinary, large).AnswerAsync(call, default);
            using var lease = call.Lease;
            return call.Response.GetParts().Sum(part => part.Length);
        }
    }

    [Fact]
    public async Task The_next_large_response_reuses_the_memory_of_a_finished_one_only()
    {
        const int Bytes = 2_000_000;
        var large = new ByteBudget(3 * Bytes);
        using FetchBuffer first = new(large), second = new(large);
        await first.ReserveLargeAsync(large, Bytes, default);
        var memory = first.GetMemory();
        first.Dispose();

        await second.ReserveLargeAsync(large, Bytes, default);
        await first.ReserveLargeAsync(large, Bytes, default);

        Assert.Equal((true, false), (memory.Equals(second.GetMemory()), memory.Equals(first.GetMemory())));
    }

    [Theory]
    [InlineData(Produce, 3)]
    [InlineData("0 9 null h-1 i0 #1 't #2 i0 * . i1 null . . .", 9)]
    public async Task A_batch_above_the_limit_of_its_topic_takes_no_memory(string text, short version)
    {
        var handled = -1;
        KafkaApi api = new(0, version, version, 9, (call, _) => Task.FromResult(handled = call.Request.Rest.Length));
        var service = new KafkaService([api], new ManualTime(), requestsBytesMax: 2) { FindBatchLimit = _ => 1000 };
        await service.LargeRequests.TakeAsync(1, default);
        var request = KafkaFrames.Request(text, KafkaFrames.Batch(KafkaConnection.WaitingBytesMax));
        using var stream = new MemoryStream();
        await stream.WriteAsync((byte[])[.. BitConverter.GetBytes(request.Length).Reverse(), .. request]);
        stream.Position = 0;

        var served = service.ServeAsync(stream, new KafkaFrames.Root(), "host", default);

        Assert.False(service.LargeRequests.HasWaiters);
        Assert.Null(await served);
        Assert.InRange(handled, RecordBatch.HeaderBytes, 100);
    }

    [Fact]
    [Trait("Level", "Nightly")]
    [Trait("Part", "queue")]
    public async Task Messages_of_64_MiB_are_stored_once_although_their_leader_stops()
    {
        await using var cluster = await TestCluster.StartAsync(QueueMembers.OptionsOf(3, _folder));
        var (address, queue) = (QueueMembers.AddressOf(cluster.Stores), cluster.Stores[0].Server.Queue);
        await Task.WhenAll(cluster.Stores.Select(member => member.Server.Queue.EnsureAsync(default)));
        var (_, topic, _) =
            await queue.CreateTopicAsync("t", 1, [new("max.message.bytes", "99000000")], isDryRun: false, default);
        Assert.NotNull(topic);
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = address, EnableIdempotence = true, MessageMaxBytes = 99_000_000 })
            .SetLogHandler((_, _) => { })
            .Build();
        string[] values = ["a", new('b', 64 << 20), "c", new('d', 64 << 20), "e"];

        var sent = Task.WhenAll(values.Select(value => producer.ProduceAsync("t", new() { Value = value })));
        var region = new Model.GroupId(topic.Regions[0]);
        await QueueMembers.UntilAsync(() => queue.Machines.Find(region)?.State.Uploads.LastId > 1);
        await cluster.Stores.OrderBy(member => member.Server.Queue.Leads(region)).Last().DisposeAsync();

        Assert.Equal([0, 1, 2, 3, 4], (await sent).Select(result => result.Offset.Value));
        Assert.True(values.SequenceEqual(QueueMembers.Read(address, new("t", 0), values.Length)));
        var refusal = await Assert.ThrowsAsync<ProduceException<Null, string>>(
            () => producer.ProduceAsync("t", new() { Value = new('f', RecordBatch.LargeBytesMax) }));
        Assert.Equal(ErrorCode.MsgSizeTooLarge, refusal.Error.Code);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
