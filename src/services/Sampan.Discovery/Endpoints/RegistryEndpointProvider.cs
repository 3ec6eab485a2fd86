using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;
using Sampan.Registry;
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

        // In http://_a.cart, the name of the endpoint is a zone.
        var list = await registry.GetAsync(query.ServiceName, query.EndpointName, cancellationToken)
            .ConfigureAwait(false);
        endpoints.AddChangeToken(new CancellationChangeToken(list.Replaced));
        foreach (var uri in list.Reachable.Select(instance => UriOf(instance.Record)).OfType<Uri>())
        {
            endpoints.Endpoints.Add(ServiceEndpoint.Create(new UriEndPoint(uri)));
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <inheritdoc/>
    public override string ToString() => "Sampan";

    // With https+http://cart, https has priority.
    private Uri? UriOf(InstanceRecord record) => query.IncludedSchemes.Count == 0
        ? record.Uris.Values.First()
        : query.IncludedSchemes.Select(scheme => record.Uris.GetValueOrDefault(scheme)).FirstOrDefault(
            uri => uri is not null);
}
