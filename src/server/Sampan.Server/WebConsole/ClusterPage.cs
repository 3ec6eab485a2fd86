using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Extensions.FileProviders;

namespace Sampan.Server.WebConsole;

/// <summary>
/// Serves the files of the console at <c>/ui/</c>, and lets it read the answers of this member. The console uses
/// <see cref="ConsoleService"/>, <see cref="ConsoleRequests"/> and the JSON API.
/// </summary>
internal sealed class ClusterPage(PageOrigins origins, ConsoleRequests requests)
{
    private const string Root = "/ui";

    private static readonly EmbeddedFileProvider _files =
        new(typeof(ClusterPage).Assembly, $"{typeof(ClusterPage).Namespace}.wwwroot");

    /// <summary>Adds middleware that answers the requests for the page, and passes on all others.</summary>
    public void AddTo(IApplicationBuilder app)
    {
        app.MapWhen(IsForFile, files => files
            .Use(next => http => FindFileAsync(http, next))
            .UseStaticFiles(new StaticFileOptions
            {
                RequestPath = Root,
                FileProvider = _files,
                OnPrepareResponseAsync = ProtectAsync,
            }));
        app.Use(next => http => http.Request.Headers.Origin.Count > 0 ? AllowAsync(http, next) : PassAsync(http, next));
    }

    private static bool IsForFile(HttpContext http) =>
        http.Request.Path.StartsWithSegments(Root, StringComparison.Ordinal)
        && http.Request.Path.Value is not ConsoleRequests.StatePath;

    private static Task FindFileAsync(HttpContext http, RequestDelegate next)
    {
        var request = http.Request;
        if (request.Path.Value is Root)
        {
            // UseDefaultFiles would redirect to an absolute URL, which is wrong behind a proxy.
            http.Response.Redirect($"{Root}/", permanent: false, preserveMethod: true);
            return Task.CompletedTask;
        }

        if (!HttpMethods.IsGet(request.Method) && !HttpMethods.IsHead(request.Method))
        {
            http.Response.Headers.Allow = HttpMethods.Get;
            http.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
            return Task.CompletedTask;
        }

        if (request.Path.Value is $"{Root}/")
        {
            request.Path = $"{Root}/page.html";
        }

        return next(http);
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

    private async Task ProtectAsync(StaticFileResponseContext file)
    {
        var headers = file.Context.Response.Headers;

        // The ETag has only the file's time and length, which two versions of Sampan can share.
        headers.CacheControl = "no-store";
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers.ContentSecurityPolicy = PolicyOf(await origins.GetClientUrlsAsync().ConfigureAwait(false));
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
}
