using Microsoft.Extensions.ServiceDiscovery;
using Microsoft.Extensions.ServiceDiscovery.Http;
using Sampan.Balancing;
using Sampan.Connections;

namespace Sampan.Endpoints;

/// <summary>
/// Sends requests for a registered name to the instance that its balancer selects. It takes the place of .NET's
/// handler, whose round robin cannot be replaced, and leaves all other hosts to that handler.
/// </summary>
internal sealed class BalancingHandler : DelegatingHandler
{
    // Two dead instances of three cost a request no more than that.
    private const int AttemptsMax = 3;

    private readonly ServiceEndpointResolver _resolver;
    private readonly Lazy<HttpMessageInvoker> _standard;
    private readonly Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> _send;

    /// <summary>Creates a handler without an inner one.</summary>
    public BalancingHandler(ServiceEndpointResolver resolver, IServiceDiscoveryHttpMessageHandlerFactory standard)
    {
        _resolver = resolver;
        _send = base.SendAsync;
        _standard = new Lazy<HttpMessageInvoker>(() => new HttpMessageInvoker(
            standard.CreateHandler(InnerHandler ?? throw new InvalidOperationException("There is no inner handler.")),
            disposeHandler: false));
    }

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Balancer? balancer = null;
        if (request.RequestUri is { } uri && RegistryEndpointProviderFactory.CanBeService(uri.Host))
        {
            var found = await _resolver.GetEndpointsAsync(uri.GetLeftPart(UriPartial.Authority), cancellationToken)
                .ConfigureAwait(false);
            balancer = found.Features.Get<ServiceRoutes>()?.For(request);
        }

        if (balancer is null || request.RequestUri is not { } name)
        {
            return await _standard.Value.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }

        var target = balancer.Choose();
        for (var attempts = 1; ; attempts++)
        {
            request.RequestUri = AddressOf(name, target.Calls);
            try
            {
                return await new Attempt(balancer, target).SendAsync(_send, request, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (HttpRequestException exception) when (MayRetry(request, exception, attempts))
            {
                if (balancer.ChooseOther(target) is not { } other)
                {
                    throw;
                }

                target = other;
            }
            finally
            {
                request.RequestUri = name;
            }
        }
    }

    // A saga takes a later error for proof that no attempt has arrived.
    private static bool MayRetry(HttpRequestMessage request, HttpRequestException exception, int attempts)
    {
        if (Attempt.IsNotSent(exception))
        {
            return attempts < AttemptsMax;
        }

        return attempts == 1 && request.Content is null && SafeMethods.Contain(request.Method)
            && !OwnRetries.AreUsedBy(request);
    }

    // A client of Consul can register an instance without a port.
    private static Uri AddressOf(Uri name, InstanceCalls instance)
    {
        var address = new Uri(instance.Prefix + name.PathAndQuery);
        return address.Port > 0 ? address : new UriBuilder(address) { Port = name.Port }.Uri;
    }
}
