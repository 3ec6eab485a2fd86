using System.Net;
using Microsoft.AspNetCore.Http;

namespace Sampan.Server.Gateways.Consul;

/// <summary>Keeps the pages in a browser from using a gateway that the browser can reach.</summary>
internal static class WebPages
{
    /// <summary>Returns why a request is refused; null if it cannot be that of a page.</summary>
    public static string? FindRefusal(HttpContext http)
    {
        var request = http.Request;
        if (request.Headers.Origin.Count > 0 || $"{request.Headers["Sec-Fetch-Site"]}" is "cross-site" or "same-site")
        {
            return "web pages may not use this API.";
        }

        // A page whose own name now resolves to this computer (DNS rebinding) sends neither header with a GET request.
        var address = http.Connection.LocalIpAddress;
        address = address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address;
        if (address is not null && IPAddress.IsLoopback(address) && CanBePublic(request.Host.Host))
        {
            return $"the header Host is \"{request.Host.Host}\"; on a loopback address, it must be an "
                + "IP address or a name without dots, such as localhost, because web pages may not use this API.";
        }

        return null;
    }

    // Browsers resolve the names below localhost themselves.
    private static bool CanBePublic(string host) => host.Contains('.', StringComparison.Ordinal)
        && !IPAddress.TryParse(host, out _) && !host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase);
}
