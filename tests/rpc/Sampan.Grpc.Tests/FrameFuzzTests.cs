using System.Buffers;
using System.Net.Sockets;
using System.Text;
using FsCheck;
using FsCheck.Fluent;
using Google.Protobuf;
using Sampan.Base;
using Sampan.Grpc.Hosting;
using Sampan.Grpc.Tests.Fixture;
using Sampan.Grpc.Tests.Protos;
using Sampan.Grpc.Wire;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;

namespace Sampan.Grpc.Tests;

/// <summary>
/// Tests random bytes instead of messages, prefixes, timeouts and texts. The result must be a message or a status, must
/// not depend on how the bytes were split, and must need memory in proportion to the input. SAMPAN_FUZZ sets the number
/// of cases.
/// </summary>
public sealed class FrameFuzzTests
{
    private const int BytesMax = 2000;

    [Fact]
    public void Messages_of_any_structure_are_taken_or_refused() => ForAll(prng =>
        AssertTaken(prng, Damaged(prng, Body(prng)), new ReceiveRules(BytesMax, IsGzip: prng.Chance(1, 2))));

    [Fact]
    public void Every_truncation_and_every_flipped_bit_is_taken_or_refused()
    {
        var prng = new Prng(3);
        var phrase = new Phrase { Text = "flip", Times = 300, Payload = ByteString.CopyFrom(new byte[200]) };
        var gzip = new ArrayBufferWriter<byte>();
        MessageFraming.WriteCompressed(gzip, phrase.ToByteArray());
        MessageFraming.Write(gzip, phrase.ToByteArray());
        var body = gzip.WrittenSpan.ToArray();
        foreach (var changed in Changes(body))
        {
            AssertTaken(prng, changed, new ReceiveRules(BytesMax, IsGzip: true));
        }
    }

    [Fact]
    public void Texts_of_calls_are_read_or_refused() => ForAll(prng =>
    {
        var bytes = new byte[prng.NextBelow(30)];
        prng.Fill(bytes);
        var noise = Encoding.Latin1.GetString(bytes);
        var text = prng.Chance(1, 2) ? noise : $"{prng.NextBelow(int.MaxValue)}{"HMSmunx"[prng.NextBelow(7)]}";
        if (GrpcTimeout.TryParse(text, out var timeout))
        {
            Assert.InRange(timeout, TimeSpan.Zero, TimeSpan.FromDays(36_500));
        }

        Assert.Equal(noise, Uri.UnescapeDataString(StatusMessage.Encode(noise)));
        MessageEncoding.Accepts(noise);
        var authority = AuthorityEncoding.Instance.GetString(bytes);
        Assert.Equal(authority, AuthorityEncoding.Instance.GetString(Encoding.Latin1.GetBytes(authority)));
    });

    /// <summary>
    /// Truncates a complete conversation at each byte and flips each of its bits. Then the client closes the
    /// connection.
    /// </summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_damaged_conversation_ends_and_harms_nobody()
    {
        await using var server = await ParrotServer.StartEchoAsync();
        await using var other = await Http2Connection.OpenAsync(server.Address);
        byte[] conversation =
        [
            .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Http2Connection.Frame(Http2Connection.Settings, 0, 0, []),
            .. Http2Connection.Frame(
                Http2Connection.Head,
                Http2Connection.EndHeaders,
                stream: 1,
                Hpack.Encode(Http2Connection.CallHeaders("Say"))),
            .. Http2Connection.Frame(
                Http2Connection.Data, Http2Connection.EndStream, stream: 1, Http2Connection.Prefixed([0x0a, 1, 65])),
        ];
        foreach (var changed in Changes(conversation))
        {
            await ConverseAsync(server.Address, changed);
        }

        await other.SendHeadersAsync(1, Http2Connection.CallHeaders("Say"));
        await other.SendMessageAsync(1, []);
        Assert.Equal("0", (await other.ReadAnswerAsync(1)).Headers["grpc-status"]);
        Assert.Empty(server.Logs);
    }

    private static void ForAll(Action<Prng> check) => Prop.ForAll(
        Gen.Choose(1, int.MaxValue).ToArbitrary(),
        seed => check(new Prng((ulong)seed))).Check(RandomCases.Of(usual: 3_000));

    private static byte[] Body(Prng prng)
    {
        var body = new ArrayBufferWriter<byte>();
        for (var i = prng.NextBelow(4); i >= 0; i--)
        {
            var phrase = new Phrase
            {
                Text = new string('a', prng.NextBelow(40)),
                Times = (int)prng.Next(),
                Payload = ByteString.CopyFrom(new byte[prng.Chance(1, 4) ? prng.NextBelow(2 * BytesMax) : 0]),
            };
            if (prng.Chance(1, 3))
            {
                MessageFraming.WriteCompressed(body, phrase.ToByteArray());
            }
            else
            {
                MessageFraming.Write(body, phrase, phrase.CalculateSize());
            }
        }

        return body.WrittenSpan.ToArray();
    }

