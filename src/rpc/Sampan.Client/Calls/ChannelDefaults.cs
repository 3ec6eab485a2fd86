using Grpc.Core;
using Grpc.Net.Client;

namespace Sampan.Calls;

/// <summary>What the client sets for a channel, unless the program sets it.</summary>
internal static class ChannelDefaults
{
    // The load balancer of Grpc.Net.Client refuses calls for up to two minutes after failed attempts to connect,
    // although the store runs again. This client chooses the address itself.
    private const string WithoutBalancer = "__GrpcLoadBalancingDisabled";

    private static readonly TimeSpan _connectTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _pingDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _reconnectDelay = TimeSpan.FromSeconds(1);

    /// <summary>Creates a handler that notices a lost connection, also while a long change is in progress.</summary>
    public static SocketsHttpHandler CreateHandler()
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectTimeout = _connectTimeout,
            KeepAlivePingDelay = _pingDelay,
            KeepAlivePingTimeout = _pingDelay,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            EnableMultipleHttp2Connections = true,

            // One HTTP request carries the requests of many callers, so its span would belong to no trace.
            ActivityHeadersPropagator = null,
        };
        handler.Properties[WithoutBalancer] = true;
        return handler;
    }

    /// <summary>Limits the pauses of the load balancer, which works if the program passes a handler.</summary>
    public static void Apply(GrpcChannelOptions options)
    {
        options.InitialReconnectBackoff = _reconnectDelay;
        options.MaxReconnectBackoff = _reconnectDelay;
    }

    /// <summary>A canceled call fails like all others, whatever the program has set.</summary>
    public static void ReportFailures(GrpcChannelOptions options) =>
        options.ThrowOperationCanceledOnCancellation = false;

    /// <summary>Creates a channel. It connects with the first call, and again after the connection was lost.</summary>
    public static GrpcChannel Create(string address, Action<GrpcChannelOptions>? configure) =>
        Create(address, configure, out _);

    /// <summary>The same. Also tells whether the channel can run code of the application for each call.</summary>
    public static GrpcChannel Create(string address, Action<GrpcChannelOptions>? configure, out bool callsApplication)
    {
        var options = new GrpcChannelOptions();
        Apply(options);
        configure?.Invoke(options);
        var hasCallCredentials = options.Credentials is { } credentials
            && credentials != ChannelCredentials.Insecure && credentials != ChannelCredentials.SecureSsl;
        callsApplication = hasCallCredentials || options.HttpClient is not null
            || options.HttpHandler is not (null or SocketsHttpHandler or HttpClientHandler);
        ReportFailures(options);
        if (options is { HttpHandler: null, HttpClient: null })
        {
            options.HttpHandler = CreateHandler();
            options.DisposeHttpClient = true;
        }

        return GrpcChannel.ForAddress(address, options);
    }
}
