namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>The part of an instance's record that only this server reads.</summary>
/// <param name="Consul">The service; null if a .NET program has written the record.</param>
internal sealed record ConsulInstance(ConsulService? Consul);
