using System.Net;
using System.Net.Sockets;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Tests;

/// <summary>
/// A process without a valid identity that connects to a peer port and can send anything. Every wait is for the other
/// side; its limit only ends a failing test.
/// </summary>
internal sealed class UnknownPeer : IDisposable
{
    private const int TimeLimit = 30_000;
    private static readonly byte[] _magic = [0x53, 0x4D, 0x50, 0x50, 0x45, 0x45, 0x52, 0x01];
    private readonly Socket _socket;

    /// <summary>Connects to a port.</summary>
    public UnknownPeer(IPEndPoint to)
        : this(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)) => _socket.Connect(to);

    /// <summary>Uses a connection that a store has opened.</summary>
    public UnknownPeer(Socket socket)
    {
        _socket = socket;
        (socket.ReceiveTimeout, socket.SendTimeout) = (TimeLimit, TimeLimit);
    }

    /// <summary>Returns a hello as a frame.</summary>
    public static byte[] Hello(Handshake facts)
    {
        var writer = new ByteWriter();
        foreach (var one in _magic)
        {
            writer.Byte(one);
        }

        HandshakeCodec.WriteHello(writer, facts);
        return Frame(FrameKind.Hello, PriorityClasses.Control, writer.Written);
    }

    /// <summary>Returns a complete frame.</summary>
    public static byte[] Frame(FrameKind kind, byte lane, ReadOnlySpan<byte> payload)
    {
        var frame = new byte[FrameFormat.HeaderBytes + payload.Length];
        payload.CopyTo(frame.AsSpan(FrameFormat.HeaderBytes));
        FrameFormat.Seal(frame, kind, lane);
        return frame;
    }

    /// <summary>Returns a message as frames.</summary>
    public static byte[] Frames(StoreMessage message)
    {
        var writer = new ByteWriter();
        StoreMessageCodec.Write(writer, message);
        var frames = new byte[FrameFormat.LengthOfAll(writer.Written.Length)];
        FrameFormat.Cut(writer.Written, PriorityClasses.Of(PriorityClasses.TrafficOf(message)), frames);
        return frames;
    }

    /// <summary>Sends bytes; false if the other side has closed the connection.</summary>
    public bool Send(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return _socket.Send(bytes, SocketFlags.None) == bytes.Length;
        }
        catch (SocketException exception) when (exception.SocketErrorCode != SocketError.TimedOut)
        {
            return false;
        }
    }

    /// <summary>
    /// Closes the sending direction, and reads everything until the other side closes the connection.
    /// </summary>
    public byte[] ReadToEnd()
    {
        using var all = new MemoryStream();
        var chunk = new byte[4096];
        try
        {
            while (_socket.Receive(chunk) is > 0 and var count)
            {
                all.Write(chunk, 0, count);
            }
        }
        catch (SocketException exception) when (exception.SocketErrorCode != SocketError.TimedOut
            && exception.SocketErrorCode != SocketError.WouldBlock)
        {
            // The connection was reset, because the other side had not read everything.
        }

        return all.ToArray();
    }

    /// <summary>Closes the sending direction.</summary>
    public void Finish()
    {
        try
        {
            _socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The other side has already closed the connection.
        }
    }

    /// <summary>Reads the next frame.</summary>
    public (FrameKind Kind, byte[] Payload) ReadFrame()
    {
        var header = Read(FrameFormat.HeaderBytes);
        return ((FrameKind)header[8], Read(FrameFormat.LengthOf(header) - FrameFormat.HeaderBytes));
    }

    /// <summary>Performs a handshake; false if it is refused.</summary>
    public bool Shake(Handshake facts)
    {
        Send(Hello(facts));
        if (ReadFrame().Kind != FrameKind.Hello || ReadFrame().Kind != FrameKind.Accept)
        {
            return false;
        }

        return Send(Frame(FrameKind.Accept, PriorityClasses.Control, []));
    }

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose();

    private byte[] Read(int count)
    {
        var bytes = new byte[count];
        for (var got = 0; got < count;)
        {
            var more = _socket.Receive(bytes.AsSpan(got), SocketFlags.None);
            got += more > 0 ? more : throw new InvalidDataException("the connection was ended");
        }

        return bytes;
    }
}
