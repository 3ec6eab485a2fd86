using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan;

/// <summary>
/// Lets an endpoint apply its own authorization policy. If an application lacks <c>UseAuthorization</c>, ASP.NET Core
/// fails the requests of an endpoint with <c>[Authorize]</c>, but silently ignores a fallback policy.
/// </summary>
/// <remarks>Sampan.AspNetCore and Sampan.Sagas both compile this file, because neither references the other.</remarks>
internal static class EndpointAuthorization
{
    // ASP.NET Core's middleware sets this item. If its name changed, the policy would only be evaluated twice.
    private const string Checked = "__AuthorizationMiddlewareWithEndpointInvoked";

    /// <summary>Adds the check to an endpoint with a decision about access. Call it after all conventions.</summary>
    public static void Enforce(EndpointBuilder endpoint)
    {
        if (endpoint.RequestDelegate is not { } next || endpoint.Metadata.Any(one => one is IAllowAnonymous))
        {
            return;
        }

        endpoint.RequestDelegate = http => http.Items.ContainsKey(Checked) ? next(http) : AuthorizeAsync(http, next);
    }

    private static Task AuthorizeAsync(HttpContext http, RequestDelegate next) =>
        new AuthorizationMiddleware(next, http.RequestServices.GetRequiredService<IAuthorizationPolicyProvider>())
            .Invoke(http);
}
