using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Idempotency;

/// <summary>
/// Names the user who owns an idempotency key. Otherwise, two callers that choose the same key would get each other's
/// results.
/// </summary>
internal static class KeyUsers
{
    // The claims that identify a caller, with and without the names that ASP.NET Core maps them to.
    private static readonly string[] _idClaims = [ClaimTypes.NameIdentifier, "sub", "client_id"];

    /// <summary>Returns the stated user, or that of the request. Throws at once if a request has none.</summary>
    public static Task<string> FindAsync(HttpContext? http, string? user)
    {
        if (user is not null)
        {
            ArgumentException.ThrowIfNullOrWhiteSpace(user);
            return Task.FromResult($"stated {user}");
        }

        if (http is null)
        {
            return Task.FromResult(string.Empty);
        }

        var identities = http.User.Identities.Where(identity => identity.IsAuthenticated).ToList();
        var claim = _idClaims.SelectMany(type => identities.Select(identity => identity.FindFirst(type)))
            .Concat(identities.Select(identity => identity.FindFirst(identity.NameClaimType)))
            .FirstOrDefault(one => !string.IsNullOrEmpty(one?.Value));
        return claim is not null
            ? DescribeAsync(http, claim)
            : throw new InvalidOperationException(
                "An idempotency key belongs to its user, but the request has no authenticated user with an ID or a "
                + "name. Require authorization, or pass the caller's ID as the argument user. To let all callers "
                + "share their keys, pass user: \"anonymous\".");
    }

    private static async Task<string> DescribeAsync(HttpContext http, Claim claim)
    {
        var scheme = await FindSchemeAsync(http, claim).ConfigureAwait(false);
        string?[] parts = [scheme, claim.Subject?.AuthenticationType, claim.Issuer, claim.Value];
        return $"claim {string.Join(' ', parts.Select(part => Uri.EscapeDataString(part ?? string.Empty)))}";
    }

    // The ticket of a policy names all its schemes, whichever has succeeded. Their handlers remember their results.
    private static async Task<string?> FindSchemeAsync(HttpContext http, Claim claim)
    {
        if (http.Features.Get<IAuthenticateResultFeature>()?.AuthenticateResult?.Ticket is not { } merged
            || http.RequestServices.GetService<IAuthenticationSchemeProvider>() is not { } schemes)
        {
            return null;
        }

        foreach (var name in merged.AuthenticationScheme.Split(';'))
        {
            if (await schemes.GetSchemeAsync(name).ConfigureAwait(false) is not null
                && (await http.AuthenticateAsync(name).ConfigureAwait(false)).Ticket is { } ticket
                && ticket.Principal.HasClaim(claim.Type, claim.Value))
            {
                return ticket.AuthenticationScheme;
            }
        }

        return null;
    }
}
