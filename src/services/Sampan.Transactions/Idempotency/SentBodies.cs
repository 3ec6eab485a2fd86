using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Sampan.Idempotency;

/// <summary>Watches the body of each request with an idempotency key, before its endpoint reads it.</summary>
internal sealed class SentBodies : IStartupFilter
{
    /// <inheritdoc/>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
        application => next(application.Use(CallAsync));

    private static Task CallAsync(HttpContext http, RequestDelegate next)
    {
        if (http.Request.Headers.ContainsKey(RequestKey.HeaderName))
        {
            SentBody.Watch(http);
        }

        return next(http);
    }
}
