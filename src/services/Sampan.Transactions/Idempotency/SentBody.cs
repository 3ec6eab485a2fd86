using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;

namespace Sampan.Idempotency;

/// <summary>The body of a request, which is hashed while the application reads it.</summary>
/// <remarks>
/// The object that an endpoint binds is no substitute: it has initial values that differ between retries and versions,
/// and lacks the content of files. Buffering each body would need a disk, also for endpoints without idempotency.
/// </remarks>
[SuppressMessage("Usage", "CA2213", Justification = "The response disposes them; the application can dispose a body.")]
internal sealed class SentBody : Stream
{
    private const int MemoryBytesMax = 64 * 1024;

    private readonly HttpResponse _response;
    private readonly BodyHash _hash;

    // Guards the task, which transactions in several databases share.
    private readonly Lock _gate = new();
    private Task<string>? _hashing;
    private Stream _source;
    private bool _isHashed;

    private SentBody(HttpContext http)
    {
        _response = http.Response;
        _source = http.Request.Body;
        _hash = new BodyHash(http.Request);
        _response.RegisterForDispose(_hash);
    }

    /// <inheritdoc/>
    public override bool CanRead => true;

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

    /// <summary>Begins to watch a body that has not been read. One that can be read again stays in its place.</summary>
    public static SentBody Watch(HttpContext http)
    {
        var body = new SentBody(http);
        http.Features.Set(body);
        if (!http.Request.Body.CanSeek)
        {
            http.Request.Body = body;
        }

        return body;
    }

    /// <summary>Returns the body of a request. Throws if its beginning may have passed unseen.</summary>
    public static SentBody Of(HttpContext http)
    {
        if (http.Features.Get<SentBody>() is { } watched)
        {
            return watched;
        }

        var isEmpty = http.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false };
        if (isEmpty || http.Request.Body.CanSeek)
        {
            return Watch(http);
        }

        throw new InvalidOperationException(
            $"The request has arrived without the header {RequestKey.HeaderName}, so its body is unknown. Call "
            + "Request.EnableBuffering() in the middleware that adds the header, or use WithIdempotencyKey.");
    }

    /// <summary>Returns the hash of the whole body. The application can still read what it has not read yet.</summary>
    public Task<string> HashAsync(CancellationToken stop)
    {
        lock (_gate)
        {
            return (_hashing ??= ReadRestAsync()).WaitAsync(stop);
        }
    }

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count) =>
        Note(buffer.AsSpan(offset, _source.Read(buffer, offset, count)));

    /// <inheritdoc/>
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = await _source.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        return Note(buffer.Span[..count]);
    }

    /// <inheritdoc/>
    public override IAsyncResult BeginRead(
        byte[] buffer, int offset, int count, AsyncCallback? callback, object? state) =>
        TaskToAsyncResult.Begin(ReadAsync(buffer, offset, count, CancellationToken.None), callback, state);

    /// <inheritdoc/>
    public override int EndRead(IAsyncResult asyncResult) => TaskToAsyncResult.End<int>(asyncResult);

    /// <inheritdoc/>
    public override void Flush()
    {
    }

    /// <inheritdoc/>
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void SetLength(long value) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private int Note(ReadOnlySpan<byte> read)
    {
        if (!_isHashed)
        {
            _hash.Append(read);
        }

        return read.Length;
    }

    // The server ends the read when its client is gone or too slow.
    private async Task<string> ReadRestAsync()
    {
        if (!_source.CanSeek)
        {
            _source = new FileBufferingReadStream(_source, MemoryBytesMax);
            _response.RegisterForDisposeAsync(_source);
        }

        // A buffering stream refuses to seek before it has read, even to its beginning.
        var position = _source.Position;
        if (position > 0)
        {
            _source.Position = 0;
        }

        await CopyToAsync(Null, CancellationToken.None).ConfigureAwait(false);
        _source.Position = position;
        _isHashed = true;
        return _hash.Finish();
    }
}
