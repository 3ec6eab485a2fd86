using System.Net;
using Sampan.Model;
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
