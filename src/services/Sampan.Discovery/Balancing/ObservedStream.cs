namespace Sampan.Balancing;

/// <summary>The body of a response, which reports each read.</summary>
internal sealed class ObservedStream(Stream body, StreamProgress progress) : Stream
{
    /// <inheritdoc/>
    public override bool CanRead => body.CanRead;

    /// <inheritdoc/>
    public override bool CanSeek => false;

    /// <inheritdoc/>
    public override bool CanWrite => false;

    /// <inheritdoc/>
    public override long Length => throw new NotSupportedException();

    /// <inheritdoc/>
    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        progress.Wait();
        try
        {
            return Report(await body.ReadAsync(buffer, cancellationToken).ConfigureAwait(false), buffer.Length);
        }
        catch (IOException) when (!cancellationToken.IsCancellationRequested)
        {
            progress.End(StreamEnd.Broken);
            throw;
        }
        catch
        {
            progress.Leave();
            throw;
        }
    }

    /// <inheritdoc/>
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count)
    {
        progress.Wait();
        try
        {
            return Report(body.Read(buffer, offset, count), count);
        }
        catch (IOException)
        {
            progress.End(StreamEnd.Broken);
            throw;
        }
    }

    /// <inheritdoc/>
    public override void Flush() => body.Flush();

    /// <inheritdoc/>
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void SetLength(long value) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            progress.Leave();
            body.Dispose();
        }

        base.Dispose(disposing);
    }

    // A proxy reads into an empty buffer to wait for data, and that result is not the end.
    private int Report(int bytes, int bytesMax)
    {
        if (bytes > 0)
        {
            progress.Receive();
        }
        else if (bytesMax > 0)
        {
            progress.End(StreamEnd.Complete);
        }

        return bytes;
    }
}
