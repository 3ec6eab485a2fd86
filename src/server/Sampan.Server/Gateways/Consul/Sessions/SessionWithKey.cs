namespace Sampan.Server.Gateways.Consul.Sessions;

/// <summary>A session with its key.</summary>
/// <param name="Key">The key with the ID of the session.</param>
/// <param name="Session">The session.</param>
internal sealed record SessionWithKey(EtcdKeyValue Key, ConsulSession Session);