    // Mostly changes the first prefix: its flag, or one of the bytes of its length.
    private static byte[] Damaged(Prng prng, byte[] body)
    {
        var at = prng.Chance(2, 3) ? prng.NextBelow(5) : prng.NextBelow(body.Length);
        switch (prng.NextBelow(4))
        {
            case 0:
                return body[..prng.NextBelow(body.Length)];
            case 1:
                return [.. body[..at], (byte)prng.Next(), .. body[at..]];
            case 2:
                body[at] = (byte)prng.Next();
                return body;
            default:
                return body;
        }
    }

    private static void AssertTaken(Prng prng, byte[] body, ReceiveRules rules)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var (messages, end) = TakeAll(new ReadOnlySequence<byte>(body), rules);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        // For compressed messages, the decompressed size counts, up to the limit.
        var worth = body.Length + messages.Sum(message => message.Length) + (rules.IsGzip ? rules.BytesMax : 0);
        Assert.InRange(allocated, 0, (4 * worth) + ((messages.Count + 1) * 64 * 1024));

        var (same, sameEnd) = TakeAll(Pieces(prng, body), rules);
        Assert.Equal(end, sameEnd);
        Assert.Equal(messages, same);
        foreach (var message in messages)
        {
            var again = new ArrayBufferWriter<byte>();
            MessageFraming.Write(again, message);
            Assert.Equal([message], TakeAll(new(again.WrittenMemory), rules).Messages);
            AssertStable(message);
        }
    }

    // A decoded message must not change when it is encoded and decoded again.
    private static void AssertStable(byte[] message)
    {
        try
        {
            var first = MessageFraming.Decode<Phrase>(Phrase.Parser, new ReadOnlySequence<byte>(message));
            var written = first.ToByteArray();
            Assert.Equal(written, Phrase.Parser.ParseFrom(written).ToByteArray());
        }
        catch (GrpcException refused)
        {
            Assert.Equal(GrpcStatusCode.Internal, refused.Code);
        }
    }

    private static (List<byte[]> Messages, string End) TakeAll(ReadOnlySequence<byte> body, ReceiveRules rules)
    {
        var messages = new List<byte[]>();
        try
        {
            while (true)
            {
                var isWhole = MessageFraming.IsWhole(body, rules, out var restBytes);
                var isTaken = MessageFraming.TryTake(ref body, rules, out var message);
                Assert.Equal(isWhole, isTaken);
                if (!isTaken)
                {
                    return (messages, $"{body.Length} bytes are left");
                }

                Assert.Equal(restBytes, body.Length);
                messages.Add(message.ToArray());
            }
        }
        catch (GrpcException refused)
        {
            Assert.True(refused.Code is GrpcStatusCode.Internal or GrpcStatusCode.ResourceExhausted);
            return (messages, refused.Message);
        }
    }

    private static ReadOnlySequence<byte> Pieces(Prng prng, byte[] body)
    {
        var first = new Piece(default, before: null);
        var last = first;
        for (var at = 0; at < body.Length;)
        {
            var length = Math.Min(1 + prng.NextBelow(9), body.Length - at);
            last = new Piece(body.AsMemory(at, length), last);
            at += length;
        }

        return new ReadOnlySequence<byte>(first, 0, last, last.Memory.Length);
    }

    private static IEnumerable<byte[]> Changes(byte[] bytes)
    {
        for (var bit = 0; bit < bytes.Length * 8; bit++)
        {
            var changed = bytes.ToArray();
            changed[bit / 8] ^= (byte)(1 << (bit % 8));
            yield return changed;
        }

        for (var length = 0; length < bytes.Length; length++)
        {
            yield return bytes[..length];
        }
    }

    private static async Task ConverseAsync(Uri address, byte[] bytes)
    {
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(address.Host, address.Port);
        var stream = client.GetStream();
        var buffer = new byte[4096];
        try
        {
            await stream.WriteAsync(bytes);
            client.Client.Shutdown(SocketShutdown.Send);
            while (await stream.ReadAsync(buffer) > 0)
            {
                // Ignore the data that the server sends before it closes the connection.
            }
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            // The connection was reset, so it is closed too.
        }
    }

    private sealed class Piece : ReadOnlySequenceSegment<byte>
    {
        public Piece(ReadOnlyMemory<byte> memory, Piece? before)
        {
            Memory = memory;
            if (before is not null)
            {
                RunningIndex = before.RunningIndex + before.Memory.Length;
                before.Next = this;
            }
        }
    }
}
