using Sampan.Lives.Tests.Members;
using Sampan.Queue.Kafka;
using Sampan.Queue.Machine;
using Sampan.Queue.Records;

namespace Sampan.Lives.Tests.Loads;

/// <summary>
/// Reads partition 0 as a consumer with leader epochs does: it keeps its position and the highest epoch for good, and
/// asks where its last message's epoch has ended when it is fenced.
/// </summary>
internal sealed class EpochReader(Messages messages, string topic)
{
    private int _messageEpoch = -1;

    public int LeaderEpoch { get; private set; } = -1;

    public long Position { get; private set; }

    /// <summary>The offsets that the last call has received.</summary>
    public List<long> Received { get; } = [];

    public async Task ReadAsync(Clients member)
    {
        Received.Clear();
        var leader = await messages.FindLeaderAsync(member, partition: 0);
        if (LeaderEpoch < 0)
        {
            await RefreshAsync(leader);
        }

        while (true)
        {
            var response = await leader.KafkaAsync(
                $"1 9 i-1 i0 i0 i60000 b0 i0 i-1 #1 '{topic} #1 i0 i{LeaderEpoch} l{Position} l-1 i60000 #0");
            _ = (response.ReadInt32(), response.ReadInt16(), response.ReadInt32());
            _ = (response.ReadInt32(), response.ReadString(), response.ReadInt32(), response.ReadInt32());
            var error = (KafkaError)response.ReadInt16();
            Assert.False(error is KafkaError.OffsetOutOfRange or KafkaError.UnknownLeaderEpoch, $"{error}");
            if (error == KafkaError.FencedLeaderEpoch)
            {
                await ValidateAsync(leader);
                await RefreshAsync(leader);
                continue;
            }

            RefusedException.Unless(error == KafkaError.None, $"{error}");
            _ = (response.ReadInt64(), response.ReadInt64(), response.ReadInt64(), response.ReadInt32());
            if (!TryAccept(response.ReadBytes()))
            {
                await RefreshAsync(leader);
                return;
            }
        }
    }

    private bool TryAccept(ReadOnlyMemory<byte> batches)
    {
        for (var rest = batches; !rest.IsEmpty; rest = rest[(int)RecordBatch.SizeBytes(rest.Span)..])
        {
            _messageEpoch = System.Buffers.Binary.BinaryPrimitives.ReadInt32BigEndian(rest.Span[12..]);
            Assert.InRange(_messageEpoch, 0, LeaderEpoch);
            var batch = rest[..(int)RecordBatch.SizeBytes(rest.Span)];
            Received.AddRange(BatchMessageReader.Read(batch).Select(one => one.Offset));
            Position = Received[^1] + 1;
        }

        return !batches.IsEmpty;
    }

    private async Task ValidateAsync(Clients leader)
    {
        var response = await leader.KafkaAsync($"23 1 #1 '{topic} #1 i0 i{_messageEpoch}");
        _ = (response.ReadInt32(), response.ReadString(), response.ReadInt32());
        Messages.Require(response);
        _ = (response.ReadInt32(), response.ReadInt32());
        Position = Math.Min(Position, response.ReadInt64());
    }

    private async Task RefreshAsync(Clients leader)
    {
        var response = await leader.KafkaAsync($"3 7 #1 '{topic} b0");
        _ = response.ReadInt32();
        response.ReadValues(
            () => (response.ReadInt32(), response.ReadString(), response.ReadInt32(), response.ReadNullableString()));
        _ = (response.ReadNullableString(), response.ReadInt32(), response.ReadInt32());
        Messages.Require(response);
        _ = (response.ReadString(), response.ReadBool(), response.ReadInt32());
        _ = (response.ReadInt16(), response.ReadInt32(), response.ReadInt32());
        var epoch = response.ReadInt32();
        Assert.True(epoch >= LeaderEpoch, $"The leader epoch has fallen from {LeaderEpoch} to {epoch}.");
        LeaderEpoch = epoch;
    }
}
