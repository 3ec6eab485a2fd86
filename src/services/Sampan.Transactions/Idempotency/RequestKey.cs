using System.Collections.Concurrent;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Inbox;
using Sampan.Tenants;

namespace Sampan.Idempotency;

/// <summary>The idempotency key of one arrival of a request, with its user and what the request asks for.</summary>
internal sealed class RequestKey
{
    private const string HeaderName = "Idempotency-Key";
    private const int LengthMax = 255;

    // The claims that identify a caller, with and without the names that ASP.NET Core maps them to.
    private static readonly string[] _idClaims = [ClaimTypes.NameIdentifier, "sub", "client_id"];

    private readonly string _key;
    private readonly string _hash;
    private readonly Arrival _arrival;

    private RequestKey(string key, string user, string operation, string fingerprint, Arrival arrival)
    {
        _key = key;
        _hash = HashOf(user, operation, key);
        Fingerprint = fingerprint;
        _arrival = arrival;
    }

    /// <summary>The hash of the request, which each retry must have.</summary>
    public string Fingerprint { get; }

    /// <summary>Reads the key from the header of the current HTTP request.</summary>
    public static RequestKey OfHeader(IServiceProvider caller, string request, string? user)
    {
        var http = HttpOf(caller) ?? throw new InvalidOperationException(
            "WithIdempotencyHeader needs an HTTP request. Elsewhere, pass the key to WithIdempotencyKey.");

        // The draft of the IETF puts the key in quotes, and most clients omit them.
        var values = http.Request.Headers[HeaderName];
        var key = Check(values is [{ } only] ? only.Trim().Trim('"') : null, $"header {HeaderName}");
        var target = $"{http.Request.Method} {http.Request.PathBase}{http.Request.Path}{http.Request.QueryString}";
        return new(key, UserOf(http, user), operation: string.Empty, HashOf(target, request), ArrivalOf(http));
    }

    /// <summary>Takes a key that the application states.</summary>
    public static RequestKey Of(IServiceProvider caller, string operation, string? key, string request, string? user)
    {
        var http = HttpOf(caller);
        return new(Check(key, "idempotency key"), UserOf(http, user), operation, HashOf(request), new Arrival());
    }

    /// <summary>Returns what the inbox records for the request in a tenant.</summary>
    public InboxCall CallFor(Tenant? tenant) =>
        _arrival.CallFor(HashOf(_hash, tenant is { IsUser: false } ? tenant.Name : null, tenant?.Identity));

    /// <summary>Returns the error for a key that a different request has used.</summary>
    public IdempotencyKeyException RefuseReuse() => new(
        $"The idempotency key \"{PlainText.Name(_key)}\" belongs to a different request. Use a new key for each "
        + "request, and the same key only for its retries.")
    {
        IsReused = true,
    };

    private static HttpContext? HttpOf(IServiceProvider caller) =>
        caller.GetRequiredService<IHttpContextAccessor>().HttpContext;

    private static Arrival ArrivalOf(HttpContext http)
    {
        if (http.Features.Get<Arrival>() is not { } arrival)
        {
            arrival = new Arrival();
            http.Features.Set(arrival);
        }

        return arrival;
    }

    private static string Check(string? key, string name)
    {
        if (!string.IsNullOrWhiteSpace(key) && key.Length <= LengthMax)
        {
            return key;
        }

        var found = key is null ? "missing or repeated" : $"\"{PlainText.Name(key)}\"";
        throw new IdempotencyKeyException(
            $"The {name} is {found}; it must have 1 to {LengthMax} characters, such as a UUID.");
    }

    // Without a known user, two callers that choose the same key would get each other's results.
    private static string UserOf(HttpContext? http, string? user)
    {
        if (user is not null)
        {
            ArgumentException.ThrowIfNullOrWhiteSpace(user);
            return $"stated {user}";
        }

        if (http is null)
        {
            return string.Empty;
        }

        var identities = http.User.Identities.Where(identity => identity.IsAuthenticated).ToList();
        var claim = _idClaims.SelectMany(type => identities.Select(identity => identity.FindFirst(type)))
            .Concat(identities.Select(identity => identity.FindFirst(identity.NameClaimType)))
            .FirstOrDefault(one => !string.IsNullOrEmpty(one?.Value));
        return claim is not null
            ? $"claim {Uri.EscapeDataString(claim.Issuer)} {claim.Value}"
            : throw new InvalidOperationException(
                "An idempotency key belongs to its user, but the request has no authenticated user with an ID or a "
                + "name. Require authorization, or pass the caller's ID as the argument user. To let all callers "
                + "share their keys, pass user: \"anonymous\".");
    }

    private static string HashOf(params string?[] parts)
    {
        var text = string.Join('/', parts.Select(part => Uri.EscapeDataString(part ?? string.Empty)));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    // The calls of one arrival. An inbox would skip its second transaction as a retry, so both must have one call.
    private sealed class Arrival
    {
        private readonly ConcurrentDictionary<string, InboxCall> _calls = new(StringComparer.Ordinal);

        public InboxCall CallFor(string id) => _calls.GetOrAdd(id, InboxCall.OfRequest);
    }
}
