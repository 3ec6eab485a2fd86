using Microsoft.AspNetCore.Http;

namespace Sampan.Inbox;

/// <summary>
/// Lets a saga repeat a call whose <c>RunOnceAsync</c> had a conflict. Only a new request gives the endpoint new scoped
/// services. The saga sends this header to say that it repeats such calls, and the response has it to ask for that.
/// </summary>
internal static class ConflictHeader
{
    /// <summary>The name of the header.</summary>
    public const string Name = "sampan-conflict";

    /// <summary>Its value.</summary>
    public const string Value = "repeat";

    /// <summary>
    /// Ends the response, whatever the endpoint does next. Returns false if the caller would not repeat the call.
    /// </summary>
    public static async Task<bool> TryAnswerAsync(HttpContext http)
    {
        if (!http.Request.Headers.ContainsKey(Name) || http.Response.HasStarted)
        {
            return false;
        }

        http.Response.StatusCode = StatusCodes.Status409Conflict;
        http.Response.ContentLength = 0;
        http.Response.Headers[Name] = Value;
        if (HttpProtocol.IsHttp11(http.Request.Protocol))
        {
            // Kestrel closes the connection after the exception that ends the endpoint.
            http.Response.Headers.Connection = "close";
        }

        await http.Response.CompleteAsync().ConfigureAwait(false);
        return true;
    }
}
