using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Sampan.Endpoints;

/// <summary>
/// Refuses requests that are meant for another service. Callers keep using instances whose records have disappeared,
/// and this program may have got the address of one.
/// </summary>
internal sealed class ServiceNameGuard(string service) : IStartupFilter
{
    /// <summary>The header with which a request names its service, and a refusal names the actual one.</summary>
    public const string Header = "Sampan-Service";

    /// <inheritdoc/>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(
        inner => http =>
        {
            // An application that passes all headers on must not pass this one.
            if (!http.Request.Headers.Remove(Header, out var meant)
                || service.Equals(meant, StringComparison.OrdinalIgnoreCase))
            {
                return inner(http);
            }

            http.Response.StatusCode = StatusCodes.Status421MisdirectedRequest;
            http.Response.Headers[Header] = service;
            return Task.CompletedTask;
        }));
}
