using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;

namespace Sampan.Idempotency;

/// <summary>Decides which uses of an idempotency key belong to the same <see cref="Arrival"/>. Any thread.</summary>
/// <param name="root">The services of the application.</param>
internal sealed class Arrivals(IServiceProvider root)
{
    // Guards the features of requests, whose code can run several transactions in parallel.
    private readonly Lock _gate = new();

    /// <summary>Returns the arrival of an HTTP request.</summary>
    public Arrival OfRequest(HttpContext http) => Find(http, http);

    /// <summary>Returns the arrival for a key that the application states.</summary>
    /// <remarks>
    /// A job and a WebSocket serve many requests, so each of their uses can be a retry. A hub, a stream or a batch
    /// separates its requests with scopes.
    /// </remarks>
    public Arrival OfScope(HttpContext? http, IServiceProvider caller)
    {
        if (http is null || http.WebSockets.IsWebSocketRequest)
        {
            return new Arrival();
        }

        return caller == root || caller == http.RequestServices ? OfRequest(http) : Find(http, caller);
    }

    private Arrival Find<TOwner>(HttpContext http, TOwner owner)
        where TOwner : class
    {
        lock (_gate)
        {
            if (http.Features.Get<ConditionalWeakTable<object, Arrival>>() is not { } arrivals)
            {
                arrivals = [];
                http.Features.Set(arrivals);
            }

            return arrivals.GetValue(owner, _ => new Arrival());
        }
    }
}
