using System.Net;
using Microsoft.AspNetCore.Http;
using Sampan.Server.Options;

namespace Sampan.Server.WebConsole;

/// <summary>
/// Decides which web pages are the page of this cluster. A page is identified by its origin: scheme, host and port. A
/// host name counts only if it is in a client URL of a member. Otherwise, an attacker could let a name resolve first to
/// another server, and then to this one, and the page from the first one would have access. Any thread.
/// </summary>
internal sealed class PageOrigins(ServerOptions options, ClusterReadings cluster)
{
    private const string LocalHost = "localhost";

    /// <summary>Whether a request comes from a page that this member, or another one, has served.</summary>
    public async Task<bool> ContainsAsync(string origin, HttpContext http)
    {
        if (!Uri.TryCreate(origin, UriKind.Absolute, out var page) || page.Scheme is not ("http" or "https"))
        {
            return false;
        }

        return IsOwn(page, http) || IsTunneled(page, http.Request)
            || (await GetClientUrlsAsync().ConfigureAwait(false)).Exists(url => AreSame(url, page));
    }

    /// <summary>Returns the client URLs of all members that this member knows.</summary>
    public async Task<List<Uri>> GetClientUrlsAsync()
    {
        var members = await cluster.ReadRecordsAsync().ConfigureAwait(false);
        var urls = options.ClientUrls.Union(members.SelectMany(member => member.ClientURLs), StringComparer.Ordinal);
        return [.. urls.Select(url => new Uri(url))];
    }

    // A page on localhost that calls its own address has come through the same tunnel. No name is involved that an
    // attacker could point here.
    private static bool IsTunneled(Uri page, HttpRequest request) => IsLocal(page) && request.IsHttps == IsTls(page)
        && string.Equals(page.Authority, request.Host.Value, StringComparison.OrdinalIgnoreCase);

    // Whether the page is at an address at which this member listens.
    private bool IsOwn(Uri page, HttpContext http)
    {
        if (IsLocal(page))
        {
            return options.ClientEndpoints.Any(endpoint => endpoint.Port == page.Port
                && options.TlsClientEndpoints.Contains(endpoint) == IsTls(page)
                && (IPAddress.IsLoopback(endpoint.Address)
                    || endpoint.Address.Equals(IPAddress.Any) || endpoint.Address.Equals(IPAddress.IPv6Any)));
        }

        // A member that listens at all addresses learns the one that was used from the connection.
        var (address, connection) = (http.Connection.LocalIpAddress, http.Connection);
        address = address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address;
        return IPAddress.TryParse(UrlHost.Of(page), out var host) && host.Equals(address)
            && page.Port == connection.LocalPort && http.Request.IsHttps == IsTls(page);
    }

    // Browsers resolve localhost themselves, so it is the same as its addresses.
    private static bool AreSame(Uri url, Uri page) => url.Port == page.Port && IsTls(url) == IsTls(page)
        && ((IsLocal(url) && IsLocal(page)) || string.Equals(url.IdnHost, page.IdnHost, StringComparison.Ordinal));

    private static bool IsLocal(Uri url) => string.Equals(url.IdnHost, LocalHost, StringComparison.Ordinal)
        || (IPAddress.TryParse(UrlHost.Of(url), out var address) && IPAddress.IsLoopback(address));

    private static bool IsTls(Uri url) => string.Equals(url.Scheme, Uri.UriSchemeHttps, StringComparison.Ordinal);
}
