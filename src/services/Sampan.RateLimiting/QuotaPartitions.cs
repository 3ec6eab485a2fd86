using System.Net;
using System.Net.Sockets;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan;

/// <summary>Functions for <c>AddQuota</c> that give each user, tenant or address the limit of a quota.</summary>
public static class QuotaPartitions
{
    private const int NetworkBytes = 8;

    /// <summary>
    /// Returns the ID of the authenticated user, or else the name. Call <c>UseAuthentication</c> and
    /// <c>UseAuthorization</c> before <c>UseRateLimiter</c>, or users share one limit: only the second one
    /// authenticates the users of other schemes than the default one.
    /// </summary>
    public static string? User(HttpContext request) =>
        request.User.FindFirstValue(ClaimTypes.NameIdentifier)
        ?? request.User.FindFirstValue("sub")
        ?? request.User.Identity?.Name;

    /// <summary>Returns the name of the <see cref="CurrentTenant"/>.</summary>
    public static string? Tenant(HttpContext request) =>
        request.RequestServices.GetRequiredService<CurrentTenant>().Name;

    /// <summary>
    /// Returns the client's address. For IPv6, it returns the /64 network, because one client has all of its addresses.
    /// Behind a proxy, call <c>UseForwardedHeaders</c> before <c>UseRateLimiter</c>.
    /// </summary>
    public static string? Address(HttpContext request)
    {
        var address = request.Connection.RemoteIpAddress;
        if (address is not { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false })
        {
            return address?.MapToIPv4().ToString();
        }

        var bytes = address.GetAddressBytes();
        bytes.AsSpan(NetworkBytes).Clear();
        return $"{new IPAddress(bytes)}/64";
    }
}
