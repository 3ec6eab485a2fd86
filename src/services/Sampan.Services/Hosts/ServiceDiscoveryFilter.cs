using Grpc.Net.ClientFactory;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery.Http;
using Sampan.Endpoints;

namespace Sampan.Hosts;

/// <summary>
/// Lets all clients find services by their names. <c>AddServiceDiscovery</c> would also disable the load balancer of
/// all gRPC clients, which then refuse addresses like <c>sampan:///payments</c>.
/// </summary>
internal sealed class ServiceDiscoveryFilter(
    IServiceDiscoveryHttpMessageHandlerFactory handlers, IOptionsMonitor<GrpcClientFactoryOptions> grpc)
    : IHttpMessageHandlerBuilderFilter
{
    // With this property, a gRPC channel leaves connections to its handlers. AddServiceDiscovery sets it too.
    private const string WithoutChannelBalancer = "__GrpcLoadBalancingDisabled";

    /// <inheritdoc/>
    public Action<HttpMessageHandlerBuilder> Configure(Action<HttpMessageHandlerBuilder> next) => builder =>
    {
        next(builder);

        // The channel would look for http://basket in DNS before any handler sees the call.
        if (builder.PrimaryHandler is SocketsHttpHandler sockets
            && grpc.Get(builder.Name).Address is { Scheme: "http" or "https", IsDefaultPort: true } address
            && RegistryEndpointProviderFactory.CanBeService(address.Host))
        {
            sockets.Properties[WithoutChannelBalancer] = true;
        }

        builder.PrimaryHandler = handlers.CreateHandler(builder.PrimaryHandler);
    };
}
