using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Grpc.Responses;
using Sampan.Grpc.Serving;

namespace Sampan.Grpc;

/// <summary>Adds gRPC services to a web application, including grpc.health.v1 and server reflection.</summary>
internal static class GrpcEndpoints
{
    /// <summary>
    /// Answers gRPC requests and passes all others to the next middleware. Should be the first middleware: then a call
    /// needs only one lookup of its path, and no routing. When the host begins to stop, streaming calls end with
    /// UNAVAILABLE.
    /// </summary>
    /// <param name="app">The application. Its services provide the logger and the host lifetime.</param>
    /// <param name="services">The services. Each may occur only once.</param>
    /// <param name="options">The limits for the calls.</param>
    /// <param name="time">The clock for deadlines.</param>
    /// <param name="health">The status for grpc.health.v1. If it is null, all services are always serving.</param>
    /// <param name="gateway">The methods that can be called with JSON too. If it is null, there are none.</param>
    /// <param name="responses">The budget of all responses. If it is null, it has the largest size.</param>
    /// <exception cref="ArgumentException">
    /// An option is invalid, a service occurs twice, or the gateway names a method that does not exist.
    /// </exception>
    public static void UseGrpc(
        this IApplicationBuilder app,
        IReadOnlyList<GrpcServiceDefinition> services,
        GrpcServerOptions options,
        TimeProvider time,
        GrpcHealth? health = null,
        JsonGateway? gateway = null,
        ResponseBudget? responses = null)
    {
        var logger = app.ApplicationServices.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan.Grpc");
        var stopping = app.ApplicationServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var all = WithOwn(services, health ?? new GrpcHealth());
        var dispatcher = new GrpcDispatcher(all, gateway, options, time, logger, stopping)
        {
            Responses = responses ?? new ResponseBudget(ResponseBudget.TotalBytesMax, time),
        };
        app.Use(next => http => dispatcher.InvokeAsync(http, next));
    }

    private static List<GrpcServiceDefinition> WithOwn(IReadOnlyList<GrpcServiceDefinition> services, GrpcHealth health)
    {
        List<GrpcServiceDefinition> all = [.. services, HealthService.Build(health)];
        all.AddRange(ReflectionService.Build(all));
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var service in all)
        {
            if (!names.Add(service.Descriptor.FullName))
            {
                throw new ArgumentException($"{service.Descriptor.FullName} occurs twice.", nameof(services));
            }
        }

        health.Serve(names);
        return all;
    }
}
