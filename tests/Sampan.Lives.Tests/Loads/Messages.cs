using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Queue.Kafka;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Records;
using Sampan.Server.Options;

namespace Sampan.Lives.Tests.Loads;

/// <summary>Produces and fetches with Kafka's requests.</summary>
/// <remarks>
/// With the defaults of 0.4, offsets count messages, and rise until messages are lost. With earlier ones, they always
/// rise.
/// </remarks>
internal sealed class Messages(World world, Cluster cluster, string topic, int partitions) : Load
{
    private long[] _ends = new long[partitions];
    private int _disastersOfEnds;

    // Null if offsets jump.
    private long? Skipped => QueueSettings.ReadSkippedOffsets(
        Settings.Gather(cluster.Flags, new Dictionary<string, string>(StringComparer.Ordinal), null));

    public static void Require(KafkaReader response, KafkaError tolerated = KafkaError.None)
    {
        var error = (KafkaError)response.ReadInt16();
        RefusedException.Unless(error == KafkaError.None || error == tolerated, $"{error}");
    }

    public static KafkaReader EnterPartition(KafkaReader response)
    {
        _ = (response.ReadInt32(), response.ReadString(), response.ReadInt32(), response.ReadInt32());
        Require(response);
        return response;
    }

    public async Task CreateAsync(Clients member)
    {
        var retention = (long)Cluster.Retention.TotalMilliseconds;
        var response = await member.KafkaAsync(
            $"19 0 #1 '{topic} i{partitions} h-1 #0 #1 'retention.ms '{retention} i5000");
        _ = (response.ReadInt32(), response.ReadString());
        Require(response, tolerated: KafkaError.TopicAlreadyExists);
    }

    public async Task DeleteAsync(Clients member)
    {
        var response = await member.KafkaAsync($"20 0 #1 '{topic} i5000");
        _ = (response.ReadInt32(), response.ReadString());
        Require(response, tolerated: KafkaError.UnknownTopicOrPartition);
    }

    protected override async Task<long> WriteAsync(Clients member, int number)
    {
        var partition = number % partitions;
        if (Skipped is not null && _disastersOfEnds != Disasters)
        {
            _disastersOfEnds = Disasters;
            _ends = new long[partitions];
        }

        var disasters = Disasters;
        var ends = _ends;
        var end = ends[partition];
        var now = world.Now.ToUnixTimeMilliseconds();
        var batch = BatchWriter.Write([new(0, now, null, BitConverter.GetBytes(number), 0, default)], now);
        var leader = await FindLeaderAsync(member, partition);
        var response = await leader.KafkaAsync($"0 3 null h-1 i5000 #1 '{topic} #1 i{partition} *", batch);
        var offset = EnterPartition(response).ReadInt64();
        var mayRepeat = Skipped is not null && disasters != Disasters;
        Assert.True(offset >= end || mayRepeat, $"{topic}-{partition} has used offset {offset} after its end {end}.");
        ends[partition] = Math.Max(ends[partition], offset + 1);
        return offset;
    }

    protected override async Task<Dictionary<int, long>> ReadAsync(Clients member) => (await ListAsync(member))
        .ToDictionary(message => BitConverter.ToInt32(message.Value!.Value.Span), message => message.Offset);

    /// <summary>Fetches all messages, one partition after the other.</summary>
    public async Task<List<BatchMessage>> ListAsync(Clients member)
    {
        var found = new List<BatchMessage>();
        var isDense = Skipped == 0;
        for (var partition = 0; partition < partitions; partition++)
        {
            var leader = await FindLeaderAsync(member, partition);
            var end = await ListOffsetAsync(leader, partition, time: -1);
            var offset = await ListOffsetAsync(leader, partition, time: -2);
            while (offset < end)
            {
                // Clients wait for the message before the end offset, and some never pass a batch without messages.
                var rest = await FetchAsync(leader, partition, offset);
                RefusedException.Unless(!rest.IsEmpty, $"{topic}-{partition} has no message from {offset} to {end}");
                Assert.True(RecordBatch.Count(rest.Span) > 0, $"{topic}-{partition} has an empty batch at {offset}.");
                for (; !rest.IsEmpty; rest = rest[(int)RecordBatch.SizeBytes(rest.Span)..])
                {
                    foreach (var message in BatchMessageReader.Read(rest[..(int)RecordBatch.SizeBytes(rest.Span)]))
                    {
                        Assert.False(isDense && message.Offset > offset++, $"{topic}-{partition} has a gap.");
                        found.Add(message);
                    }

                    offset = RecordBatch.BaseOffset(rest.Span) + RecordBatch.OffsetCount(rest.Span);
                }
            }
        }

        return found;
    }

    public async Task<long> ListOffsetAsync(Clients leader, int partition, int time)
    {
        var response = EnterPartition(await leader.KafkaAsync($"2 1 i-1 #1 '{topic} #1 i{partition} l{time}"));
        _ = response.ReadInt64();
        return response.ReadInt64();
    }

    private async Task<ReadOnlyMemory<byte>> FetchAsync(Clients leader, int partition, long offset)
    {
        var response = await leader.KafkaAsync($"1 4 i-1 i0 i0 i60000 b0 #1 '{topic} #1 i{partition} l{offset} i60000");
        _ = response.ReadInt32();
        _ = (EnterPartition(response).ReadInt64(), response.ReadInt64(), response.ReadInt32());
        return response.ReadBytes();
    }

    public async Task<Clients> FindLeaderAsync(Clients member, int partition)
    {
        var response = await member.KafkaAsync($"3 4 #1 '{topic} b0");
        _ = response.ReadInt32();
        var brokers = response.ReadValues(() => (
            Id: response.ReadInt32(), Host: response.ReadString(),
            response.ReadInt32(), response.ReadNullableString()));
        _ = (response.ReadNullableString(), response.ReadInt32(), response.ReadInt32());
        Require(response);
        _ = (response.ReadString(), response.ReadBool());
        var leader = response.ReadValues(() => (
            response.ReadInt16(), response.ReadInt32(), Id: response.ReadInt32(),
            response.ReadValues(response.ReadInt32), response.ReadValues(response.ReadInt32)))[partition].Id;
        return cluster.Find(brokers.Find(broker => broker.Id == leader).Host)?.Running
            ?? throw new RefusedException($"{topic}-{partition} has no leader");
    }
}
