using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;

namespace Sampan.Receivers;

/// <summary>Sends messages by HTTP.</summary>
internal static class HttpDelivery
{
    private const int RedirectsMax = 10;

    /// <summary>
    /// Posts JSON and returns the answer. Throws <see cref="DeliveryException"/> without a status from 200 to 299.
    /// </summary>
    public static Task<string> PostAsync(
        HttpClient http, Uri address, string json, string? token, CancellationToken cancellation) =>
        PostAsync(http, address, json, token, _ => null, cancellation);

    /// <summary>The same for a service that explains its errors in the body of the answer.</summary>
    public static async Task<string> PostAsync(
        HttpClient http,
        Uri address,
        string json,
        string? token,
        Func<string, DeliveryException?> findRefusal,
        CancellationToken cancellation)
    {
        try
        {
            for (var redirects = 0; ; redirects++)
            {
                // It has a length: simple receivers do not read chunked requests.
                using var content = new StringContent(json, Encoding.UTF8, "application/json");
                using var request = new HttpRequestMessage(HttpMethod.Post, address) { Content = content };
                request.Headers.Authorization = redirects == 0 ? CredentialsOf(address, token) : null;
                using var answer = await http.SendAsync(request, cancellation).ConfigureAwait(false);
                var body = Encoding.UTF8.GetString(
                    await answer.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false));
                if (answer.IsSuccessStatusCode)
                {
                    return body;
                }

                address = (redirects < RedirectsMax ? TargetOf(answer, address) : null)
                    ?? throw findRefusal(body) ?? RefusalOf(answer);
            }
        }
        catch (FormatException exception)
        {
            throw new DeliveryException("its token has a character that HTTP does not allow", exception);
        }
        catch (HttpRequestException exception)
        {
            throw new DeliveryException(ReasonOf(exception), exception);
        }
        catch (OperationCanceledException exception) when (!cancellation.IsCancellationRequested)
        {
            throw new DeliveryException("it did not answer in time", exception);
        }
    }

    // They are only for the address in the alarm file. HttpClient ignores the user and password of an address.
    private static AuthenticationHeaderValue? CredentialsOf(Uri address, string? token)
    {
        var user = Uri.UnescapeDataString(address.UserInfo) + (address.UserInfo.Contains(':') ? string.Empty : ":");
        return token is not null ? new AuthenticationHeaderValue("Bearer", token)
            : address.UserInfo.Length == 0 ? null
            : new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(user)));
    }

    // Only these two redirects ask for the same request again. A message never goes from HTTPS to HTTP.
    private static Uri? TargetOf(HttpResponseMessage answer, Uri address) =>
        answer.StatusCode is HttpStatusCode.TemporaryRedirect or HttpStatusCode.PermanentRedirect
        && answer.Headers.Location is { } location && Uri.TryCreate(address, location, out var target)
        && (target.Scheme is "https" || (target.Scheme, address.Scheme) is ("http", "http"))
            ? target
            : null;

    private static DeliveryException RefusalOf(HttpResponseMessage answer)
    {
        var status = (int)answer.StatusCode;
        var reason = string.Create(CultureInfo.InvariantCulture, $"it answered {status}");

        // Path and query of the new address can contain a token.
        var target = answer.Headers.Location is { IsAbsoluteUri: true } location
            ? PlainText.Name($"{location.Scheme}://{location.Authority}")
            : "another path";
        return status is >= 300 and < 400
            ? new DeliveryException($"{reason}, a redirect to {target}; put the final address into the alarm file")
            : new DeliveryException(reason) { IsAboutText = status is 400 or 413 or 422 };
    }

    // Failures to connect name only host and port. The messages of others can quote the address of a proxy, or an
    // answer that repeats the request.
    private static string ReasonOf(HttpRequestException failure) => failure.HttpRequestError switch
    {
        HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError => failure.Message,
        HttpRequestError.SecureConnectionError => $"TLS has failed: {failure.GetBaseException().Message}",
        var other => $"the request has failed ({other})",
    };
}
