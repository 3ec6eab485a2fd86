namespace Sampan.Limits.Counts;

/// <summary>Where the permits of a partition are counted.</summary>
internal enum PermitHome
{
    /// <summary>In an etcd key, which every instance follows.</summary>
    EtcdKeys,

    /// <summary>In the key-value store.</summary>
    KeyValues,

    /// <summary>In the memory of this instance, because the cluster has no room that it may use.</summary>
    Instance,
}
