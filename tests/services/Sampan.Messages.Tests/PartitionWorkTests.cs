using Confluent.Kafka;
using Sampan.Base;
using Sampan.Messaging;

namespace Sampan.Messages.Tests;

/// <summary>The offset that a consumer commits never passes a message that is not done.</summary>
public sealed class PartitionWorkTests
{
    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    [InlineData(3UL)]
    public void A_message_that_is_given_up_holds_back_the_offset_and_its_key(ulong seed)
    {
        const int Count = 60, Keys = 4;
        var random = new Prng(seed);
        var givenUp = 10 + random.NextBelow(30);
        var ends = Enumerable.Range(0, Count).Select(_ => new TaskCompletionSource()).ToArray();
        var begun = new bool[Count];
        using var work = new PartitionWork((received, _, _) =>
        {
            begun[received.Offset.Value] = true;
            return ends[received.Offset.Value].Task;
        });
        Assert.Null(work.GetState().Done);
        for (var offset = 0; offset < Count; offset++)
        {
            work.Add(new() { Offset = offset, Message = new() { Key = [(byte)(offset % Keys)] } });
        }

        Assert.Equal(Keys, begun.Count(isBegun => isBegun));
        foreach (var offset in Enumerable.Range(0, Count).Except([givenUp]).OrderBy(_ => random.Next()))
        {
            Assert.InRange(work.GetState().Done?.Offset ?? -1, 0, Math.Min(offset, givenUp));
            ends[offset].SetResult();
        }

        ends[givenUp].SetCanceled();
        work.Drain();
        Assert.Equal(givenUp, work.GetState().Done?.Offset);
        Assert.Equal(Enumerable.Range(0, Count).Select(one => one <= givenUp || (one - givenUp) % Keys != 0), begun);
    }

    [Fact]
    public void An_exception_that_is_no_cancellation_fails_the_consumer()
    {
        using var work = new PartitionWork((_, _, _) => Task.FromException(new InvalidDataException()));

        work.Add(new() { Offset = 5, Message = new() });

        Assert.Throws<InvalidDataException>(work.ThrowIfFailed);
        Assert.Equal(5, work.GetState().Done?.Offset);
    }

    [Theory]
    [InlineData(1, 20_000_000, false)]
    [InlineData(12_000, 10, false)]
    [InlineData(17_000, 10, true)]
    [InlineData(17, 1_000_000, true)]
    public void Held_keys_keep_only_their_failed_messages_and_fill_the_partition_only_beyond_their_own_limit(
        int keys, int valueBytes, bool isFull)
    {
        var value = new byte[valueBytes];
        using var work = new PartitionWork(HoldAsync);

        for (var offset = 0; offset < 100_000; offset++)
        {
            var key = BitConverter.GetBytes(offset % keys);
            work.Add(new() { Offset = offset, Message = new() { Key = key, Value = value } });
        }

        work.MakeRoom();
        Assert.InRange(work.GetState().Bytes, 1, keys * (valueBytes + 2000L));
        Assert.Equal((isFull, 0), (work.IsFull, work.GetState().Done?.Offset));
    }

    [Fact]
    public void After_a_restore_a_held_key_covers_its_new_messages_at_lower_offsets()
    {
        using var work = new PartitionWork(HoldAsync);
        work.Add(new() { Offset = 500, LeaderEpoch = 7, Message = new() { Key = [1] } });

        work.Add(new() { Offset = 100, LeaderEpoch = 9, Message = new() { Key = [1] } });

        var (record, done) = work.CreateRecord(committed: 500);
        Assert.Equal(new Position(100, Epoch: 9), done);
        Assert.Equal((100, 101), (record.Keys[0].FirstOffset, record.Keys[0].EndOffset));
    }

    [Fact]
    public void A_new_life_of_the_partition_follows_the_earlier_one_despite_its_lower_offsets()
    {
        using var work = new PartitionWork((_, _, _) => Task.CompletedTask);
        var handedOver = new Position(500, Epoch: 7);

        work.Add(new() { Offset = 480, LeaderEpoch = 7, Message = new() });
        Assert.True(work.GetState().Done?.IsBefore(handedOver));
        work.Add(new() { Offset = 100, LeaderEpoch = 9, Message = new() });

        Assert.False(work.GetState().Done?.IsBefore(handedOver));
        var committed = work.GetState().Done?.In(new TopicPartition("t", 0));
        Assert.Equal((101, 9), (committed?.Offset.Value, committed?.LeaderEpoch));
    }

    private static Task HoldAsync(ConsumeResult<byte[]?, byte[]?> received, Action hold, CancellationToken leaving)
    {
        hold();
        return new TaskCompletionSource().Task;
    }
}
