using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Inbox;
using Sampan.Tenants;

namespace Sampan.Idempotency;

/// <summary>The idempotency key of one arrival of a request, with its user and what the request asks for.</summary>
/// <remarks>The inbox stores <c>1 FINGERPRINT RESULT</c>. For code without a result, the last field is empty.</remarks>
internal sealed class RequestKey
{
    /// <summary>The header with the key.</summary>
    public const string HeaderName = "Idempotency-Key";

    private const int LengthMax = 255;
    private const string Format = "1";

    private readonly string _key;
    private readonly string _operation;
    private readonly string _request;

    private RequestKey(string key, string operation, string request)
    {
        _key = key;
        _operation = operation;
        _request = request;
    }

    private Task<string> User { get; init; } = Task.FromResult(string.Empty);

    private Arrival Arrival { get; init; } = new();

    private SentBody? Body { get; init; }

    /// <summary>Reads the key from the header of the current HTTP request.</summary>
    public static RequestKey OfHeader(IServiceProvider caller, string? user)
    {
        var http = HttpOf(caller) ?? throw new InvalidOperationException(
            "WithIdempotencyHeader needs an HTTP request. Elsewhere, pass the key to WithIdempotencyKey.");

        // The draft of the IETF puts the key in quotes, and most clients omit them.
        var values = http.Request.Headers[HeaderName];
        var key = Check(values is [{ } only] ? only.Trim().Trim('"') : null, $"header {HeaderName}");
        var target = $"{http.Request.Method} {http.Request.PathBase}{http.Request.Path}{http.Request.QueryString}";
        return new(key, operation: string.Empty, target)
        {
            User = KeyUsers.FindAsync(http, user),
            Arrival = caller.GetRequiredService<Arrivals>().OfRequest(http),
            Body = SentBody.Of(http),
        };
    }

    /// <summary>Takes a key that the application states.</summary>
    public static RequestKey Of(IServiceProvider caller, string operation, string? key, string request, string? user)
    {
        var http = HttpOf(caller);
        return new(Check(key, "idempotency key"), operation, request)
        {
            User = KeyUsers.FindAsync(http, user),
            Arrival = caller.GetRequiredService<Arrivals>().OfScope(http, caller),
        };
    }

    /// <summary>Returns the stored form of a result.</summary>
    public static string Store(string fingerprint, string result) => $"{Format} {fingerprint} {result}";

    /// <summary>Returns what the inbox records for the request in a tenant.</summary>
    /// <remarks>Many users of a map with numbered shards have the same inbox, so their names count too.</remarks>
    public async Task<InboxCall> CallForAsync(Tenant? tenant)
    {
        var hash = HashOf(await User.ConfigureAwait(false), _operation, _key);
        return Arrival.CallFor(HashOf(hash, tenant?.Name, tenant?.Identity));
    }

    /// <summary>Returns the hash of the request, which each retry must have.</summary>
    public async Task<string> ReadFingerprintAsync(CancellationToken stop) =>
        Body is null ? HashOf(_request) : HashOf(_request, await Body.HashAsync(stop).ConfigureAwait(false));

    /// <summary>Returns the result in a stored form. Throws if it belongs to a different request.</summary>
    public string Load(string fingerprint, string? stored)
    {
        if (stored?.Split(' ', 3) is not [Format, var first, var result])
        {
            throw new InvalidOperationException(
                "The inbox has the idempotency key, but no result that this version can read.");
        }

        return string.Equals(first, fingerprint, StringComparison.Ordinal) ? result : throw RefuseReuse();
    }

    private static HttpContext? HttpOf(IServiceProvider caller) =>
        caller.GetRequiredService<IHttpContextAccessor>().HttpContext;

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

    private static string HashOf(params string?[] parts)
    {
        var text = string.Join('/', parts.Select(part => Uri.EscapeDataString(part ?? string.Empty)));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    private IdempotencyKeyException RefuseReuse() => new(
        $"The idempotency key \"{PlainText.Name(_key)}\" belongs to a different request. Use a new key for each "
        + "request, and the same key only for its retries.")
    {
        IsReused = true,
    };
}
