using Sampan.Operations.Sagas;

namespace Sampan.Operations.Views;

/// <summary>A request of the console, with a connection that has the rights of its user.</summary>
internal sealed class ViewRequest(
    IReadOnlyDictionary<string, string> fields, ClusterAccess cluster, ViewUser user, CancellationToken cancellation)
    : ViewFields(fields)
{
    /// <summary>The connection, the user and the clock.</summary>
    public ClusterAccess Cluster => cluster;

    /// <summary>The connection.</summary>
    public EtcdConnection Connection => cluster.Connection;

    /// <summary>The sagas, with the rights of the user.</summary>
    public SagaReader Sagas => new(cluster, user.Keys);

    /// <summary>Ends the request.</summary>
    public CancellationToken Cancellation => cancellation;

    /// <summary>Whether the user may read all keys with a prefix. The member logs each refused read.</summary>
    public bool MayRead(string prefix) => user.MayRead(prefix);

    /// <summary>Whether the user may change all keys with a prefix.</summary>
    public bool MayWrite(string prefix) => user.MayWrite(prefix);
}
