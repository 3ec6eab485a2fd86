using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Sampan.Requests;

namespace Sampan.Endpoints;

/// <summary>
/// Refuses requests that are meant for another service. Callers keep using instances whose records have disappeared,
/// and this program may have got the address of one.
/// </summary>
internal sealed class ServiceNameGuard(string service) : IStartupFilter
{
    /// <inheritdoc/>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(
        inner => http =>
        {
            // An application that passes all headers on must not pass this one.
            if (!http.Request.Headers.Remove(SendTracker.ServiceHeader, out var meant)
                || service.Equals(meant, StringComparison.OrdinalIgnoreCase))
            {
                return inner(http);
            }

            http.Response.StatusCode = StatusCodes.Status421MisdirectedRequest;
            http.Response.Headers[SendTracker.ServiceHeader] = service;
            return Task.CompletedTask;
        }));
}
