using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Text;
using Sampan.Io;
using static Sampan.TestSupport.Network.Http2Connection;

namespace Sampan.Load.Overload;

/// <summary>
/// Makes gRPC calls with prepared HTTP/2 frames on one connection. A complete client needs as much CPU time for a call
/// as the server, so it could not overload a server on the same machine.
/// </summary>
internal sealed class FrameClient(CallLoad load) : IDisposable
{
    private const int HeaderBytes = 9, WindowUpdate = 8, WindowBytes = 1 << 30, BatchBytes = 64 * 1024;

    private static readonly TimeSpan _lastAnswers = TimeSpan.FromSeconds(8);

    // "etcdserver: too many requests" in the Huffman code of HPACK. etcd 3.4 sends it with the status UNKNOWN.
    private static readonly byte[] _refusalOfEtcd = Convert.FromHexString("2A49220B6772D971449CEA523ABD29617B5A54251F");

    private readonly BootTimeProvider _time = new();
    private readonly TcpClient _socket = new() { NoDelay = true };
    private readonly SemaphoreSlim _received = new(0);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<int, (double Due, bool HasMessage)> _open = [];
    private readonly List<EndedCall> _ended = [];
    private readonly ArrayBufferWriter<byte> _output = new();
    private long _window = 65_535;
    private long _begin;
    private int _sent;

    private double Now => _time.GetElapsedTime(_begin).TotalSeconds;

    /// <summary>Begins as many calls as may be open, and never reads. They stay open until the disposal.</summary>
    public async Task BeginUnreadAsync(Uri server, CancellationToken cancellation)
    {
        await ConnectAsync(server, cancellation);
        await _socket.GetStream().WriteAsync(TakeOutput(Prepare(), seconds: 1), cancellation);
    }

    /// <summary>Sends calls for some seconds, and returns how they have ended.</summary>
    public async Task<List<EndedCall>> RunAsync(Uri server, double seconds, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(seconds) + _lastAnswers, _time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        var reading = Task.CompletedTask;
        try
        {
            await ConnectAsync(server, stop.Token);
            reading = ReadAsync(stop.Token);
            var calls = Prepare();
            while (!reading.IsCompleted && (Now < seconds || _open.Count > 0))
            {
                var output = TakeOutput(calls, seconds);
                await _socket.GetStream().WriteAsync(output, stop.Token);
                await _received.WaitAsync(output.Length < BatchBytes ? 4 : 0, stop.Token);
            }
        }
        catch (Exception lost) when (lost is IOException or SocketException or OperationCanceledException)
        {
            // The server has stopped or does not answer, so the open calls have no outcome.
            cancellation.ThrowIfCancellationRequested();
        }

        await stop.CancelAsync();
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return [.. _ended, .. _open.Values.Select(call => new EndedCall(call.Due, Now, Outcome.Unknown))];
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _socket.Dispose();
        _received.Dispose();
    }

    private static byte[] BytesOf(int number) =>
        [(byte)(number >> 24), (byte)(number >> 16), (byte)(number >> 8), (byte)number];

    private static byte[] Literal(string name, string value) =>
        [0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];

    // Without a table of headers, each status is sent as a literal.
    private async Task ConnectAsync(Uri server, CancellationToken cancellation)
    {
        await _socket.ConnectAsync(server.Host, server.Port, cancellation);
        _output.Write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        _output.Write(Frame(Settings, 0, 0, [0, 1, .. BytesOf(0), 0, 4, .. BytesOf(WindowBytes)]));
        _output.Write(Frame(WindowUpdate, 0, 0, BytesOf(WindowBytes)));
        _begin = _time.GetTimestamp();
    }

    private (byte[] Head, byte[] Body)[] Prepare()
    {
        // The first two bytes are the method POST and the scheme http.
        byte[] headers =
        [
            0x83, 0x86, .. Literal(":path", load.Path), .. Literal(":authority", "a"),
            .. Literal("content-type", "application/grpc"), .. Literal("te", "trailers"),
        ];
        var head = Frame(Head, EndHeaders, 0, headers);
        return [.. load.Requests.Select(request => (head, Frame(Data, EndStream, 0, Prefixed(request.ToArray()))))];
    }

    private ReadOnlyMemory<byte> TakeOutput((byte[] Head, byte[] Body)[] calls, double seconds)
    {
        lock (_gate)
        {
            var now = Now;
            while (now < seconds && _sent / load.Rate <= now && _open.Count < load.OpenMax
                && _output.WrittenCount < BatchBytes
                && calls[_sent % calls.Length] is var (head, body) && body.Length - HeaderBytes <= _window)
            {
                var stream = (2 * _sent) + 1;
                BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(5), stream);
                BinaryPrimitives.WriteInt32BigEndian(body.AsSpan(5), stream);
                _output.Write(head);
                _output.Write(body);
                _window -= body.Length - HeaderBytes;
                _open[stream] = (double.IsFinite(load.Rate) ? _sent / load.Rate : now, HasMessage: false);
                _sent++;
            }

            var output = _output.WrittenSpan.ToArray();
            _output.ResetWrittenCount();
            return output;
        }
    }

    private async Task ReadAsync(CancellationToken stop)
    {
        var reader = PipeReader.Create(_socket.GetStream(), new(bufferSize: BatchBytes));
        while (await reader.ReadAsync(stop) is { IsCompleted: false, Buffer: var buffer })
        {
            reader.AdvanceTo(buffer.GetPosition(ReadFrames(buffer.ToArray())), buffer.End);
            if (_received.CurrentCount == 0 && double.IsInfinity(load.Rate))
            {
                _received.Release();
            }
        }
    }

    // Returns the number of bytes in complete frames.
    private int ReadFrames(ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            var rest = bytes;
            while (rest.Length >= HeaderBytes && (BinaryPrimitives.ReadInt32BigEndian(rest) >> 8) is var length
                && rest.Length >= HeaderBytes + length)
            {
                var stream = BinaryPrimitives.ReadInt32BigEndian(rest[5..]);
                ReadFrame(type: rest[3], isLastOrAnswer: (rest[4] & 1) != 0, stream, rest.Slice(HeaderBytes, length));
                rest = rest[(HeaderBytes + length)..];
            }

            return bytes.Length - rest.Length;
        }
    }

    private void ReadFrame(byte type, bool isLastOrAnswer, int stream, ReadOnlySpan<byte> payload)
    {
        switch (type)
        {
            case Settings or Ping when !isLastOrAnswer:
                _output.Write(Frame(type, 1, 0, type == Ping ? payload.ToArray() : []));
                break;
            case WindowUpdate when stream == 0:
                _window += BinaryPrimitives.ReadInt32BigEndian(payload);
                break;
            case Data when _open.TryGetValue(stream, out var call):
                _open[stream] = (call.Due, HasMessage: true);
                break;
            case Head when isLastOrAnswer && _open.Remove(stream, out var call):
                var isRefusal = payload.IndexOf("\u00018"u8) >= 0 || payload.IndexOf(_refusalOfEtcd) >= 0;
                var failure = isRefusal ? Outcome.Refused : Outcome.Unknown;
                _ended.Add(new EndedCall(call.Due, Now, call.HasMessage ? Outcome.Succeeded : failure));
                break;
            case ResetStream when _open.Remove(stream, out var call):
                _ended.Add(new EndedCall(call.Due, Now, Outcome.Unknown));
                break;
        }
    }
}
