using Microsoft.Extensions.Http;
using Sampan.Selection;

namespace Sampan.Endpoints;

/// <summary>
/// Adds a <see cref="RefusalObserver"/> to all clients, behind the handlers that replace names by addresses. It ignores
/// addresses that are not in the registry.
/// </summary>
internal sealed class RefusalObserverFilter(ServiceRegistry registry) : IHttpMessageHandlerBuilderFilter
{
    /// <inheritdoc/>
    public Action<HttpMessageHandlerBuilder> Configure(Action<HttpMessageHandlerBuilder> next) => builder =>
    {
        next(builder);
        builder.AdditionalHandlers.Insert(0, new HostRecorder());
        builder.PrimaryHandler = new RefusalObserver(registry) { InnerHandler = builder.PrimaryHandler };
    };

    private sealed class HostRecorder : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.Options.Set(RefusalObserver.HostKey, request.RequestUri?.Host ?? string.Empty);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
