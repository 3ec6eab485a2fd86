using System.Net;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;
using Sampan.Selection;

namespace Sampan.Endpoints;

/// <summary>Provides the addresses of a service's instances to <c>HttpClient</c>.</summary>
internal sealed class RegistryEndpointProvider(ServiceRegistry registry, ServiceEndpointQuery query)
    : IServiceEndpointProvider
{
    /// <inheritdoc/>
    public async ValueTask PopulateAsync(IServiceEndpointBuilder endpoints, CancellationToken cancellationToken)
    {
        if (endpoints.Endpoints.Count > 0)
        {
            // The configuration has addresses for this service.
            return;
        }

        // In http://_a.cart, the name of the endpoint is a zone or a port.
        var list = await registry.GetAsync(query.ServiceName, query.EndpointName, cancellationToken)
            .ConfigureAwait(false);
        endpoints.AddChangeToken(new CancellationChangeToken(list.Replaced));
        endpoints.Features.Set(new ServiceRoutes(list, query.IncludedSchemes));
        if (list.IsDisabled)
        {
            // Without an endpoint, the next provider would find the disabled instances in DNS. No host has this domain.
            var nowhere = new DnsEndPoint($"{query.ServiceName}.disabled.invalid", port: 0);
            endpoints.Endpoints.Add(ServiceEndpoint.Create(nowhere));
        }

        foreach (var address in list.BestAddressesOf(query.IncludedSchemes))
        {
            endpoints.Endpoints.Add(ServiceEndpoint.Create(new UriEndPoint(address)));
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <inheritdoc/>
    public override string ToString() => "Sampan";
}
