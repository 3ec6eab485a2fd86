using System.Net.Sockets;
using System.Reflection;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Configuration;

namespace Sampan.Registry;

/// <summary>Describes this instance, as it is registered.</summary>
internal sealed class InstanceDescription(
    IServer? server, IConfiguration? configuration, SampanDiscoveryOptions options, EtcdConnection cluster)
{
    /// <summary>The version of the program, without the commit that the SDK appends; null if it has none.</summary>
    public static string? Version => Assembly.GetEntryAssembly()
        ?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0];

    /// <summary>Returns the record. The web server must have started, because its ports are in it.</summary>
    /// <exception cref="RegistrationException">Callers cannot reach this instance.</exception>
    /// <exception cref="SocketException">The network does not know the cluster's host yet.</exception>
    public async Task<InstanceRecord> ReadAsync(CancellationToken cancellation)
    {
        var record = options.Advertise is { } advertise
            ? InstanceAddresses.Parse(advertise)
            : await ReadServerAsync(cancellation).ConfigureAwait(false);
        return record with
        {
            Zone = options.Zone,
            Version = Version,
            Weight = options.Weight == Weighting.Default ? null : options.Weight,
        };
    }

    private async Task<InstanceRecord> ReadServerAsync(CancellationToken cancellation)
    {
        var listening = server?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
        var seen = await cluster.FindNetworkAddressAsync(cancellation).ConfigureAwait(false);
        var main = InstanceAddresses.Of(listening, seen);
        var endpoints = (configuration?.GetSection("Kestrel:Endpoints").GetChildren() ?? [])
            .Select(endpoint => (endpoint.Key, endpoint["Url"] ?? string.Empty));
        return new InstanceRecord { Uris = main, Ports = InstanceAddresses.PortsOf(endpoints, listening, main, seen) };
    }
}
