using System.Net;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>Reads the services that clients register.</summary>
internal static class ServiceRequests
{
    private const int PortMax = 65_535;

    /// <summary>Reads a service.</summary>
    /// <param name="fields">The body of the request.</param>
    /// <param name="node">The address of the client's computer, which is the default of that of the service.</param>
    public static ConsulService ReadService(ConsulFields fields, string node)
    {
        var name = fields.Text("Name") ?? throw fields.Missing("Name", "the name of the service");
        var id = fields.Text("ID") ?? name;
        var address = fields.Text("Address") ?? node;
        if (Uri.CheckHostName(address) == UriHostNameType.Unknown
            || (IPAddress.TryParse(address, out var ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any))))
        {
            throw fields.Wrong("Address", address, "an IP address or a host name that callers reach");
        }

        var first = fields.Object("Check");
        var checks = fields.Objects("Checks");
        // No server changes tags, so none are overridden. Tokens are not read.
        fields.Skip("EnableTagOverride");
        fields.Skip("Token");
        var service = new ConsulService
        {
            Id = id,
            Name = name,
            Address = address,
            Port = fields.Number("Port", PortMax) ?? 0,
            Tags = fields.Texts("Tags"),
            Meta = fields.Map("Meta"),
            Weights = ReadWeights(fields),
            TaggedAddresses = ReadTaggedAddresses(fields),
        };
        fields.End("Leave it out.");
        return service with { Checks = CheckRequests.ReadAll(first is null ? checks : [first, .. checks], service) };
    }

    private static ServiceWeights? ReadWeights(ConsulFields fields)
    {
        if (fields.Object("Weights") is not { } weights)
        {
            return null;
        }

        var passing = weights.Number("Passing", ServiceWeights.Max)
            ?? throw weights.Missing("Passing", $"a number from 1 to {ServiceWeights.Max}");
        var warning = weights.Number("Warning", ServiceWeights.Max) ?? 0;
        weights.End("Leave it out.");
        return new ServiceWeights(passing, warning);
    }

    private static SortedDictionary<string, TaggedAddress>? ReadTaggedAddresses(ConsulFields fields)
    {
        var addresses = new SortedDictionary<string, TaggedAddress>(StringComparer.Ordinal);
        foreach (var (name, address) in fields.Members("TaggedAddresses"))
        {
            addresses[name] = new TaggedAddress(
                address.Text("Address") ?? string.Empty, address.Number("Port", PortMax) ?? 0);
            address.End("Leave it out.");
        }

        return addresses.Count == 0 ? null : addresses;
    }
}
