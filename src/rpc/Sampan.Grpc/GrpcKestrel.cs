using System.Net;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Grpc.Hosting;

namespace Sampan.Grpc;

/// <summary>Configures Kestrel for gRPC.</summary>
internal static class GrpcKestrel
{
    /// <summary>
    /// Sets up Kestrel for a host: limits by <see cref="Configure"/>, and what <see cref="ListenGrpc"/> needs.
    /// Endpoints are added by the caller, with <c>ConfigureKestrel</c>.
    /// </summary>
    /// <exception cref="ArgumentException">An option is invalid. The message names it.</exception>
    public static IWebHostBuilder UseGrpcKestrel(this IWebHostBuilder host, GrpcKestrelOptions options)
    {
        options.Validate();
        return host
            .UseKestrel(kestrel => Configure(kestrel, options))
            .ConfigureServices(services =>
                services.AddSingleton<IConnectionListenerFactory>(new HandOverListenerFactory()));
    }

    /// <summary>
    /// Sets limits and keep-alive: no limit for request bodies (messages have their own), no minimum data rates
    /// (streams can be silent for hours), and the numbers of connections and calls that the options give. Kestrel
    /// refuses some calls that other gRPC servers answer, and this makes it accept them:
    /// <list type="bullet">
    /// <item>An <c>:authority</c> that is no host, such as the raw target <c>http://host:port</c> that clients send. It
    /// is read as <c>authority.invalid</c>.</item>
    /// <item>Values of other headers that are not UTF-8. All are read as Latin-1, unless a <see
    /// cref="KestrelServerOptions.RequestHeaderEncodingSelector"/> that was set before returns an encoding. A selector
    /// that is set afterwards undoes both.</item>
    /// <item>A <c>:scheme</c> that differs from the connection's. Proxies that end TLS send the <c>https</c> of their
    /// client.</item>
    /// </list>
    /// </summary>
    /// <exception cref="ArgumentException">An option is invalid. The message names it.</exception>
    public static void Configure(KestrelServerOptions kestrel, GrpcKestrelOptions options)
    {
        options.Validate();
        kestrel.AddServerHeader = false;
        var others = kestrel.RequestHeaderEncodingSelector;
        kestrel.RequestHeaderEncodingSelector = name =>
            string.Equals(name, ":authority", StringComparison.Ordinal)
                ? AuthorityEncoding.Instance
                : others(name) ?? Encoding.Latin1;
        kestrel.AllowAlternateSchemes = true;
        var limits = kestrel.Limits;
        limits.MaxRequestBodySize = null;
        limits.MinRequestBodyDataRate = null;
        limits.MinResponseDataRate = null;
        limits.MaxConcurrentConnections = options.ConnectionsMax;
        limits.KeepAliveTimeout = options.IdleTimeout;
        limits.Http2.KeepAlivePingDelay = options.KeepAlivePingDelay;
        limits.Http2.KeepAlivePingTimeout = options.KeepAlivePingTimeout;
        limits.Http2.MaxStreamsPerConnection = options.StreamsPerConnectionMax;
        limits.Http2.InitialConnectionWindowSize = options.ConnectionWindowBytes;
        limits.Http2.InitialStreamWindowSize = options.StreamWindowBytes;
    }

    /// <summary>
    /// Listens without TLS on one port for HTTP/2 with prior knowledge, which gRPC clients use, and for HTTP/1.1, which
    /// curl and scrapers use. Kestrel distinguishes the protocols only with TLS. So the first bytes of a connection are
    /// checked here: if it does not start with the preface of HTTP/2, it is passed to a second, internal endpoint for
    /// HTTP/1.1. The list of server addresses contains this endpoint as <c>http://http1.invalid</c>, after the real
    /// one. With TLS, use Kestrel's own <c>Listen</c>, <c>UseHttps</c> and <c>Http1AndHttp2</c> instead. Requires
    /// <see cref="UseGrpcKestrel"/>.
    /// </summary>
    /// <param name="kestrel">Kestrel's options.</param>
    /// <param name="endpoint">The address to listen on. Port 0 selects a free port.</param>
    /// <param name="options">The time after which a connection without data is closed.</param>
    /// <param name="time">The clock for this time.</param>
    /// <exception cref="ArgumentException">An option is invalid. The message names it.</exception>
    public static void ListenGrpc(
        this KestrelServerOptions kestrel,
        IPEndPoint endpoint,
        GrpcKestrelOptions options,
        TimeProvider time)
    {
        options.Validate();
        var inner = new HandOverEndPoint();
        kestrel.Listen(endpoint, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            listen.Use(next =>
            {
                ConnectionDelegate http2 = connection => ServeHttp2Async(connection, next, time);
                var setup = new SnifferSetup(http2, inner, options.PrefaceTimeout, time);
                return connection => ProtocolSniffer.RunAsync(connection, setup);
            });
        });

        // Added second, so that the first address of the server is the one that clients can reach.
        kestrel.Listen(inner, listen => listen.Protocols = HttpProtocols.Http1);
    }

    /// <summary>Treats HTTP/2 as <see cref="ListenGrpc"/> does, on an endpoint after its <c>UseHttps</c>.</summary>
    public static void UseGrpcOverTls(this ListenOptions listen, TimeProvider time) =>
        listen.Use(next => connection =>
        {
            var protocol = connection.Features.Get<ITlsApplicationProtocolFeature>()?.ApplicationProtocol ?? default;
            return protocol.Span.SequenceEqual("h2"u8)
                ? ServeHttp2Async(connection, next, time)
                : next(connection);
        });

    private static Task ServeHttp2Async(ConnectionContext connection, ConnectionDelegate next, TimeProvider time) =>
        LingeringClose.RunAsync(connection, lingering => PacedTransport.RunAsync(lingering, next, time), time);
}
