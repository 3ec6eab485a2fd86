using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Serving;

namespace Sampan;

/// <summary>Makes the groups of a program's store available to programs without a store.</summary>
public static class SampanEndpointExtensions
{
    /// <summary>
    /// Maps the gRPC service that <c>SampanClient</c> and the command <c>sampan group</c> use. It proposes commands,
    /// reads, and changes the members of all groups of the store, so restrict it: on the returned object, for example
    /// with <c>RequireAuthorization("operators")</c>. If the program calls <c>AddKeyValues</c>, it also maps the
    /// service <c>Kv</c> for programs in other languages.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Without a policy, all callers have full access, and the log has a warning. If that is intended, call
    /// <c>AllowAnonymous()</c> on the returned object. With <see cref="SampanOptions.Strict"/>, all calls are refused
    /// until the program has made one of these choices.
    /// </para>
    /// <para>
    /// The program has called <c>builder.AddSampan()</c> and <c>builder.Services.AddGrpc()</c>. The paths of the
    /// services begin with <c>/sampan.v1.</c>; other endpoints keep theirs.
    /// </para>
    /// <para>
    /// Without TLS, a port of Kestrel serves either HTTP/1.1 or HTTP/2, and gRPC needs HTTP/2. Then give it a port of
    /// its own: <c>"Kestrel": { "Endpoints": { "Grpc": { "Url": "http://*:8080", "Protocols": "Http2" } } }</c>.
    /// </para>
    /// </remarks>
    /// <exception cref="InvalidOperationException">There is no store, or gRPC was not added.</exception>
    public static IEndpointConventionBuilder MapSampan(this IEndpointRouteBuilder endpoints)
    {
        var services = endpoints.ServiceProvider.GetService<IServiceProviderIsService>();
        if (services?.IsService(typeof(SampanStore)) == false)
        {
            throw new InvalidOperationException("MapSampan needs a store. Call AddSampan on the builder first.");
        }

        // What the caller requires applies to both services.
        var both = endpoints.MapGroup(string.Empty);
        both.MapGrpcService<GroupService>();
        if (services?.IsService(typeof(KeyValueStore)) == true)
        {
            both.MapGrpcService<KvService>();
        }

        ((IEndpointConventionBuilder)both).Finally(new AccessCheck(endpoints.ServiceProvider).Check);
        return both;
    }
}
