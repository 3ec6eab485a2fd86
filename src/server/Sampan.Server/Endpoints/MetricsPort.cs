using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Server.Options;

namespace Sampan.Server.Endpoints;

/// <summary>
/// Builds the web application of the ports for health and metrics. They are separate, so that clients cannot use up
/// their connections, and probes need no access to the client ports.
/// </summary>
internal static class MetricsPort
{
    // Some probes and scrapers.
    private const int ConnectionsMax = 64;

    /// <summary>
    /// Builds an application that does not run yet. It takes over the listening sockets. Returns null if there are no
    /// such ports.
    /// </summary>
    public static WebApplication? Build(
        ServerOptions options, ClientSockets sockets, ClientPortTls? tls, RequestDelegate answer, ILoggerFactory logs)
    {
        if (options.MetricsEndpoints.Count == 0)
        {
            return null;
        }

        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(logs);
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        builder.WebHost.UseKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = ConnectionsMax;
            foreach (var endpoint in options.MetricsEndpoints)
            {
                kestrel.Listen(endpoint, listen =>
                {
                    if (options.TlsMetricsEndpoints.Contains(endpoint))
                    {
                        tls?.Use(listen);
                    }
                });
            }
        });
        builder.WebHost.UseSockets(transport => transport.CreateBoundListenSocket = sockets.Take);
        var app = builder.Build();
        app.Run(answer);
        return app;
    }
}
