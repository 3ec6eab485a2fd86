using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport.Tls;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Streams;

/// <summary>
/// A connection between two stores: first the handshake, then messages in both directions. One thread reads. Another
/// one writes what the socket does not accept immediately.
/// </summary>
internal sealed class PeerStream : IDisposable
{
    /// <summary>The start of the reason for a handshake that the other side neither accepted nor refused.</summary>
    public const string Closed = "the other side closed the connection";

    private const int HelloBytesMax = 4096;
    private const ulong Magic = 0x01_52_45_45_50_50_4D_53; // "SMPPEER", version 1

    private readonly Socket _socket;
    private readonly TlsConnection? _tls;
    private readonly PeerTransportOptions _options;
    private readonly FrameReader _reader;
    private readonly StreamWriter _writer;
    private readonly PartBuffer[] _parts = [new(), new(), new()];
    private readonly ByteChunks _kept = new();

    /// <summary>Creates a stream on a connected socket, or on TLS, which it then opens.</summary>
    public PeerStream(Socket socket, PeerTransportOptions options, TimeProvider time, TlsConnection? tls = null)
    {
        _socket = socket;
        _tls = tls;
        _options = options;
        (Address, Origin) = PeerOrigin.Of(socket.RemoteEndPoint);
        socket.NoDelay = true;
        socket.Blocking = false;
        KeepAlive(socket);
        _reader = new FrameReader(socket, time, tls);
        _writer = new StreamWriter(socket, options, tls);
    }

    /// <summary>Returns the addresses that the settings and the groups have for a store.</summary>
    public Func<StoreId, IReadOnlyList<StoreAddress>> GetAddresses { get; init; } = static _ => [];

    /// <summary>The address of the other side.</summary>
    public string Address { get; }

    /// <summary>The origin of the connection, which does not depend on its port.</summary>
    public string Origin { get; }

    /// <summary>Why this side closed the stream; null if it did not. Guarded by the peer's lock.</summary>
    public string? EndReason { get; set; }

    /// <summary>Identifies the stream to the handler. Set when the stream is open.</summary>
    public StoreConnection Connection { get; set; }

    /// <summary>The store that opened the connection, if this side has accepted its handshake.</summary>
    public StoreId? AcceptedStore { get; set; }

    /// <summary>Whether the store with the smaller ID opened the connection.</summary>
    public bool IsPreferred { get; set; }

    /// <summary>
    /// The smoothed round-trip time that the kernel measures; null if the socket is closed or the system is not Linux.
    /// </summary>
    public TimeSpan? RoundTrip => TcpRoundTrip.Read(_socket);

    /// <summary>
    /// The number of the newest stream to the store when this side agreed to this one. Set before the other side
    /// learns it.
    /// </summary>
    public ulong NumberBefore { get; set; }

    /// <summary>
    /// Performs the handshake of the side that opened the connection. Returns null if both sides accept, otherwise the
    /// reason; it is empty if another connection makes this one unnecessary. Throws <see cref="InvalidDataException"/>
    /// if the other side is not a store. <paramref name="isNeeded"/> is called at the end: whether this side has no
    /// other connection in the meantime.
    /// </summary>
    public string? Call(ITransportHandler handler, StoreId wanted, Func<bool> isNeeded, out Handshake? other)
    {
        other = null;
        if (_tls?.Open(_options.HandshakeTimeout) is { } problem)
        {
            return problem;
        }

        SendHello(handler.Introduce(wanted));
        // The other side decides first.
        if (!_reader.TryRead(HelloBytesMax, _options.HandshakeTimeout * 2))
        {
            return Explain($"{Closed} or did not decide in time");
        }

        if (_reader.Kind == FrameKind.Refuse)
        {
            return ReadReason();
        }

        other = ReadHello();
        if (other.Store != wanted)
        {
            return Refuse($"expected store {wanted} at this address, but store {other.Store} answered");
        }

        if (Decide(handler, other, out _) is { } refusal)
        {
            return Refuse(refusal);
        }

        return isNeeded() ? Agree() : Refuse(string.Empty);
    }

    /// <summary>
    /// Asks the other side for the members of its groups. Returns null if it answered, otherwise the reason. Throws
    /// <see cref="InvalidDataException"/> if it is not a store.
    /// </summary>
    public string? Ask(out Handshake? members)
    {
        members = null;
        if (_tls?.Open(_options.HandshakeTimeout) is { } problem)
        {
            return problem;
        }

        SendHello(Handshake.MembersQuestion);
        if (!_reader.TryRead(FrameFormat.PayloadBytesMax, _options.HandshakeTimeout))
        {
            return Explain($"{Closed} or did not answer in time");
        }

        if (_reader.Kind == FrameKind.Refuse)
        {
            return ReadReason();
        }

        var answer = ReadHello();
        if (answer.Protocol < Handshake.OldestProtocol)
        {
            return $"it uses version {answer.Protocol} of the peer protocol: {Handshake.UpgradeRemedy}";
        }

        members = answer;
        return null;
    }

