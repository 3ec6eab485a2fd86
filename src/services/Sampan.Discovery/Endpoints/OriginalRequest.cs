namespace Sampan.Endpoints;

/// <summary>
/// The parts of a request that .NET changes when it follows a redirect. Without them, a retry at the original address
/// would be another request, such as a GET instead of a POST, and would get that request's answer.
/// </summary>
internal readonly record struct OriginalRequest(
    Uri? Address, HttpMethod Method, HttpContent? Content, string? Authorization)
{
    private const string AuthorizationHeader = "Authorization";

    /// <summary>Copies them.</summary>
    public static OriginalRequest Of(HttpRequestMessage request) => new(
        request.RequestUri,
        request.Method,
        request.Content,
        request.Headers.NonValidated.TryGetValues(AuthorizationHeader, out var values) ? values.ToString() : null);

    /// <summary>Undoes the changes, unless the request has another address, which must not get credentials.</summary>
    public void Restore(HttpRequestMessage request)
    {
        if (!ReferenceEquals(request.RequestUri, Address))
        {
            return;
        }

        request.Method = Method;
        request.Content = Content;
        if (Authorization is not null && !request.Headers.NonValidated.Contains(AuthorizationHeader))
        {
            request.Headers.TryAddWithoutValidation(AuthorizationHeader, Authorization);
        }
    }
}
