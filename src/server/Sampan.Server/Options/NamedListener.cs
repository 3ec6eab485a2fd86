using System.Net;

namespace Sampan.Server.Options;

/// <summary>A port for Kafka clients.</summary>
/// <param name="Name">The name, which is the same on all members; empty for the first listener.</param>
/// <param name="Endpoint">The address at which the member listens.</param>
/// <param name="Advertised">The address to which clients connect; null if other options determine it.</param>
internal sealed record NamedListener(string Name, IPEndPoint Endpoint, DnsEndPoint? Advertised);