    /// <summary>
    /// Performs the handshake of the side that accepted the connection, with the same results. It sends its own
    /// identity only to accepted stores; others receive only a reason. <paramref name="heard"/> is called when a hello
    /// was received, and can return a reason to refuse it. <paramref name="accepted"/> is called before the other side
    /// learns that it is accepted.
    /// </summary>
    public string? Answer(
        ITransportHandler handler, Func<StoreId, string?> heard, Action<StoreId> accepted, out Handshake? other)
    {
        other = null;
        if (ReadFirst() is { } problem)
        {
            return problem;
        }

        other = ReadHello();
        var fit = _tls?.CompareHosts(GetAddresses(other.Store), other.Address);
        if (fit == HostFit.Wrong)
        {
            return Refuse($"the certificate of store {other.Store} is not valid for the host in its own address");
        }

        other = other with { HasForeignCertificate = fit == HostFit.Foreign };
        Handshake? shown = null;
        if ((heard(other.Store) ?? Decide(handler, other, out shown)) is { } refusal)
        {
            if (shown is not null)
            {
                SendHello(shown);
            }

            return Refuse(refusal);
        }

        accepted(other.Store);
        SendHello(handler.Introduce(other.Store));
        return Agree();
    }

    /// <summary>
    /// Sends a message. Returns false if the queue is full or the stream is closed. If <paramref name="mayWait"/> is
    /// set, <paramref name="waits"/> is whether <see cref="Flush"/> must follow. The entries of an append can be
    /// encoded already.
    /// </summary>
    public bool TrySend(
        Traffic traffic, StoreMessage message, bool mayWait, out bool waits, EntryFrames? entries = null) =>
        _writer.TrySend(
            traffic,
            message.Group,
            message,
            entries is null ? StoreMessageCodec.Write : StoreMessageCodec.WriteHead,
            mayWait,
            out waits,
            entries);

    /// <summary>Sends the messages that wait.</summary>
    public void Flush() => _writer.Flush();

    /// <summary>The used part of the queue of messages to send.</summary>
    public double QueueUsage => _writer.QueueUsage;

    /// <summary>
    /// Waits for the next message; null at the end of the stream. Throws <see cref="InvalidDataException"/> if a store
    /// would never send the data.
    /// </summary>
    public StoreMessage? Receive()
    {
        while (_reader.TryRead(FrameFormat.PayloadBytesMax, timeLimit: null))
        {
            if (_reader.Kind is not (FrameKind.Last or FrameKind.Part))
            {
                throw new InvalidDataException($"an unexpected frame on an open stream: {_reader.Kind}");
            }

            var parts = _parts[_reader.Priority];
            if (_reader.Kind == FrameKind.Last && parts.Count == 0)
            {
                return Decode(_reader.Payload);
            }

            if (parts.Count + (long)_reader.Payload.Length > _options.MessageBytesMax)
            {
                throw new InvalidDataException($"a message larger than {_options.MessageBytesMax} bytes");
            }

            parts.Add(_reader.Payload.Span);
            if (_reader.Kind == FrameKind.Last)
            {
                var message = Decode(parts.Bytes);
                parts.Clear();
                return message;
            }
        }

        return null;
    }

    /// <summary>Starts to count the traffic, after the handshake and before the next message.</summary>
    public void CountIn(TrafficCounter counter) => (_reader.Counter, _writer.Counter) = (counter, counter);

    /// <summary>
    /// Writes what the socket did not accept immediately, until the stream is closed. Runs on its own thread.
    /// </summary>
    public void RunWriter() => _writer.Run();

