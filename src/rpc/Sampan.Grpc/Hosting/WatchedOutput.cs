using System.IO.Pipelines;

namespace Sampan.Grpc.Hosting;

/// <summary>The output of an HTTP/2 connection, which reports its DATA frames. One writer at a time.</summary>
internal sealed class WatchedOutput(PipeWriter output, ConnectionLoad load) : PipeWriter
{
    private const int HeaderBytes = 9, LengthBytes = 3, DataFrame = 0;

    private Memory<byte> _unwritten;

    // The position in the header of the current frame, and the bytes of its payload that have not been written.
    private int _position;
    private int _payloadBytes;
    private bool _hasData;

    /// <summary>The last flush that had to wait, because the client did not read its socket. Any thread.</summary>
    public Task Flushed { get; private set; } = Task.CompletedTask;

    /// <inheritdoc/>
    public override bool CanGetUnflushedBytes => output.CanGetUnflushedBytes;

    /// <inheritdoc/>
    public override long UnflushedBytes => output.UnflushedBytes;

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0) => _unwritten = output.GetMemory(sizeHint);

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <inheritdoc/>
    public override void Advance(int bytes)
    {
        Scan(_unwritten.Span[..bytes]);
        _unwritten = _unwritten[bytes..];
        output.Advance(bytes);
    }

    /// <inheritdoc/>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_hasData)
        {
            _hasData = false;
            load.NoteSent();
        }

        var flush = output.FlushAsync(cancellationToken);
        if (flush.IsCompleted)
        {
            return flush;
        }

        var flushed = flush.AsTask();
        Flushed = flushed;
        return new(flushed);
    }

    /// <inheritdoc/>
    public override void CancelPendingFlush() => output.CancelPendingFlush();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => output.Complete(exception);

    /// <inheritdoc/>
    public override ValueTask CompleteAsync(Exception? exception = null) => output.CompleteAsync(exception);

    // A header begins with the length of the payload, which the type follows.
    private void Scan(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var count = 1;
            if (_position == HeaderBytes)
            {
                count = Math.Min(_payloadBytes, bytes.Length);
                _payloadBytes -= count;
                _position = _payloadBytes == 0 ? 0 : HeaderBytes;
            }
            else
            {
                _payloadBytes = _position < LengthBytes ? (_payloadBytes << 8) | bytes[0] : _payloadBytes;
                _hasData |= _position == LengthBytes && bytes[0] == DataFrame;
                _position++;
            }

            bytes = bytes[count..];
        }
    }
}
