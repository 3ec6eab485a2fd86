using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;

namespace Sampan.Server.Page;

/// <summary>
/// Serves the files of the console at <c>/ui/</c>, and lets it read the answers of this member. The console uses
/// <see cref="ConsoleService"/>, <see cref="ConsoleRequests"/> and the JSON API.
/// </summary>
internal sealed class ClusterPage(PageOrigins origins, ConsoleRequests requests)
{
    private const string Root = "/ui";

    private static readonly FrozenDictionary<string, (string Type, byte[] Content)> _files = ReadFiles();

    /// <summary>Answers a request for the page, and passes all others to the next middleware.</summary>
    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        var path = http.Request.Path;
        if (path.StartsWithSegments(Root, StringComparison.Ordinal, out var file)
            && path.Value is not ConsoleRequests.StatePath)
        {
            return AnswerAsync(http, file);
        }

        return http.Request.Headers.Origin.Count > 0 ? AllowAsync(http, next) : PassAsync(http, next);
    }

    private Task PassAsync(HttpContext http, RequestDelegate next) =>
        ConsoleRequests.Concerns(http.Request) ? requests.InvokeAsync(http, next) : next(http);

    private async Task AllowAsync(HttpContext http, RequestDelegate next)
    {
        var origin = http.Request.Headers.Origin.ToString();
        if (await origins.ContainsAsync(origin, http).ConfigureAwait(false))
        {
            var headers = http.Response.Headers;
            headers.AccessControlAllowOrigin = origin;
            headers.Vary = "Origin";
            if (HttpMethods.IsOptions(http.Request.Method))
            {
                headers.AccessControlAllowMethods = "GET, POST";
                headers.AccessControlAllowHeaders = "authorization, content-type";
                headers.AccessControlMaxAge = "600";
                http.Response.StatusCode = StatusCodes.Status204NoContent;
                return;
            }

            // The JSON gateway refuses all pages that --cors does not name. This page has been checked here.
            http.Request.Headers.Remove("Origin");
        }

        await PassAsync(http, next).ConfigureAwait(false);
    }

    private async Task AnswerAsync(HttpContext http, PathString path)
    {
        var (request, response) = (http.Request, http.Response);
        if (!path.HasValue)
        {
            response.Redirect($"{Root}/", permanent: false, preserveMethod: true);
            return;
        }

        if (!_files.TryGetValue(path.Value, out var file))
        {
            response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        if (!HttpMethods.IsGet(request.Method) && !HttpMethods.IsHead(request.Method))
        {
            response.Headers.Allow = HttpMethods.Get;
            response.StatusCode = StatusCodes.Status405MethodNotAllowed;
            return;
        }

        response.ContentType = file.Type;
        response.ContentLength = file.Content.Length;
        response.Headers.CacheControl = "no-cache";
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers["Referrer-Policy"] = "no-referrer";
        response.Headers.ContentSecurityPolicy = PolicyOf(await origins.GetClientUrlsAsync().ConfigureAwait(false));
        if (HttpMethods.IsGet(request.Method))
        {
            await response.Body.WriteAsync(file.Content, http.RequestAborted).ConfigureAwait(false);
        }
    }

    // The page can only run its own script, and only connect to the members. It cannot insert HTML from texts.
    private static string PolicyOf(IEnumerable<Uri> members)
    {
        // A policy cannot contain IPv6 addresses, only their scheme.
        var addresses = members.Select(url => url.HostNameType == UriHostNameType.IPv6
            ? $"{url.Scheme}:"
            : url.GetLeftPart(UriPartial.Authority)).Distinct(StringComparer.Ordinal);
        return $"default-src 'self'; connect-src 'self' {string.Join(' ', addresses)}; "
            + "img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
            + "require-trusted-types-for 'script'";
    }

    private static FrozenDictionary<string, (string Type, byte[] Content)> ReadFiles()
    {
        var prefix = $"{typeof(ClusterPage).Namespace}.";
        return typeof(ClusterPage).Assembly.GetManifestResourceNames()
            .Where(resource => resource.StartsWith(prefix, StringComparison.Ordinal))
            .Select(resource => resource[prefix.Length..])
            .ToFrozenDictionary(
                name => name is "page.html" ? "/" : $"/{name}",
                name => (TypeOf(name), Read(name)),
                StringComparer.Ordinal);
    }

    private static string TypeOf(string name) => Path.GetExtension(name) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        _ => "image/svg+xml",
    };

    private static byte[] Read(string name)
    {
        using var stream = typeof(ClusterPage).Assembly.GetManifestResourceStream(typeof(ClusterPage), name)
            ?? throw new InvalidOperationException($"The program lacks its file {name}.");
        var content = new byte[stream.Length];
        stream.ReadExactly(content);
        return content;
    }
}
