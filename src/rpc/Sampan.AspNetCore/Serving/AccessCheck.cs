using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Sampan.Serving;

/// <summary>
/// Refuses all calls, and warns once, if the application has not decided who may call the services of its store. It
/// cannot refuse to start, because routing builds the endpoints at the first request.
/// </summary>
internal sealed class AccessCheck(IServiceProvider services)
{
    private const string PermissionDenied = "7";

    private bool _hasWarned;

    /// <summary>Checks an endpoint after all conventions were applied. Routing can build it several times.</summary>
    public void Check(EndpointBuilder endpoint)
    {
        // gRPC also adds endpoints for unknown services.
        var path = (endpoint as RouteEndpointBuilder)?.RoutePattern.RawText;
        if (path?.Contains("sampan.v1.", StringComparison.Ordinal) != true)
        {
            return;
        }

        if (endpoint.Metadata.Any(
                one => one is IAuthorizeData or AuthorizationPolicy or IAuthorizationRequirementData or IAllowAnonymous)
            || services.GetService<IOptions<AuthorizationOptions>>()?.Value.FallbackPolicy is not null)
        {
            EndpointAuthorization.Enforce(endpoint);
            return;
        }

        endpoint.RequestDelegate = RefuseAsync;
        if (!_hasWarned)
        {
            _hasWarned = true;
            Log.UndecidedAccess(services.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan"));
        }
    }

    private static Task RefuseAsync(HttpContext context)
    {
        context.Response.ContentType = "application/grpc";
        context.Response.Headers.GrpcStatus = PermissionDenied;
        context.Response.Headers.GrpcMessage = "MapSampan needs RequireAuthorization or AllowAnonymous";
        return Task.CompletedTask;
    }
}
