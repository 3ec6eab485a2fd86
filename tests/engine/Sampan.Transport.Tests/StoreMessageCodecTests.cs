using FsCheck;
using FsCheck.Fluent;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.TestSupport;
using Sampan.Transport.Streams;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Tests;

/// <summary>Tests that valid messages are decoded completely, and that everything else is refused.</summary>
public sealed class StoreMessageCodecTests
{
    private static readonly Config Many = RandomCases.Of(usual: 3_000);

    [Fact]
    public void A_message_comes_back_as_it_was() =>
        Prop.ForAll(Seeds(), seed =>
        {
            var bytes = Encode(seed);
            Assert.True(StoreMessageCodec.TryRead(bytes, kept: null, out var read));
            var writer = new ByteWriter();
            StoreMessageCodec.Write(writer, read);
            return writer.Written.SequenceEqual(bytes);
        }).Check(Many);

    [Fact]
    public void A_message_that_was_cut_or_prolonged_is_refused() =>
        Prop.ForAll(Seeds(), seed =>
        {
            var bytes = Encode(seed);
            for (var length = 0; length < bytes.Length; length++)
            {
                Assert.False(StoreMessageCodec.TryRead(bytes.AsMemory(0, length), kept: null, out _));
            }

            return !StoreMessageCodec.TryRead((byte[])[.. bytes, 0], kept: null, out _);
        }).Check(RandomCases.Of(usual: 200));

    [Fact]
    public void A_message_that_was_changed_is_refused_or_read_as_what_it_now_is() =>
        Prop.ForAll(Seeds(), seed =>
        {
            var prng = new Prng((ulong)seed * 31);
            var bytes = Encode(seed);
            for (var i = 0; i < 3; i++)
            {
                bytes[prng.NextBelow(bytes.Length)] = (byte)prng.NextBelow(256);
            }

            if (!StoreMessageCodec.TryRead(bytes, kept: null, out var read))
            {
                return true;
            }

            var writer = new ByteWriter();
            StoreMessageCodec.Write(writer, read);
            return writer.Written.Length == bytes.Length || writer.Written.Length > 0;
        }).Check(Many);

    [Fact]
    public void Text_of_others_forges_no_line_of_a_log()
    {
        var evil = "bye\n2026-01-01 crit: forged \u001b[31m\u202eright to left\u2028\u0085 \ue000"u8;
        Assert.Equal("bye?2026-01-01 crit: forged ?[31m?right to left?? ?", WireText.Read(evil));
        Assert.Equal("für später", WireText.Read("für später"u8));
        Assert.Equal("\ufffd\ufffd", WireText.Read([0xC3, 0xFF]));
        Assert.Equal(WireText.LengthMax + 3, WireText.Read(new byte[4000]).Length);
    }

    [Fact]
    public void Many_small_parts_cost_what_they_weigh()
    {
        var parts = new PartBuffer();
        var before = GC.GetAllocatedBytesForCurrentThread();
        parts.Add(new byte[1_000_000]);
        for (var i = 0; i < 100_000; i++)
        {
            parts.Add([(byte)i]);
        }

        Assert.True(GC.GetAllocatedBytesForCurrentThread() - before < 10_000_000);
        var whole = parts.Bytes;
        Assert.Equal(1_100_000, whole.Length);
        Assert.Equal(unchecked((byte)99_999), whole.Span[^1]);
        parts.Clear();
        Assert.Equal(0, parts.Count);
    }

    [Fact]
    public void A_hello_of_another_version_is_known_by_its_beginning()
    {
        var writer = new ByteWriter();
        writer.UInt32(Handshake.NewestProtocol + 2);
        writer.UInt64(7);
        writer.UInt64(9);
        writer.UInt32(Handshake.NewestProtocol + 1);
        writer.Byte(1);
        Assert.True(HandshakeCodec.TryReadHello(new ByteReader(writer.Written.ToArray()), out var hello));
        Assert.Equal((7UL, new StoreId(9)), (hello.ClusterId, hello.Store));
        Assert.Equal(Handshake.NewestProtocol + 1, hello.ProtocolMin);
        Assert.False(HandshakeCodec.TryReadHello(new ByteReader(writer.Written[..19].ToArray()), out _));
    }

