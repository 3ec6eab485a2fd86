using System.Net;
using System.Net.Sockets;
using Sampan.Registry;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>Finds out at which address other computers reach a client. Any thread.</summary>
internal sealed class ClientAddresses(EtcdConnection connection)
{
    private readonly ClusterRequests _requests = new(connection);

    // Guards _own.
    private readonly Lock _gate = new();

    // The address of this computer, after it was needed.
    private IPAddress? _own;

    /// <summary>
    /// Returns the address of the computer from which a client connects. It is a loopback address only if the whole
    /// cluster is on this computer.
    /// </summary>
    public async Task<string> FindAsync(IPAddress client, CancellationToken cancellation)
    {
        if (!IPAddress.IsLoopback(client))
        {
            return $"{client}";
        }

        lock (_gate)
        {
            if (_own is not null)
            {
                return $"{_own}";
            }
        }

        var own = await FindOwnAsync(cancellation).ConfigureAwait(false);
        lock (_gate)
        {
            _own = own;
        }

        return $"{own}";
    }

    /// <summary>
    /// Returns the name of a client's node, which is the address of its computer, as for its services. The client gets
    /// a name also while the cluster is unavailable.
    /// </summary>
    public async Task<string> FindNodeAsync(IPAddress client, CancellationToken cancellation)
    {
        try
        {
            return await FindAsync(client, cancellation).ConfigureAwait(false);
        }
        catch (EtcdException)
        {
            return $"{client}";
        }
    }

    private async Task<IPAddress> FindOwnAsync(CancellationToken cancellation)
    {
        try
        {
            var seen = await connection.FindNetworkAddressAsync(cancellation).ConfigureAwait(false);
            if (seen is not null && !IPAddress.IsLoopback(seen))
            {
                return seen;
            }
        }
        catch (SocketException exception)
        {
            throw new EtcdException(exception.Message, exception);
        }

        // A member is on this computer, and the others reach it at its peer URL.
        var host = await _requests.FindMemberHostAsync(cancellation).ConfigureAwait(false);
        return host is "localhost" ? IPAddress.Loopback
            : IPAddress.TryParse(host, out var address) ? address
            : NetworkAddress.Find();
    }
}
