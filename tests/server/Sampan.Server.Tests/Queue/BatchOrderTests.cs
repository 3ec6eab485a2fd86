using Sampan.Queue.Kafka;
using Sampan.Queue.Machine;
using Sampan.TestClusters;
using Sampan.Testing;

namespace Sampan.Server.Tests.Queue;

/// <summary>
/// Purpose: no batch is accepted behind a refused one, also if its partition accepts any sequence number. librdkafka
/// would report both batches as delivered.
/// </summary>
public sealed class BatchOrderTests : IDisposable
{
    // This ID is from an earlier cluster, so a partition lets the producer begin with any number.
    private const long Producer = 1000;

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-order-").FullName;

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_batches_behind_a_refused_one_wait_for_its_retry()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var socket = new KafkaSocket(member);
        (string Topic, int? DamagedByte, KafkaError Error)[] refusals =
        [
            ("missing", null, KafkaError.UnknownTopicOrPartition), ("value", 70, KafkaError.CorruptMessage),
            ("producer", 50, KafkaError.CorruptMessage), ("sequence", 56, KafkaError.CorruptMessage),
        ];
        foreach (var (topic, damagedByte, error) in refusals)
        {
            var first = KafkaFrames.BatchOf(Producer, sequence: 7);
            if (damagedByte is { } position)
            {
                first[position] ^= 16;
                await socket.CreateTopicAsync(topic);
            }

            Assert.Equal((error, -1), await socket.ProduceAsync(topic, first));
            await socket.CreateTopicAsync(topic);

            Assert.Equal([-1, -1, 0, 1, 2], await SendAsync(socket, topic, 8, 9, 7, 8, 9));
        }

        Assert.Contains(
            "partition value/0 refused a batch of t at 127.0.0.1 (producer 1000, sequence 8): "
                + "OutOfOrderSequenceNumber: the producer's previous batch has failed",
            member.Lines.All);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_producer_returns_to_a_connection_after_another_leader_has_stored_the_refused_batch()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var socket = new KafkaSocket(member);
        using var other = new KafkaSocket(member);
        Assert.Equal([-1], await SendAsync(socket, "t", 7));
        await other.CreateTopicAsync("t");
        Assert.Equal([0], await SendAsync(other, "t", 7));

        Assert.Equal([-1, 1, 2], await SendAsync(socket, "t", 8, 8, 9));

        // The second batch of a request must not wait for the first one, which is proposed together with it.
        await other.CreateTopicAsync("twice");
        var head = KafkaFrames.Request("0 3 null h-1 i0 #1 'twice #2 i0 *", KafkaFrames.BatchOf(Producer, 7));
        await socket.SendAsync([.. head, .. KafkaFrames.Request("0 3 i0 *", KafkaFrames.BatchOf(Producer, 8))[11..]]);
        Assert.NotNull(await socket.ReceiveAsync());
        Assert.Equal([2], await SendAsync(socket, "twice", 9));
    }

    [Fact]
    public void Batches_are_proposed_together_only_while_their_partition_knows_the_producer()
    {
        var time = new ManualTime();
        var order = new BatchOrders(100).Open("host", time);
        var (sequence, last) = (int.MaxValue, new TaskCompletionSource<bool>().Task);
        Assert.Null(order.Add("t", new PartitionId(1, 0), KafkaFrames.BatchOf(Producer, sequence), last).Previous);
        sequence = 0;

        Assert.Equal((true, false, false), (MustWait(topic: 1), MustWait(topic: 1), MustWait(topic: 1)));
        time.Advance(TimeSpan.FromDays(1));
        Assert.Equal((true, true, false), (MustWait(topic: 1), MustWait(topic: 1), MustWait(topic: 1)));
        Assert.Equal((true, true, false), (MustWait(topic: 2), MustWait(topic: 2), MustWait(topic: 2)));

        bool MustWait(long topic)
        {
            (var expected, last) = (last, new TaskCompletionSource<bool>().Task);
            var added = order.Add("t", new PartitionId(topic, 0), KafkaFrames.BatchOf(Producer, sequence++), last);
            Assert.Same(expected, added.Previous);
            return added.MustWait;
        }
    }

    [Fact]
    public void All_connections_share_a_limit_and_none_continues_without_its_refused_batches()
    {
        var (all, time) = (new BatchOrders(80), new ManualTime());
        var (careful, careless) = (all.Open("careful", time), all.Open("careless", time));
        var (stored, refused) = (Task.FromResult(true), Task.FromResult(false));
        careful.Add("t", new(1, 0), KafkaFrames.BatchOf(Producer, 0), refused);

        Fill(stored);
        Assert.Equal("careless", all.GetUse().Host);
        Assert.Throws<InvalidDataException>(() => Fill(refused));

        Assert.Same(refused, careful.Add("t", new(1, 0), KafkaFrames.BatchOf(Producer, 1), refused).Previous);
        all.Close(careless);
        Assert.Equal((1, "careful"), all.GetUse());

        void Fill(Task<bool> outcome)
        {
            for (var producer = 0; producer < 210; producer++)
            {
                careless.Add("t", new(1, 0), KafkaFrames.BatchOf(producer, 0), outcome);
                Assert.InRange(all.GetUse().Count, 1, 80);
            }
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    // Sends all batches before it reads a response. Returns their offsets.
    private static async Task<List<long>> SendAsync(KafkaSocket socket, string topic, params int[] sequences)
    {
        foreach (var batch in sequences.Select(sequence => KafkaFrames.BatchOf(Producer, sequence)))
        {
            await socket.SendAsync(KafkaFrames.Request($"0 3 null h-1 i0 #1 '{topic} #1 i0 *", batch));
        }

        var offsets = new List<long>();
        while (offsets.Count < sequences.Length)
        {
            offsets.Add(new KafkaReader((await socket.ReceiveAsync()).AsMemory(^20), isFlexible: false).ReadInt64());
        }

        return offsets;
    }
}
