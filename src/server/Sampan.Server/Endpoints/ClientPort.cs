using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.Answers;
using Sampan.Etcd;
using Sampan.Grpc;
using Sampan.Server.KeyValues;
using Sampan.Server.Parts;
using Sampan.Server.WebConsole;

namespace Sampan.Server.Endpoints;

/// <summary>
/// Builds the web application of the client ports, with gRPC services, their JSON gateway and plain HTTP endpoints.
/// </summary>
internal static class ClientPort
{
    // As in etcd, the transport accepts 512 KiB more than the limit, so that the service can answer with a precise
    // error.
    private const int ReceiveOverheadBytes = 512 * 1024;

    /// <summary>Builds an application that does not run yet. It takes over the listening sockets.</summary>
    public static WebApplication Build(
        MemberCore member,
        ClientSockets sockets,
        ClientPortTls? tls,
        IReadOnlyList<GrpcServiceDefinition> services,
        GrpcHealth health,
        ClusterPage? page,
        RequestDelegate answerHttp)
    {
        var (options, memory, logs, time) = (member.Options, member.Memory, member.Logs, member.Time);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(logs);
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        var kestrelOptions = new GrpcKestrelOptions
        {
            ConnectionsMax = member.Resources.ConnectionsMax,
            StreamsPerConnectionMax = options.StreamsPerConnectionMax,
        };
        builder.WebHost.UseGrpcKestrel(kestrelOptions);
        builder.WebHost.UseSockets(transport => transport.CreateBoundListenSocket = sockets.Take);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.ConfigureEndpointDefaults(listen =>
            {
                // A connection with HTTP/1.1 passes a second, internal endpoint.
                if (listen.IPEndPoint is not null)
                {
                    listen.Use(next => connection => member.Resources.CountAsync(connection, next));
                }
            });
            foreach (var endpoint in options.ClientEndpoints)
            {
                if (tls is not null && options.TlsClientEndpoints.Contains(endpoint))
                {
                    kestrel.Listen(endpoint, listen =>
                    {
                        tls.Use(listen);
                        listen.UseGrpcOverTls(time);
                    });
                }
                else
                {
                    kestrel.ListenGrpc(endpoint, kestrelOptions, time);
                }
            }
        });
        var app = builder.Build();
        var calls = new GrpcServerOptions
        {
            ReceiveBytesMax = options.RequestBytesMax + ReceiveOverheadBytes,
            HasClientNames = options.AreCertificatesUsers,
            RefusalTrailers = new FailedCall(ClientLimits.Refuse(string.Empty)).Trailers,
        };
        page?.AddTo(app);
        app.UseGrpc(services, memory.Fit(calls), time, health, GatewayOf(member, page), member.Responses);
        app.Run(answerHttp);
        return app;
    }

    private static JsonGateway GatewayOf(MemberCore member, ClusterPage? page)
    {
        var gateway = EtcdGateway.Build();
        return gateway with
        {
            Origins = member.Options.Origins,
            Methods = new Dictionary<string, string>(
                gateway.Methods.Concat(page is null ? [] : ConsoleService.Paths), StringComparer.Ordinal)
            {
                ["/v3/groups/read"] = "sampan.v1.Groups/Read",
            },
        };
    }
}
