using Sampan.Calls;
using Sampan.Connections;

namespace Sampan;

/// <summary>Reaches the key-value store with the addresses, the user and the certificates of the etcd keys.</summary>
internal static class ClusterClient
{
    /// <summary>Returns the settings of such a client.</summary>
    public static SampanClientOptions OptionsOf(EtcdConnection cluster) => new()
    {
        Addresses = [.. cluster.Addresses.Select(address => address.GetLeftPart(UriPartial.Authority))],
        LearnsMembers = cluster.Options.LearnsMembers,
        UserName = cluster.Options.UserName,
        Password = cluster.Options.Password,
        Channel = channel =>
        {
            var handler = ChannelDefaults.CreateHandler();
            RenewedTls.Apply(cluster.Tls, handler);
            channel.HttpHandler = handler;
            channel.DisposeHttpClient = true;
        },
    };
}
