using Microsoft.Extensions.ServiceDiscovery;
using Microsoft.Extensions.ServiceDiscovery.Http;
using Sampan.Balancing;
using Sampan.Requests;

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
        // A resilience handler outside this one reads the record, also for other hosts.
        var record = SendRecord.Ensure(request);
        var original = OriginalRequest.Of(request);
        try
        {
            if (request.RequestUri is { } name && RegistryEndpointProviderFactory.CanBeService(name.Host))
            {
                var found = await _resolver.GetEndpointsAsync(name.GetLeftPart(UriPartial.Authority), cancellationToken)
                    .ConfigureAwait(false);
                var routes = found.Features.Get<ServiceRoutes>();
                if (routes is { IsDisabled: true })
                {
                    record.Begin();
                    record.End(SendResult.NotSent);
                    throw new HttpRequestException(
                        HttpRequestError.ConnectionError,
                        $"All available instances of {routes.Service} are disabled or have the weight 0.");
                }

                if (routes?.For(request) is { } balancer)
                {
                    return await BalanceAsync(balancer, request, name, cancellationToken).ConfigureAwait(false);
                }
            }

            return await _standard.Value.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            original.Restore(request);
        }
    }

    private async Task<HttpResponseMessage> BalanceAsync(
        Balancer balancer, HttpRequestMessage request, Uri name, CancellationToken cancellation)
    {
        var original = OriginalRequest.Of(request);
        var target = balancer.Choose();
        for (var attempts = 1; ; attempts++)
        {
            var attempt = new Attempt(balancer, target, ServiceRoutes.IsGrpc(request));
            request.RequestUri = AddressOf(name, target.Calls);
            try
            {
                return await attempt.SendAsync(_send, request, cancellation).ConfigureAwait(false);
            }
            catch (HttpRequestException)
            {
                if (!MayRetry(attempt.Record, original, attempts) || balancer.ChooseOther(target) is not { } other)
                {
                    throw;
                }

                target = other;
            }
            finally
            {
                request.RequestUri = name;
                original.Restore(request);
            }
        }
    }

    // A content may not be readable twice, and another instance would answer with the same redirect.
    private static bool MayRetry(SendRecord? record, OriginalRequest request, int attempts) => record?.Result switch
    {
        SendResult.NotSent => attempts < AttemptsMax,
        SendResult.Unknown => record.MayRepeat && attempts == 1 && request.Content is null,
        _ => false,
    };

    // A client of Consul can register an instance without a port.
    private static Uri AddressOf(Uri name, InstanceCalls instance)
    {
        var address = new Uri(instance.Prefix + name.PathAndQuery);
        return address.Port > 0 ? address : new UriBuilder(address) { Port = name.Port }.Uri;
    }
}
