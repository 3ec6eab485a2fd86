using System.Net;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport.Streams;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Tests;

/// <summary>
/// Tests that queued messages always leave capacity for forwarded proposals and their answers, which may be lost only
/// together with the stream (I-53), and that heartbeats never wait for data.
/// </summary>
public sealed class OutboundQueueTests
{
    private readonly OutboundQueue _queue = new(new PeerTransportOptions
    {
        Store = new StoreId(1),
        Listen = new IPEndPoint(IPAddress.Loopback, 0),
        Peers = [],
    });

    private byte[] _taken = [];

    [Fact]
    public void Control_messages_that_nobody_takes_leave_room_for_the_answers_to_all_that_may_be_open()
    {
        while (TryAdd(Traffic.Control, 1000))
        {
        }

        for (var i = 0; i < 64 * 1024; i++)
        {
            Assert.True(TryAdd(Traffic.Answer, 100));
        }
    }

    [Fact]
    public void All_that_doors_may_hold_can_be_passed_on_beside_appends()
    {
        while (TryAdd(Traffic.Append, 1_000_000))
        {
        }

        for (var i = 0; i < 64; i++)
        {
            Assert.True(TryAdd(Traffic.Forward, 1024 * 1024));
        }
    }

    [Fact]
    public void A_heartbeat_leaves_before_the_proposals_that_wait()
    {
        for (var i = 0; i < 10; i++)
        {
            Assert.True(TryAdd(Traffic.Forward, 1000));
        }

        Assert.True(TryAdd(Traffic.Control, 10));
        var buffer = new byte[2000];
        _queue.Take(buffer);
        Assert.Equal(10, FrameFormat.LengthOf(buffer) - FrameFormat.HeaderBytes);
    }

    [Fact]
    public void A_small_append_overtakes_the_large_ones_of_other_groups_but_not_those_of_its_own()
    {
        (ulong Group, int Bytes)[] added = [(1, 10), (1, 100_000), (1, 20), (2, 30), (3, 90_000), (2, 40)];
        Assert.All(added, one => Assert.True(TryAdd(Traffic.Append, one.Bytes, one.Group)));
        Assert.Equal([10, 30, 40, 100_000, 20, 90_000], TakeAll());

        TryAdd(Traffic.Append, 90_000, group: 3);
        TryAdd(Traffic.Append, 10, group: 1);
        Assert.Equal([10, 90_000], TakeAll());
    }

    [Fact]
    public void A_large_append_that_has_begun_is_finished_first_and_all_appends_precede_snapshots()
    {
        TryAdd(Traffic.Snapshot, 10);
        TryAdd(Traffic.Append, FrameFormat.PayloadBytesMax + 20);
        Assert.Equal([FrameFormat.PayloadBytesMax], TakeAll());

        TryAdd(Traffic.Append, 30, group: 2);
        Assert.Equal([20, 30, 10], TakeAll());
    }

    [Theory]
    [InlineData(OutboundQueue.LargeBytes)]
    [InlineData(FrameFormat.PayloadBytesMax - RaftMessageCodec.EntryHeaderBytes - 10)]
    [InlineData(4 * (FrameFormat.PayloadBytesMax - RaftMessageCodec.EntryHeaderBytes))]
    public void Appends_that_share_their_entries_arrive_as_if_each_was_encoded_alone(int bytes)
    {
        var (shared, payload) = (new SharedAppends(), new byte[bytes]);
        new Prng(1).Fill(payload);
        var entries = Array.ConvertAll([1UL, 2UL, 3UL, 4UL], i => new Entry(EntryKind.Command, 1, i, 0, payload));
        var (expected, used) = (new List<byte[]>(), new List<EntryFrames?>());
        foreach (var (to, count) in ((ulong, int)[])[(2, 4), (3, 4), (4, 3)])
        {
            var append = StoreMessage.Of(new Message
            {
                Kind = MessageKind.Append,
                Group = new GroupId(1),
                From = new ReplicaId(1),
                To = new ReplicaId(to),
                Term = 1,
                Entries = entries[..count],
            });
            var (head, whole) = (new ByteWriter(), new ByteWriter());
            StoreMessageCodec.WriteHead(head, append);
            StoreMessageCodec.Write(whole, append);
            expected.Add(whole.Written.ToArray());
            used.Add(shared.Encode(entries[..count]));
            Assert.True(_queue.TryAdd(Traffic.Append, append.Group, head.Written, used[^1]));
            used[^1]?.Release();
        }

        // The queue now holds the frames alone, and other entries must not get their memory.
        shared.Clear();
        shared.Encode([.. entries.Reverse()]);

        Assert.Same(used[0], used[1]);
        Assert.Equal(expected, expected.ConvertAll(_ => TakeMessage()));
    }

    private byte[] TakeMessage()
    {
        var message = new List<byte>();
        for (var isLast = false; !isLast; _taken = _taken[FrameFormat.LengthOf(_taken)..])
        {
            if (_taken.Length == 0)
            {
                var buffer = new byte[FrameFormat.FrameBytesMax];
                _taken = buffer[.._queue.Take(buffer)];
            }

            message.AddRange(_taken[FrameFormat.HeaderBytes..FrameFormat.LengthOf(_taken)]);
            isLast = FrameFormat.KindOf(_taken) == FrameKind.Last;
        }

        return [.. message];
    }

    private List<int> TakeAll()
    {
        var (buffer, sizes) = (new byte[FrameFormat.FrameBytesMax], new List<int>());
        var frames = buffer.AsSpan(0, _queue.Take(buffer));
        for (; !frames.IsEmpty; frames = frames[FrameFormat.LengthOf(frames)..])
        {
            sizes.Add(FrameFormat.LengthOf(frames) - FrameFormat.HeaderBytes);
        }

        return sizes;
    }

    private bool TryAdd(Traffic traffic, int bytes, ulong group = 1) =>
        _queue.TryAdd(traffic, new GroupId(group), new byte[bytes]);
}
