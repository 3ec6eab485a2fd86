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
        using var work = new PartitionWork((received, _) =>
        {
            begun[received.Offset.Value] = true;
            return ends[received.Offset.Value].Task;
        });
        Assert.Null(work.Done);
        for (var offset = 0; offset < Count; offset++)
        {
            work.Add(new() { Offset = offset, Message = new() { Key = [(byte)(offset % Keys)] } });
        }

        Assert.Equal(Keys, begun.Count(isBegun => isBegun));
        foreach (var offset in Enumerable.Range(0, Count).Except([givenUp]).OrderBy(_ => random.Next()))
        {
            Assert.InRange(work.Done?.Offset ?? -1, 0, Math.Min(offset, givenUp));
            ends[offset].SetResult();
        }

        ends[givenUp].SetCanceled();
        work.Drain();
        Assert.Equal(givenUp, work.Done?.Offset);
        Assert.Equal(Enumerable.Range(0, Count).Select(one => one <= givenUp || (one - givenUp) % Keys != 0), begun);
    }

    [Fact]
    public void A_new_life_of_the_partition_follows_the_earlier_one_despite_its_lower_offsets()
    {
        using var work = new PartitionWork((_, _) => Task.CompletedTask);
        var handedOver = new Position(500, Epoch: 7);

        work.Add(new() { Offset = 480, LeaderEpoch = 7, Message = new() });
        Assert.True(work.Done?.IsBefore(handedOver));
        work.Add(new() { Offset = 100, LeaderEpoch = 9, Message = new() });

        Assert.False(work.Done?.IsBefore(handedOver));
        var committed = work.Done?.In(new TopicPartition("t", 0));
        Assert.Equal((101, 9), (committed?.Offset.Value, committed?.LeaderEpoch));
    }
}
