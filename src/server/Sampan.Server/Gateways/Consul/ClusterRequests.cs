using Grpc.Core;
using Sampan.Connections;
using Sampan.Protocol.Etcd;

namespace Sampan.Server.Gateways.Consul;

/// <summary>
/// Requests of a server that stores keys for its own clients. These clients renew their leases through the server, so
/// a lease ends if its client crashes, but not if the server restarts.
/// </summary>
internal sealed class ClusterRequests(EtcdConnection connection)
{
    /// <summary>Creates a lease that only <see cref="RenewLeaseAsync"/> renews.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public Task<long> GrantLeaseAsync(TimeSpan ttl, CancellationToken cancellation) =>
        connection.GrantLeaseAsync(ttl, cancellation);

    /// <summary>Begins a session with a TTL of its own, which this process renews.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public Task<EtcdSession> OpenSessionAsync(TimeSpan ttl, CancellationToken cancellation) =>
        EtcdSession.OpenAsync(connection, ttl, cancellation);

    /// <summary>Renews a lease once. Returns false if it has ended.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<bool> RenewLeaseAsync(long lease, CancellationToken cancellation)
    {
        using var stream = new RenewalStream(lease);
        var renewed = await connection.CallAsync(stream.RenewAsync, connection.Limits, cancellation)
            .ConfigureAwait(false);
        return renewed.TTL > 0;
    }

    /// <summary>Ends a lease, which deletes its keys. Returns false if it has ended before.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<bool> RevokeLeaseAsync(long lease, CancellationToken cancellation)
    {
        try
        {
            await connection.RevokeLeaseAsync(lease, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (EtcdException exception) when (exception.Code == StatusCode.NotFound)
        {
            return false;
        }
    }

    /// <summary>Returns the host in the peer URL of the member that answers.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<string?> FindMemberHostAsync(CancellationToken cancellation)
    {
        var response = await connection.CallAsync(
            EtcdMethods.MemberList, new MemberListRequest(), connection.Limits, cancellation).ConfigureAwait(false);
        var member = response.Members.FirstOrDefault(member => member.ID == response.Header.MemberId);
        return member?.PeerURLs.Select(url => new Uri(url).DnsSafeHost).FirstOrDefault();
    }

    /// <summary>Deletes all keys of a range in one revision.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public Task DeleteAsync(EtcdRange range, CancellationToken cancellation)
    {
        var deletion = new DeleteRangeRequest { Key = range.Begin, RangeEnd = range.End };
        return connection.CallAsync(
            EtcdMethods.Txn,
            new TxnRequest { Success = { new RequestOp { RequestDeleteRange = deletion } } },
            connection.Limits,
            cancellation);
    }
}
