namespace Sampan.Server.Gateways.Consul;

/// <summary>The keys of Consul's clients.</summary>
internal sealed class ConsulKeys(string root)
{
    /// <summary>The beginning of the services, by their IDs.</summary>
    public string Services { get; } = $"{root}/consul/services/";

    /// <summary>The key of the server that checks the services.</summary>
    public string Checker { get; } = $"{root}/consul/checker";

    /// <summary>The beginning of the keys of the key-value store.</summary>
    public string Values { get; } = $"{root}/consul/kv/";

    /// <summary>The beginning of the sessions, by their IDs.</summary>
    public string Sessions { get; } = $"{root}/consul/sessions/";
}
