using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.ServiceDiscovery;
using Sampan.Registry;
using Sampan.Selection;

namespace Sampan.Endpoints;

/// <summary>Finds the hosts of URLs in the registry, if they can be names of services.</summary>
internal sealed class RegistryEndpointProviderFactory(ServiceRegistry registry) : IServiceEndpointProviderFactory
{
    /// <inheritdoc/>
    public bool TryCreateProvider(
        ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        // A named endpoint with a port, as in http://_admin.cart:9000, is no zone: instances have their own ports.
        var isOtherPort = query.EndpointName is not null
            && $"{query}".Contains($".{query.ServiceName}:", StringComparison.OrdinalIgnoreCase);
        provider = !isOtherPort && query.ServiceName is not "localhost" && RegistryKeys.IsName(query.ServiceName)
            ? new RegistryEndpointProvider(registry, query)
            : null;
        return provider is not null;
    }
}
