using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Sampan;
using Sampan.Serving;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Connects the groups of a store, or those of a client, with the requests of a web service.</summary>
public static class SampanApplicationBuilderExtensions
{
    /// <summary>
    /// Answers requests with problem details (RFC 9457) if an endpoint throws one of these exceptions, so that
    /// endpoints need no <c>catch</c>. Call it before other middleware that writes answers.
    /// </summary>
    /// <remarks>
    /// <para>
    /// 409: a command refused itself (<see cref="CommandException"/>). 413: a command, key, value or write is too
    /// large. 400: a key or write is empty.
    /// </para>
    /// <para>
    /// 503, with <c>Retry-After</c>: the request has no effect and can be repeated, for example because no leader is
    /// known. 504: it may still take effect.
    /// </para>
    /// <para>Failures that need a correction of the program or of the cluster remain exceptions.</para>
    /// </remarks>
    public static IApplicationBuilder UseSampanProblemDetails(this IApplicationBuilder app) =>
        app.Use(ProblemAnswers.InvokeAsync);

    /// <summary>
    /// Maps the gRPC service that <c>SampanClient</c> and the command <c>sampan group</c> use. It proposes commands,
    /// reads, and changes the members of all groups of the store, so restrict it: on the returned object, for example
    /// with <c>RequireAuthorization("operators")</c>. If the program calls <c>AddKeyValues</c>, it also maps the
    /// service <c>Kv</c> for programs in other languages.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Without a policy, all calls are refused. If the network protects the port, call <c>AllowAnonymous()</c> on the
    /// returned object.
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
            both.MapGrpcService<KeyValueService>();
        }

        ((IEndpointConventionBuilder)both).Finally(new AccessCheck(endpoints.ServiceProvider).Check);
        return both;
    }
}
