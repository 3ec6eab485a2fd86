namespace Sampan.Requests;

/// <summary>Collects the facts of one send for <see cref="SendRules"/>.</summary>
/// <param name="Request">The request.</param>
/// <param name="Record">Its record.</param>
/// <param name="Address">Its address at the beginning. .NET changes the request when it follows a redirect.</param>
/// <param name="Content">Its content during the send; null if the request has no effect.</param>
internal sealed record TrackedSend(HttpRequestMessage Request, SendRecord Record, Uri? Address, TrackedContent? Content)
{
    /// <summary>Prepares a request. One with an effect always gets a content.</summary>
    /// <remarks>
    /// If a connection closes before the response, .NET sends the request again, unless it has a content and does not
    /// wait for the status 100. A CONNECT request must not have a content, and only opens a tunnel.
    /// </remarks>
    public static TrackedSend Begin(HttpRequestMessage request)
    {
        var record = SendRecord.Ensure(request);
        TrackedContent? content = null;
        if (record.HasEffect && request.Method != HttpMethod.Connect)
        {
            if (request.Content is null)
            {
                request.Headers.ExpectContinue = null;
            }

            content = new TrackedContent(request.Content);
            request.Content = content;
        }

        record.Begin();
        return new TrackedSend(request, record, request.RequestUri, content);
    }

    /// <summary>Records the result, and gives the request its content back.</summary>
    public void End(SendEnd end)
    {
        // With this header, a service gets the beginning of the request before the content is written.
        var isWritten = Content is not null && (Content.IsWritten || Request.Headers.ExpectContinue == true);
        Record.End(SendRules.Judge(end, isWritten, FindRedirection()));
        if (Content is not null && ReferenceEquals(Request.Content, Content))
        {
            Request.Content = Content.Original;
        }
    }

    // A redirect to the same URL creates a new object too.
    private Redirection FindRedirection()
    {
        if (ReferenceEquals(Request.RequestUri, Address))
        {
            return Redirection.None;
        }

        var order = Uri.Compare(
            Address,
            Request.RequestUri,
            UriComponents.HostAndPort,
            UriFormat.UriEscaped,
            StringComparison.OrdinalIgnoreCase);
        return order == 0 ? Redirection.SameServer : Redirection.OtherServer;
    }
}