    /// <summary>Closes the stream. Both of its threads end soon after.</summary>
    public void End()
    {
        _writer.End();
        try
        {
            _socket.Shutdown(SocketShutdown.Both);
        }
        catch (SocketException)
        {
            // The socket is no longer connected.
        }
        catch (ObjectDisposedException)
        {
            // The stream's thread has already disposed the socket.
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _writer.End();
        _tls?.Dispose();
        _socket.Dispose();
    }

    // A lost connection is detected within about ten seconds, even if nothing is sent.
    private static void KeepAlive(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 5);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 2);
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.ProtocolOption)
        {
            // Windows Server 2016 always sends ten, so the detection takes 25 seconds there.
        }
    }

    // Only the data of a message is kept. A slice of the received bytes would also keep everything around it (I-50).
    private StoreMessage Decode(ReadOnlyMemory<byte> bytes) =>
        StoreMessageCodec.TryRead(bytes, _kept, out var message)
            ? message
            : throw new InvalidDataException("an invalid message");

    // Reads the first frame of the side that opened the connection. Returns a reason if there is none.
    private string? ReadFirst()
    {
        if (_tls?.Open(_options.HandshakeTimeout) is { } problem)
        {
            if (_tls.First.IsEmpty || TlsConnection.IsTls(_tls.First))
            {
                return problem;
            }

            if (!IsPlainHello(_tls.First))
            {
                throw new InvalidDataException("the first bytes are neither TLS nor the hello of a store");
            }

            // The other store can read this and log it.
            SendPlain(FrameOf(FrameKind.Refuse, Encoding.UTF8.GetBytes(TlsConnection.PeerIsTls)));
            return problem;
        }

        try
        {
            return _reader.TryRead(HelloBytesMax, _options.HandshakeTimeout)
                ? null
                : Explain($"{Closed} or sent no hello in time");
        }
        catch (InvalidDataException) when (_tls is null && _reader.IsTls)
        {
            // From any answer that is not TLS, the other store recognizes the cause.
            return Refuse(TlsConnection.PeerIsTls);
        }
    }

    private static bool IsPlainHello(ReadOnlySpan<byte> data) => data.Length >= FrameFormat.HeaderBytes + sizeof(ulong)
        && BinaryPrimitives.ReadUInt64LittleEndian(data[FrameFormat.HeaderBytes..]) == Magic;

    private string Explain(string end) => _tls?.ExplainEnd(end) ?? end;

    private void SendHello(Handshake handshake)
    {
        var writer = new ByteWriter();
        writer.UInt64(Magic);
        HandshakeCodec.WriteHello(writer, handshake);
        Send(FrameKind.Hello, writer.Written);
    }

    private Handshake ReadHello()
    {
        var reader = new ByteReader(_reader.Payload);
        if (_reader.Kind != FrameKind.Hello || reader.UInt64() != Magic)
        {
            throw new InvalidDataException("the first frame is not the hello of a store");
        }

        return HandshakeCodec.TryReadHello(reader, out var handshake)
            ? handshake
            : throw new InvalidDataException("an invalid hello");
    }

    private string? Decide(ITransportHandler handler, Handshake other, out Handshake? shown)
    {
        var decision = new HandshakeDecision();
        handler.Decide(other, decision);
        var isAccepted = decision.Wait(_options.HandshakeTimeout, out var refusal);
        shown = decision.Shown;
        return isAccepted ? null : refusal;
    }

    private string Refuse(string reason)
    {
        Send(FrameKind.Refuse, Encoding.UTF8.GetBytes(reason));
        return reason;
    }

    private string? Agree()
    {
        Send(FrameKind.Accept, []);
        // The other side may not have decided yet.
        if (!_reader.TryRead(HelloBytesMax, _options.HandshakeTimeout * 2))
        {
            return Explain($"{Closed} or did not decide in time");
        }

        if (_reader.Kind == FrameKind.Accept)
        {
            _reader.UseLargeReads();
            _tls?.EndHandshake();
            return null;
        }

        return _reader.Kind == FrameKind.Refuse
            ? ReadReason()
            : throw new InvalidDataException($"an unexpected frame in a handshake: {_reader.Kind}");
    }

    private string ReadReason() => WireText.Read(_reader.Payload.Span);

    // Nothing else is sent during the handshake, so the buffer of the new socket has enough space.
    private void Send(FrameKind kind, ReadOnlySpan<byte> payload)
    {
        var frame = FrameOf(kind, payload);
        if (_tls is null)
        {
            SendPlain(frame);
        }
        else if (!_tls.TrySend(frame))
        {
            throw new SocketException((int)SocketError.NotConnected);
        }
    }

    private static byte[] FrameOf(FrameKind kind, ReadOnlySpan<byte> payload)
    {
        var frame = new byte[FrameFormat.HeaderBytes + payload.Length];
        payload.CopyTo(frame.AsSpan(FrameFormat.HeaderBytes));
        FrameFormat.Seal(frame, kind, PriorityClasses.Control);
        return frame;
    }

    private void SendPlain(byte[] frame)
    {
        _socket.Send(frame, SocketFlags.None, out var error);
        if (error != SocketError.Success)
        {
            throw new SocketException((int)error);
        }
    }
}
