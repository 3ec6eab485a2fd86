using System.Net.Sockets;
using Sampan.Base;
using Sampan.Model;
using Sampan.Transport.Tls;
using Sampan.Transport.Wire;

namespace Sampan.Transport.Streams;

/// <summary>
/// Writes messages to a stream. The sending thread writes directly to the socket while it accepts everything, which
/// saves a thread switch per message. The stream's own thread writes the rest. With TLS it writes everything, so that
/// the sending threads, which must not wait, do not encrypt.
/// </summary>
internal sealed class StreamWriter
{
    // With more, the receiver would wait for data that could already be on its way.
    private const int WaitingBytesMax = 64 * 1024;

    // Guards all fields below, and is signaled for the stream's own thread. No other lock is taken while it is held.
    private readonly object _gate = new();
    private readonly Socket _socket;
    private readonly TlsConnection? _tls;
    private readonly OutboundQueue _queue;
    private readonly ByteWriter _message = new(4096);
    private bool _hasWaiting;
    private bool _isStuck;
    private bool _isWriting;
    private bool _isEnded;

    // Only for the writing thread: the part of the buffer that the socket has not accepted yet.
    private byte[] _buffer = [];
    private int _start;
    private int _end;

    /// <summary>Creates a writer for a non-blocking socket, or for TLS on it.</summary>
    public StreamWriter(Socket socket, PeerTransportOptions options, TlsConnection? tls = null)
    {
        _socket = socket;
        _tls = tls;
        _queue = new OutboundQueue(options);
    }

    /// <summary>
    /// Encodes and sends a message. Returns false if the queue is full or the stream is closed. If it
    /// <paramref name="mayWait"/> and little is queued, it is sent with the next message or <see cref="Flush"/>;
    /// <paramref name="waits"/> is whether this call requires one. <paramref name="entries"/> follow the encoded part.
    /// </summary>
    public bool TrySend<T>(
        Traffic traffic,
        GroupId group,
        T content,
        Action<ByteWriter, T> encode,
        bool mayWait,
        out bool waits,
        EntryFrames? entries = null)
    {
        waits = false;
        lock (_gate)
        {
            if (_isEnded)
            {
                return false;
            }

            _message.Clear();
            encode(_message, content);
            if (!_queue.TryAdd(traffic, group, _message.Written, entries))
            {
                return false;
            }

            if (mayWait && !_isWriting && _queue.Bytes < WaitingBytesMax)
            {
                waits = !_hasWaiting;
                _hasWaiting = true;
                return true;
            }

            if (!TryBegin())
            {
                return true;
            }
        }

        Write();
        return true;
    }

    /// <summary>Sends the messages that wait.</summary>
    public void Flush()
    {
        lock (_gate)
        {
            _hasWaiting = false;
            if (_isEnded || !TryBegin())
            {
                return;
            }
        }

        Write();
    }

    /// <summary>The used part of the queue.</summary>
    public double QueueUsage
    {
        get
        {
            lock (_gate)
            {
                return _queue.Usage;
            }
        }
    }

    /// <summary>Counts the bytes that are written; set before <see cref="Run"/>.</summary>
    public TrafficCounter? Counter { get; set; }

    /// <summary>
    /// Runs the stream's own thread: writes what the socket did not accept immediately, until the stream is closed.
    /// </summary>
    public void Run()
    {
        while (true)
        {
            lock (_gate)
            {
                while (!_isStuck && !_isEnded)
                {
                    Monitor.Wait(_gate);
                }

                if (_isEnded)
                {
                    return;
                }

                _isStuck = false;
            }

            SocketWait.Poll(_socket, Timeout.InfiniteTimeSpan, SelectMode.SelectWrite);
            Write();
        }
    }

    /// <summary>Stops all writing.</summary>
    public void End()
    {
        lock (_gate)
        {
            _isEnded = true;
            Monitor.PulseAll(_gate);
        }
    }

    // Whether this thread must write. The caller holds the lock.
    private bool TryBegin()
    {
        if (_isWriting)
        {
            return false;
        }

        _isWriting = true;
        if (_tls is null)
        {
            return true;
        }

        _isStuck = true;
        Monitor.PulseAll(_gate);
        return false;
    }

    // Only the thread that has set _isWriting runs this.
    private void Write()
    {
        while (true)
        {
            if (_start == _end)
            {
                lock (_gate)
                {
                    // Allocated for the first message, because most connections of unknown processes never get this
                    // far.
                    _buffer = _buffer.Length == 0 ? new byte[FrameFormat.FrameBytesMax] : _buffer;
                    (_start, _end) = (0, _isEnded ? 0 : _queue.Take(_buffer));
                    if (_end == 0)
                    {
                        _isWriting = false;
                        return;
                    }
                }
            }

            var sent = Send(out var error);
            if (error == SocketError.Success)
            {
                _start += sent;
                Counter?.AddSent(sent);
            }
            else if (error == SocketError.WouldBlock)
            {
                lock (_gate)
                {
                    _isStuck = true;
                    Monitor.PulseAll(_gate);
                }

                return;
            }
            else
            {
                // The reader detects the error too, and closes the stream.
                End();
                (_start, _end) = (0, 0);
            }
        }
    }

    // The stream's thread may have closed the socket just before this call.
    private int Send(out SocketError error)
    {
        if (_tls is not null)
        {
            var rest = _buffer.AsSpan(_start, _end - _start);
            error = _tls.TrySend(rest) ? SocketError.Success : SocketError.NotConnected;
            return rest.Length;
        }

        try
        {
            return _socket.Send(_buffer.AsSpan(_start, _end - _start), SocketFlags.None, out error);
        }
        catch (ObjectDisposedException)
        {
            error = SocketError.NotConnected;
            return 0;
        }
    }
}
