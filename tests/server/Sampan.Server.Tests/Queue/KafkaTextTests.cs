using System.Text;
using Confluent.Kafka;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: no text of a Kafka client becomes a wrong name, damages the log, or harms other clients.</summary>
[Trait("Level", "Slow")]
public sealed class KafkaTextTests : IDisposable
{
    private static readonly byte[][] _texts =
    [
        [.. "[red]{0}"u8], [.. "\u001b[2J\nforged"u8], [0x62, 0xFC, 0x72, 0x6F],
        [.. Enumerable.Repeat((byte)0xFF, short.MaxValue)], [.. Enumerable.Repeat((byte)'a', 1_000_000)],
    ];

    // In these versions, bytes and strings have the same encoding.
    private static readonly string[] _requests =
    [
        "3 9 #1 * . b1 b0 b0 .", "19 7 #1 * i1 h1 #0 #0 . i0 b0 .", "19 7 #1 'n i1 h1 #0 #1 * '1 . . i0 b0 .",
        "20 5 #1 * i0 .", "32 4 #1 b2 * #0 . b1 b1 .", "10 4 b0 #1 * .",
        "8 8 * i-1 ' null #1 'orders #1 i0 l0 i-1 ' . . .", "15 5 #1 * b1 .", "18 3 * * .",
        "0 9 null h-1 i0 #1 * #1 i0 * . . .", "11 9 * i1 i1 ' * 'c #1 'range ' . * .",
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-kafka-text-").FullName;

    [Fact]
    public async Task A_name_is_stored_only_if_it_is_short_and_has_no_control_characters()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var other = new KafkaSocket(member);
        await other.CreateTopicAsync("orders");
        await QueueMembers.UntilAsync(() => member.Server.Queue.Catalog.Status is { IsLeader: true });
        foreach (var (request, text) in _requests.SelectMany(request => _texts.Select(text => (request, text))))
        {
            using var socket = new KafkaSocket(member);
            await socket.SendAsync(KafkaFrames.Request(request, text));
            var isString = text.Length <= short.MaxValue && System.Text.Unicode.Utf8.IsValid(text);
            Assert.Equal(isString, await socket.ReceiveAsync() is not null);
        }

        Assert.Equal(["orders"], member.Server.Queue.Catalog.View.Topics.Select(topic => topic.Name));
        var groups = await other.CallAsync("16 0");
        Assert.Equal(0, groups.ReadInt16());
        Assert.Equal(["[red]{0}"], groups.ReadStructs(() => (groups.ReadString(), groups.ReadString()).Item1));
        await member.Lines.WhenAsync("a string is too long or not UTF-8");
        Assert.All(member.Lines.All, line => Assert.Matches(@"^\P{Cc}{1,1000}\z", line));
    }

    [Fact]
    public async Task A_client_can_have_any_ID_and_its_headers_arrive_unchanged()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync("orders");
        await QueueMembers.UntilAsync(() => member.Server.Queue.Catalog.Status is { IsLeader: true });
        foreach (var (group, text) in _texts.Index())
        {
            var join = KafkaFrames.Request($"11 0 '{group} i600000 ' 'consumer #1 'range *", []);
            var id = text[..Math.Min(text.Length, short.MaxValue)];
            byte[] length = [(byte)(id.Length >> 8), (byte)(id.Length & 255)];
            await socket.SendAsync([.. join[..8], .. length, .. id, .. join[11..]]);
            Assert.Equal([0, 0], (await socket.ReceiveAsync())?[4..6] ?? []);
            Assert.InRange((await socket.CallAsync($"15 0 #1 '{group}")).Rest.Length, 50, 1000);
        }

        var config = new ConsumerConfig { BootstrapServers = QueueMembers.AddressOf(member), GroupId = "g" };
        using var producer = new ProducerBuilder<Null, Null>(
            new ProducerConfig { BootstrapServers = config.BootstrapServers, MessageMaxBytes = 2 << 20 }).Build();
        using var consumer = new ConsumerBuilder<Null, Null>(config).Build();
        consumer.Assign(new TopicPartitionOffset("orders", 0, 0));
        foreach (var text in _texts)
        {
            var name = Encoding.Latin1.GetString(text[..4]);
            await producer.ProduceAsync("orders", new() { Headers = [new Header(name, text)] });
            Assert.Equal(text, consumer.Consume().Message.Headers.GetLastBytes(name));
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
