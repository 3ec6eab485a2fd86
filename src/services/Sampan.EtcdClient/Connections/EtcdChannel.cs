using System.Net.Security;
using Grpc.Net.Client;

namespace Sampan.Connections;

/// <summary>Creates channels to members of a cluster.</summary>
internal static class EtcdChannel
{
    /// <summary>etcd closes connections whose client sends pings more often than every 5 seconds.</summary>
    public static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan _connectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Creates a channel over one HTTP/2 connection. It connects with the first call, and again with the next call
    /// after the connection was lost. It never uses a proxy.
    /// </summary>
    /// <param name="member">Scheme, host and port of the member.</param>
    /// <param name="tls">Certificates for a member with https. Null: the authorities of the system.</param>
    /// <param name="receiveBytesMax">The largest response in bytes; null: any.</param>
    /// <param name="pingInterval">
    /// How often pings check that the member answers. Infinite: the caller notices it itself, which needs half the
    /// processor time in an idle program.
    /// </param>
    public static GrpcChannel Create(
        Uri member, SslClientAuthenticationOptions? tls, int? receiveBytesMax, TimeSpan pingInterval)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            // Calls to the cluster are not part of the caller's trace.
            ActivityHeadersPropagator = null,
            ConnectTimeout = _connectTimeout,
            KeepAlivePingDelay = pingInterval,
            KeepAlivePingTimeout = pingInterval,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
        };
        if (tls is not null)
        {
            RenewedTls.Apply(tls, handler);
        }

        // With an HttpClient instead of the handler, the channel has no load balancer. The load balancer would refuse
        // calls for up to two minutes after failed attempts to connect, although the server runs again.
        return GrpcChannel.ForAddress(member, new GrpcChannelOptions
        {
            HttpClient = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan },
            DisposeHttpClient = true,
            MaxReceiveMessageSize = receiveBytesMax,
        });
    }
}
