namespace Sampan.Server.Gateways.Consul.KeyValues;

/// <summary>Keys at a revision.</summary>
/// <param name="Keys">The keys.</param>
/// <param name="HasLocks">Whether one of them changes when a session ends.</param>
internal sealed record KeyValueView(EtcdKeys Keys, bool HasLocks);
