namespace Sampan.Server.Gateways.Dns;

/// <summary>The types of records that the server knows, with their numbers in messages.</summary>
internal enum DnsType
{
    /// <summary>An IPv4 address.</summary>
    A = 1,

    /// <summary>The zone and how long resolvers may remember that a name does not exist.</summary>
    Soa = 6,

    /// <summary>An IPv6 address.</summary>
    Aaaa = 28,

    /// <summary>A port and the name of its host.</summary>
    Srv = 33,

    /// <summary>Not a record, but extensions of the message (EDNS, RFC 6891).</summary>
    Opt = 41,

    /// <summary>In a query: all types.</summary>
    Any = 255,
}
