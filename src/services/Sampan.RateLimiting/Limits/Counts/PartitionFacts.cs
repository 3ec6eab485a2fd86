namespace Sampan.Limits.Counts;

/// <summary>What decides where a partition is counted. All instances that may use it find the same place.</summary>
/// <param name="HasEtcdKey">Whether the partition has an etcd key, or is the quota itself.</param>
/// <param name="HasMarker">Whether the watch has shown a marker that has not ended.</param>
/// <param name="IsFull">Whether the key-value store cannot be used, and the etcd keys have reached their limit.</param>
/// <param name="IsDenied">Whether the user of this instance lacks the permission for the key-value store.</param>
internal readonly record struct PartitionFacts(bool HasEtcdKey, bool HasMarker, bool IsFull, bool IsDenied)
{
    /// <summary>The place of the permits.</summary>
    public PermitHome Home => this switch
    {
        { HasEtcdKey: true } => PermitHome.EtcdKeys,
        { HasMarker: true, IsDenied: true } => PermitHome.Instance,
        { HasMarker: true } => PermitHome.KeyValues,
        { IsFull: true } => PermitHome.Instance,
        _ => PermitHome.EtcdKeys,
    };
}
