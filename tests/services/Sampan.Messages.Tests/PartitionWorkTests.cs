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
        Assert.Null(work.DoneOffset);
        for (var offset = 0; offset < Count; offset++)
        {
            work.Add(new() { Offset = offset, Message = new() { Key = [(byte)(offset % Keys)] } });
        }

        Assert.Equal(Keys, begun.Count(isBegun => isBegun));
        foreach (var offset in Enumerable.Range(0, Count).Except([givenUp]).OrderBy(_ => random.Next()))
        {
            Assert.InRange(work.DoneOffset ?? -1, 0, Math.Min(offset, givenUp));
            ends[offset].SetResult();
        }

        ends[givenUp].SetCanceled();
        work.Drain();
        Assert.Equal(givenUp, work.DoneOffset);
        Assert.Equal(Enumerable.Range(0, Count).Select(one => one <= givenUp || (one - givenUp) % Keys != 0), begun);
    }
}
