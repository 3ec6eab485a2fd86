namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>A further address of an instance. Only clients of Consul use it.</summary>
/// <param name="Address">Any text, such as a URL.</param>
/// <param name="Port">The port; 0 if it has none.</param>
internal sealed record TaggedAddress(string Address, int Port);
