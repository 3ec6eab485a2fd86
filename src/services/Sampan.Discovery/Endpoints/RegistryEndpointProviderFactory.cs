using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.ServiceDiscovery;
using Sampan.Registry;
using Sampan.Selection;

namespace Sampan.Endpoints;

/// <summary>Finds the hosts of URLs in the registry, if they can be names of services.</summary>
internal sealed class RegistryEndpointProviderFactory(ServiceRegistry registry) : IServiceEndpointProviderFactory
{
    /// <summary>Whether a host, such as <c>cart</c> or <c>_admin.cart</c>, can be found in the registry.</summary>
    public static bool CanBeService(string host)
    {
        var service = host.StartsWith('_') ? host[(host.IndexOf('.', StringComparison.Ordinal) + 1)..] : host;
        return service is not "localhost" && RegistryKeys.IsName(service);
    }

    /// <inheritdoc/>
    public bool TryCreateProvider(
        ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        // A named endpoint with a port, as in http://_admin.cart:9000, is no zone: instances have their own ports.
        var isOtherPort = query.EndpointName is not null
            && $"{query}".Contains($".{query.ServiceName}:", StringComparison.OrdinalIgnoreCase);
        provider = !isOtherPort && CanBeService(query.ServiceName)
            ? new RegistryEndpointProvider(registry, query)
            : null;
        return provider is not null;
    }
}
