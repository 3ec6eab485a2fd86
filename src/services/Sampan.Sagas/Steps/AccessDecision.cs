using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Sampan.Tenants;

namespace Sampan.Steps;

/// <summary>Refuses an endpoint that trusts its callers, if the application has not decided who may call it.</summary>
internal static class AccessDecision
{
    /// <summary>
    /// Checks the endpoints when they are built, after the conventions of their groups and their attributes were
    /// applied. <see cref="EarlyEndpoints"/> builds them during the start.
    /// </summary>
    /// <param name="endpoints">The endpoints.</param>
    /// <param name="method">The method that the application has called.</param>
    /// <param name="power">What a caller can do.</param>
    public static TBuilder Require<TBuilder>(TBuilder endpoints, string method, string power)
        where TBuilder : IEndpointConventionBuilder
    {
        endpoints.Finally(endpoint =>
        {
            if (!IsDecided(endpoint))
            {
                var route = (endpoint as RouteEndpointBuilder)?.RoutePattern.RawText ?? endpoint.DisplayName;
                throw new InvalidOperationException(
                    $"The endpoint {route} has no authorization policy, so any caller could {power}. Call "
                    + $"RequireAuthorization on the result of {method} or on its route group. If the network or your "
                    + "own middleware protects the endpoint, call AllowAnonymous instead.");
            }

            EndpointAuthorization.Enforce(endpoint);
        });
        return endpoints;
    }

    /// <summary>Returns the attributes of a class that decide about access, such as <c>[Authorize]</c>.</summary>
    public static object[] AttributesOf(Type type) => Array.FindAll(type.GetCustomAttributes(inherit: true), Decides);

    private static bool Decides<T>(T metadata) =>
        metadata is IAuthorizeData or AuthorizationPolicy or IAuthorizationRequirementData or IAllowAnonymous;

    private static bool IsDecided(EndpointBuilder endpoint) => endpoint.Metadata.Any(Decides)
        || endpoint.ApplicationServices.GetService<IOptions<AuthorizationOptions>>()?.Value.FallbackPolicy is not null;
}
