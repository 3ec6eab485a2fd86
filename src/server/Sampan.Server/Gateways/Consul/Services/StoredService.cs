namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>A service with its key.</summary>
/// <param name="Key">The key with the ID of the service.</param>
/// <param name="Service">The service.</param>
internal sealed record StoredService(EtcdKeyValue Key, ConsulService Service);
