using System.Buffers.Binary;
using System.Net.Sockets;
using Sampan.Queue.Kafka;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>A connection to the Kafka port of a member, for requests of <see cref="KafkaFrames"/>.</summary>
internal sealed class KafkaSocket : IDisposable
{
    private readonly TcpClient _client = new() { NoDelay = true };
    private readonly TestStore _member;

    public KafkaSocket(TestStore member, System.Net.IPEndPoint? listener = null)
    {
        _member = member;
        _client.Connect(
            listener ?? member.Options.KafkaEndpoint ?? throw new InvalidOperationException("It has no Kafka port."));
    }

    /// <summary>Sends bytes after a size, which can promise more.</summary>
    public async Task SendAsync(byte[] bytes, int? size = null)
    {
        byte[] frame = [0, 0, 0, 0, .. bytes];
        BinaryPrimitives.WriteInt32BigEndian(frame, size ?? bytes.Length);
        await _client.GetStream().WriteAsync(frame);
    }

    /// <summary>Returns the next response without its size; null if the member has closed the connection.</summary>
    public async Task<byte[]?> ReceiveAsync()
    {
        try
        {
            var size = new byte[4];
            await _client.GetStream().ReadExactlyAsync(size);
            var response = new byte[BinaryPrimitives.ReadInt32BigEndian(size)];
            await _client.GetStream().ReadExactlyAsync(response);
            return response;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Sends a request in a version without tagged fields, and returns the fields of its response.</summary>
    public async Task<KafkaReader> CallAsync(string text, byte[]? bytes = null)
    {
        await SendAsync(KafkaFrames.Request(text, bytes));
        var response = await ReceiveAsync();
        Assert.True(response is not null, string.Join('\n', _member.Lines.All.TakeLast(5)));
        return new KafkaReader(response.AsMemory(4), isFlexible: false);
    }

    /// <summary>Sends a batch to partition 0, and returns the error and the offset.</summary>
    public async Task<(KafkaError Error, long Offset)> ProduceAsync(string topic, byte[]? batch = null)
    {
        var response = await CallAsync($"0 3 null h-1 i0 #1 '{topic} #1 i0 *", batch);
        _ = (response.ReadInt32(), response.ReadString(), response.ReadInt32(), response.ReadInt32());
        return ((KafkaError)response.ReadInt16(), response.ReadInt64());
    }

    /// <summary>Creates a topic with one partition, and waits until the member leads it.</summary>
    public async Task CreateTopicAsync(string topic)
    {
        await CallAsync($"19 0 #1 '{topic} i1 h1 #0 #0 i0");
        var queue = _member.Server.Queue;
        await QueueMembers.UntilAsync(() => queue.Leads(new(queue.Catalog.View.FindTopic(topic)?.Regions[0] ?? 0)));
    }

    /// <summary>Returns the ID for a new idempotent producer.</summary>
    public async Task<long> InitProducerAsync()
    {
        var response = await CallAsync("22 0 null i0");
        Assert.Equal((0, 0), (response.ReadInt32(), response.ReadInt16()));
        return response.ReadInt64();
    }

    public void Dispose() => _client.Dispose();
}
