using System.Net;

namespace Sampan.Server.Gateways.Dns;

/// <summary>A record of an answer. Its name is that of the query.</summary>
internal sealed class DnsRecord
{
    /// <summary>The type.</summary>
    public required DnsType Type { get; init; }

    /// <summary>The address; for SRV that of the target, or null if only other servers know it.</summary>
    public IPAddress? Address { get; init; }

    /// <summary>The port, for SRV.</summary>
    public int Port { get; init; }

    /// <summary>The share of the requests, compared with other records, for SRV.</summary>
    public int Weight { get; init; } = 1;

    /// <summary>The name of the host, for SRV.</summary>
    public string Target { get; init; } = string.Empty;

    /// <summary>A record with an IPv4 or IPv6 address.</summary>
    public static DnsRecord Of(IPAddress address) => new() { Type = TypeOf(address), Address = address };

    /// <summary>The type of the record that contains an address.</summary>
    public static DnsType TypeOf(IPAddress address) =>
        address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork ? DnsType.A : DnsType.Aaaa;
}
