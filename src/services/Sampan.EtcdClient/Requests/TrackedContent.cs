using System.Net;

namespace Sampan.Requests;

/// <summary>The content of a request during one send, which notes that it is written.</summary>
internal sealed class TrackedContent : HttpContent
{
    // Guards IsWritten, because HTTP/2 can write the content on another thread.
    private readonly Lock _gate = new();

    /// <summary>Wraps a content, which its request still owns. Without one, this content is empty.</summary>
    public TrackedContent(HttpContent? original)
    {
        Original = original;
        if (original is not null)
        {
            foreach (var (name, values) in original.Headers.NonValidated)
            {
                Headers.TryAddWithoutValidation(name, values);
            }
        }
    }

    /// <summary>The content that the caller has given to the request.</summary>
    public HttpContent? Original { get; }

    /// <summary>Whether a handler has begun to write the content.</summary>
    public bool IsWritten
    {
        get
        {
            lock (_gate)
            {
                return field;
            }
        }

        private set
        {
            lock (_gate)
            {
                field = value;
            }
        }
    }

    /// <inheritdoc/>
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    /// <inheritdoc/>
    protected override Task SerializeToStreamAsync(
        Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        IsWritten = true;
        return Original?.CopyToAsync(stream, context, cancellationToken) ?? Task.CompletedTask;
    }

    /// <inheritdoc/>
    protected override void SerializeToStream(
        Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        IsWritten = true;
        Original?.CopyTo(stream, context, cancellationToken);
    }

    /// <inheritdoc/>
    protected override bool TryComputeLength(out long length)
    {
        var known = Original is null ? 0 : Original.Headers.ContentLength;
        length = known ?? 0;
        return known is not null;
    }
}
