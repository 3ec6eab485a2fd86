using Sampan.TestSupport.Network;

namespace Sampan.TestClusters;

/// <summary>
/// The network between the members of a <see cref="MemberCluster"/>. A partition keeps connections open and delivers
/// their bytes when it heals, as TCP does. Clients still reach all members.
/// </summary>
public sealed class PeerNetwork : IAsyncDisposable
{
    // A handshake has the IDs of the cluster and of its sender near its beginning, and those of other members later.
    private const int SenderEndBytes = 64;

    private readonly List<Link> _links = [];

    /// <summary>Adds the next member. Returns the URL at which its peers reach it.</summary>
    public string Add(string listenUrl)
    {
        _links.Add(new Link(new Uri(listenUrl)));
        return _links[^1].Address;
    }

    /// <summary>Separates one member from these others, in both directions.</summary>
    public async Task SeparateAsync(MemberCluster cluster, int member, params int[] others)
    {
        var statuses = await Task.WhenAll(_links.Select((_, i) => cluster.StatusAsync(i)));
        _links[member].Hold(greeting => others.Any(other => IsFrom(greeting, other)));
        Array.ForEach(others, other => _links[other].Hold(greeting => IsFrom(greeting, member)));

        bool IsFrom(byte[] greeting, int sender) =>
            greeting.AsSpan().IndexOf(BitConverter.GetBytes(statuses[sender].Header.MemberId))
                is >= 0 and < SenderEndBytes;
    }

    /// <summary>Ends the partition.</summary>
    public void Heal() => _links.ForEach(link => link.Hold(_ => false));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var link in _links)
        {
            await link.DisposeAsync();
        }
    }
}