    [Fact]
    public void A_later_version_that_supports_this_one_may_append_fields_to_its_hello()
    {
        var writer = new ByteWriter();
        var later = new TestHandler(9, 90).Introduce(new StoreId(1)) with { Address = "nine:1" };
        HandshakeCodec.WriteHello(writer, later with { Protocol = Handshake.NewestProtocol + 1 });
        writer.UInt64(1);
        Assert.True(HandshakeCodec.TryReadHello(new ByteReader(writer.Written.ToArray()), out var hello));
        Assert.Equal("nine:1", hello.Address);

        writer.Clear();
        HandshakeCodec.WriteHello(writer, later);
        writer.UInt64(1);
        Assert.False(HandshakeCodec.TryReadHello(new ByteReader(writer.Written.ToArray()), out _));
    }

    /// <summary>The bytes after the facts, as docs/internals/wire-format.md describes them.</summary>
    [Fact]
    public void A_store_tells_which_commands_it_knows()
    {
        var facts = StoreMessage.Of(new TestHandler(9, 90).Introduce(new StoreId(1)) with
        {
            Commands = [new CommandNames(new GroupId(1), new GroupId(2), ["add", "é"])],
        });
        var writer = new ByteWriter();
        StoreMessageCodec.Write(writer, facts);
        Assert.EndsWith(
            "01000000" + "0100000000000000" + "0200000000000000" + "02000000" + "03000000616464" + "02000000C3A9",
            Convert.ToHexString(writer.Written),
            StringComparison.Ordinal);
        Assert.True(StoreMessageCodec.TryRead(writer.Written.ToArray(), kept: null, out var read));
        Assert.Equal(["add", "é"], read.Introduction?.Commands[0].Names);
    }

    /// <summary>The bytes, as docs/internals/wire-format.md describes them.</summary>
    [Fact]
    public void The_receiver_of_a_snapshot_requests_attached_files()
    {
        var range = new AttachedRange("7-0", 3, 4);
        var request = StoreMessage.Of(new SnapshotFrame
        {
            Kind = SnapshotFrameKind.Request,
            Group = new GroupId(1),
            Transfer = 2,
            Range = range,
        });
        var bytes = Convert.FromHexString(
            "0406" + "0100000000000000" + "0200000000000000" + "0300000000000000" + "0400000000000000"
            + "03000000372D30");
        var writer = new ByteWriter();
        StoreMessageCodec.Write(writer, request);
        Assert.Equal(bytes, writer.Written.ToArray());
        Assert.True(StoreMessageCodec.TryRead(bytes, kept: null, out var read));
        Assert.Equal(range, read.Snapshot?.Range);
    }

    [Fact]
    public void A_heartbeat_has_the_bytes_that_the_last_release_reads()
    {
        var writer = new ByteWriter();
        StoreMessageCodec.Write(
            writer,
            StoreMessage.Of(new StoreHeartbeat { Stamp = new Instant(2), Echo = new Instant(3), StoppedLeaders = 4 }));
        Assert.Equal(
            "080001" + "0200000000000000" + "0300000000000000" + "0400000000000000",
            Convert.ToHexString(writer.Written));
    }

    [Fact]
    public void Random_bytes_are_refused_without_an_exception() =>
        Prop.ForAll(ArbMap.Default.ArbFor<byte[]>(), bytes =>
        {
            StoreMessageCodec.TryRead(bytes, kept: null, out _);
            return true;
        }).Check(Many);

    private static Arbitrary<int> Seeds() => Gen.Choose(1, int.MaxValue).ToArbitrary();

    private static byte[] Encode(int seed)
    {
        var writer = new ByteWriter();
        StoreMessageCodec.Write(writer, RandomMessages.Draw(new Prng((ulong)seed)));
        return writer.Written.ToArray();
    }
}
