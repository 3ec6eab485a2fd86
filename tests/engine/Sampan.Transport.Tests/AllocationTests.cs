using System.Net;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport.Streams;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Tests;

/// <summary>
/// Purpose: budgets for what messages between stores allocate. At a high load, this was a third of all allocations.
/// </summary>
public sealed class AllocationTests
{
    private const int Rounds = 1000;
    private const int Entries = 100;
    private const int PayloadBytes = 132;

    [Fact]
    [Trait("Level", "Slow")]
    public void A_sent_message_reuses_its_memory()
    {
        var queue = new OutboundQueue(new PeerTransportOptions
        {
            Store = new StoreId(1),
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            Peers = [],
        });
        var message = new byte[Entries * PayloadBytes];
        var buffer = new byte[FrameFormat.FrameBytesMax];
        var bytes = Measure(() =>
        {
            Assert.True(queue.TryAdd(Traffic.Append, new GroupId(1), message));
            Assert.True(queue.Take(buffer) > message.Length);
        });
        Assert.InRange(bytes, 0, 16);
    }

    /// <summary>An entry is an object that refers to its payload, which is in a shared chunk.</summary>
    [Fact]
    public void A_received_entry_allocates_only_what_the_log_keeps()
    {
        var writer = new ByteWriter();
        StoreMessageCodec.Write(writer, StoreMessage.Of(new Message
        {
            Kind = MessageKind.Append,
            Group = new GroupId(1),
            From = new ReplicaId(1),
            To = new ReplicaId(2),
            Term = 1,
            Entries =
            [
                .. Enumerable.Range(1, Entries).Select(
                    index => new Entry(EntryKind.Command, 1, (ulong)index, 0, new byte[PayloadBytes])),
            ],
        }));
        var received = writer.Written.ToArray();
        var kept = new ByteChunks();
        var bytes = Measure(() => Assert.True(StoreMessageCodec.TryRead(received, kept, out _)));
        Assert.InRange(bytes / Entries, PayloadBytes, PayloadBytes + 96);
    }

    private static long Measure(Action action)
    {
        action();
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var round = 0; round < Rounds; round++)
        {
            action();
        }

        return (GC.GetAllocatedBytesForCurrentThread() - before) / Rounds;
    }
}
