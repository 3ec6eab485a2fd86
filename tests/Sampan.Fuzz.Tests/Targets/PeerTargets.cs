using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport.Streams;
using Sampan.Transport.Tests;
using Sampan.Transport.Wire;

namespace Sampan.Fuzz.Tests.Targets;

/// <summary>The decoders of data from other stores.</summary>
internal static class PeerTargets
{
    /// <summary>Frames that are read from a socket, as in a store.</summary>
    public static FuzzTarget Frame { get; } = new()
    {
        Name = "frame",
        Decode = new FrameStream().Decode,
        Seeds = () => Messages().Select(FramesOf),
        Seal = SealFrames,
        // A reader has a buffer of 64 KiB, and accepts headers of frames up to 256 KiB.
        FixedBytes = 512 * 1024,
        // The payload is a message, which has its own target.
        HeadBytes = FrameFormat.HeaderBytes,
    };

    /// <summary>Messages between stores, including Raft messages.</summary>
    public static FuzzTarget Message { get; } = new()
    {
        Name = "message",
        Decode = bytes => StoreMessageCodec.TryRead(bytes, kept: null, out var message) ? () => Write(message) : null,
        Seeds = Messages,
    };

    /// <summary>The hello of an unknown peer.</summary>
    public static FuzzTarget Hello { get; } = new()
    {
        Name = "hello",
        // Only the first part of another version's hello can be decoded, and it cannot be encoded.
        Decode = bytes => HandshakeCodec.TryReadHello(new ByteReader(bytes), out var hello)
            && hello.Protocol == Handshake.NewestProtocol
                ? () => WriteHello(hello)
                : null,
        Seeds = () => Drawn().Where(message => message.Introduction is not null).Select(
            message => WriteHello(message.Introduction! with { Protocol = Handshake.NewestProtocol })),
    };

    private static byte[] FramesOf(byte[] message)
    {
        var frames = new byte[FrameFormat.LengthOfAll(message.Length)];
        FrameFormat.Cut(message, priority: 1, frames);
        return frames;
    }

    private static IEnumerable<StoreMessage> Drawn()
    {
        var prng = new Prng(1);
        return Enumerable.Range(0, 60).Select(_ => RandomMessages.Draw(prng));
    }

    private static IEnumerable<byte[]> Messages() => Drawn().Select(Write).Concat(RealMessages.All);

    /// <summary>Encodes a message.</summary>
    public static byte[] Write(StoreMessage message)
    {
        var writer = new ByteWriter();
        StoreMessageCodec.Write(writer, message);
        return writer.Written.ToArray();
    }

    private static byte[] WriteHello(Handshake hello)
    {
        var writer = new ByteWriter();
        HandshakeCodec.WriteHello(writer, hello);
        return writer.Written.ToArray();
    }

    private static void SealFrames(byte[] bytes)
    {
        for (var rest = bytes.AsSpan(); rest.Length >= FrameFormat.HeaderBytes;)
        {
            var length = FrameFormat.LengthOf(rest);
            if (length < FrameFormat.HeaderBytes || length > rest.Length)
            {
                return;
            }

            BinaryPrimitives.WriteUInt32LittleEndian(rest, Crc32C.Of(rest[4..length]));
            rest = rest[length..];
        }
    }

    // Uses one connection for all inputs. The clock does not advance, so a reader never waits for missing data.
    private sealed class FrameStream : TimeProvider
    {
        private readonly Lazy<(Socket Near, Socket Far)> _sockets = new(Connect);
        private readonly byte[] _rest = new byte[64 * 1024];

        public override long GetTimestamp() => 0;

        public Func<byte[]>? Decode(byte[] bytes)
        {
            var (near, far) = _sockets.Value;
            // The rest of a larger input would stay in the socket and be read with the next input.
            far.Send(bytes.AsSpan(0, Math.Min(bytes.Length, _rest.Length)));
            var reader = new FrameReader(near, this);
            var frames = new List<byte[]>();
            try
            {
                while (reader.TryRead(FrameFormat.PayloadBytesMax, TimeSpan.FromTicks(1)))
                {
                    byte[] frame = [.. new byte[FrameFormat.HeaderBytes], .. reader.Payload.Span];
                    FrameFormat.Seal(frame, reader.Kind, reader.Priority);
                    frames.Add(frame);
                }

                return () => [.. frames.SelectMany(frame => frame)];
            }
            catch (InvalidDataException)
            {
                return null;
            }
            finally
            {
                while (near.Poll(0, SelectMode.SelectRead))
                {
                    near.Receive(_rest);
                }
            }
        }

        private static (Socket Near, Socket Far) Connect()
        {
            using var listener = new Socket(SocketType.Stream, ProtocolType.Tcp);
            listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            listener.Listen();
            var far = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            far.Connect(listener.LocalEndPoint!);
            var near = listener.Accept();
            near.Blocking = false;
            return (near, far);
        }
    }
}
