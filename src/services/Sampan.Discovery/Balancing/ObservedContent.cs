using System.Net;

namespace Sampan.Balancing;

/// <summary>The content of a response, which reports once that it was disposed.</summary>
internal sealed class ObservedContent : HttpContent
{
    private readonly HttpContent _content;
    private Action? _ended;

    /// <summary>Wraps a content.</summary>
    public ObservedContent(HttpContent content, Action ended)
    {
        _content = content;
        _ended = ended;
        foreach (var header in content.Headers)
        {
            Headers.TryAddWithoutValidation(header.Key, header.Value);
        }
    }

    /// <inheritdoc/>
    protected override Task<Stream> CreateContentReadStreamAsync() => _content.ReadAsStreamAsync();

    /// <inheritdoc/>
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        _content.CopyToAsync(stream, context);

    /// <inheritdoc/>
    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _ended?.Invoke();
            _ended = null;
            _content.Dispose();
        }

        base.Dispose(disposing);
    }
}
