using Sampan.Model;

namespace Sampan.Etcd.Machine;

/// <summary>The group that stores etcd's keys.</summary>
internal static class EtcdGroup
{
    /// <summary>The ID of the group, equal in every cluster.</summary>
    public static GroupId Id => new(1);
}
